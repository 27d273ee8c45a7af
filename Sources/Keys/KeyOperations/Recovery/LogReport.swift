import Cluster
import KeyModel
package import Peering
package import Raft
import Storage

extension PeerService {
    /// Asks a node for the `LogReport` of a group.
    package static let logReport = PeerService(rawValue: 24)
}

/// Where the log of a replica ends. It needs no quorum, and tells nothing of what is in the log.
package struct LogReport: Hashable, Sendable {
    package let last: LogPosition
    package let commit: LogIndex
    package let term: Term
    package let isLeader: Bool

    /// Nil where the replica does not answer, is not there, or has stopped.
    static func ask(_ replica: ReplicaID, about group: GroupID, from service: KeyService) async -> LogReport? {
        let cluster = service.cluster
        if replica == cluster.replica { return await own(group, cluster) }
        let body = PeerBodyWriter(numbers: [group.rawValue]).bytes
        guard let bytes = try? await cluster.network.call(.logReport, on: replica, body: body, timeout: .seconds(2)),
            var reader = try? PeerBodyReader(bytes),
            let numbers = try? (0..<5).map({ _ in try reader.number() }), numbers.allSatisfy({ $0 < 1 << 60 })
        else { return nil }
        return LogReport(
            last: LogPosition(term: Term(numbers[0]), index: LogIndex(numbers[1])), commit: LogIndex(numbers[2]),
            term: Term(numbers[3]), isLeader: numbers[4] != 0)
    }

    static func serve(at service: KeyService) {
        service.cluster.network.serve(.logReport) { [weak service] _, body in
            var reader = try PeerBodyReader(body)
            let group = GroupID(try reader.number())
            try reader.finish()
            guard let cluster = service?.cluster, let report = await own(group, cluster) else {
                throw KMSError(.stale, "this node has no working replica of the group")
            }
            return PeerBodyWriter(numbers: [
                report.last.term.rawValue, report.last.index.rawValue, report.commit.rawValue, report.term.rawValue,
                report.isLeader ? 1 : 0,
            ]).bytes
        }
    }

    private static func own(_ group: GroupID, _ cluster: ClusterNode) async -> LogReport? {
        guard let status = cluster.publishedStatus(of: group), !status.isStopped else { return nil }
        return await cluster.inspect(group) { store in
            guard let log = try? store.log(of: group), let term = try? log.term(at: log.lastIndex) else { return nil }
            return LogReport(
                last: LogPosition(term: term, index: log.lastIndex), commit: status.commit, term: status.term,
                isLeader: status.isLeader)
        }
    }
}
