import Cluster
import KeyModel
package import KeyReplication
package import Peering
package import Raft
package import ServiceCore
import Storage
import Synchronization

extension PeerService {
    /// Asks a node for the `LogReport` of a group.
    package static let logReport = PeerService(rawValue: 24)
}

/// How nodes ask each other where their logs end.
extension LogReport {
    /// Asks a replica for its report. Returns nil if it does not answer, does not exist, or has stopped.
    package static func ask(_ replica: ReplicaID, about group: GroupID, from core: NodeCore) async -> LogReport? {
        let cluster = core.cluster
        if replica == cluster.replica { return await own(group, at: core) }
        let body = PeerBodyWriter(numbers: [group.rawValue]).bytes
        guard let bytes = try? await cluster.network.call(.logReport, on: replica, body: body, timeout: .seconds(2)),
            var reader = try? PeerBodyReader(bytes),
            let numbers = try? (0..<5).map({ _ in try reader.number() }), numbers.allSatisfy({ $0 < 1 << 60 })
        else { return nil }
        var report = LogReport(
            last: LogPosition(term: Term(numbers[0]), index: LogIndex(numbers[1])), commit: LogIndex(numbers[2]),
            term: Term(numbers[3]), isLeader: numbers[4] != 0)
        report.isFenced = (try? reader.number()) ?? 0 != 0
        report.isFounding = (try? reader.number()) ?? 0 != 0
        report.generation = (try? reader.number()) ?? 0
        return report
    }

    /// The reports of those that answer. All are asked at once, because each silent one takes the whole timeout.
    package static func ask(each replicas: [ReplicaID], about group: GroupID, from core: NodeCore) async
        -> [ReplicaID: LogReport]
    {
        await withTaskGroup(of: (ReplicaID, LogReport?).self) { tasks in
            for replica in Set(replicas) {
                tasks.addTask {
                    let report = await LogReport.ask(replica, about: group, from: core)
                    return (replica, report)
                }
            }
            var reports: [ReplicaID: LogReport] = [:]
            for await (replica, report) in tasks { reports[replica] = report }
            return reports
        }
    }

    /// Answers `ask` of other nodes.
    package static func serve(at core: NodeCore) {
        core.cluster.network.serve(.logReport) { [weak core] _, body in
            var reader = try PeerBodyReader(body)
            let group = GroupID(try reader.number())
            try reader.finish()
            guard let core, let report = await own(group, at: core) else {
                throw KMSError(.stale, "this node has no working replica of the group")
            }
            return PeerBodyWriter(numbers: [
                report.last.term.rawValue, report.last.index.rawValue, report.commit.rawValue, report.term.rawValue,
                report.isLeader ? 1 : 0, report.isFenced ? 1 : 0, report.isFounding ? 1 : 0, report.generation,
            ]).bytes
        }
    }

    /// The report of this node's replica; nil if it has none that works or is fenced.
    package static func own(_ group: GroupID, at core: NodeCore) async -> LogReport? {
        guard let status = core.cluster.publishedStatus(of: group), !status.isStopped || status.isFenced else {
            return nil
        }
        // The flag is read before the log, so that a founding which ends in between is seen in one of them.
        let isFounding = core.founding.contains(group)
        var report = await core.cluster.inspect(group) { store -> LogReport? in
            guard let log = try? store.log(of: group), let term = try? log.term(at: log.lastIndex) else { return nil }
            return LogReport(
                last: LogPosition(term: term, index: log.lastIndex), commit: status.commit, term: status.term,
                isLeader: status.isLeader && !status.isStopped)
        }
        report?.isFenced = status.isFenced
        report?.isFounding = isFounding
        report?.generation = core.placements.all.first { $0.group == group }?.view.placement?.generation ?? 0
        return report
    }
}
