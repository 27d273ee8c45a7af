import Audit
import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore
import Sovereignty
import Storage

extension PeerService {
    /// Asks a node for which of some groups it can stand in during a drill.
    package static let standIn = PeerService(rawValue: 31)
}

/// Checks that a silence leaves every group of this node a majority, among the peers without `PlannedAbsences`.
extension SilenceService {
    /// The most groups in one question.
    private static let maximumGroups: UInt64 = 1 << 16

    func requireMajorities(without leaving: Set<UInt16>) async throws(KMSError) {
        let groups = core.cluster.publishedStatuses.map(\.group)
        // This also brings the memberships up to date, and keeps a node from going from one silence into the next.
        let current = await confirmed(among: groups)
        if let group = groups.first(where: { !current.contains($0) }) {
            throw KMSError(
                reason: .wouldLoseQuorum, "no quorum of \(name(of: group)) confirms the replica of node \(core.node)")
        }
        let statuses = await core.cluster.statuses()
        let staying = Set(statuses.flatMap(\.membership.allVoters)).filter { !leaving.contains($0.node) }
        let answers = await ask(staying, about: statuses.map(\.group))
        for status in statuses {
            let confirmed = staying.filter { answers[$0]?.contains(status.group) ?? false }
            let mode = core.directory.state.group(status.group.rawValue)?.regionMode
            let lack = RemainingVoters(
                lackingIn: status.membership, confirmed: confirmed, eitherRegionMayGoOn: mode == .both)
            guard let lack else { continue }
            let unfit = status.membership.allVoters.filter { staying.contains($0) && !confirmed.contains($0) }
                .map { core.directory.state.node($0.node)?.name ?? "node \($0.node)" }
            let cause = "; down, behind, in a drill or older than version 0.3: \(unfit.joined(separator: ", "))"
            throw KMSError(
                reason: .wouldLoseQuorum,
                "\(name(of: status.group)): \(lack.remaining) of \(lack.voters) voters would remain, which is not a "
                    + "majority\(unfit.isEmpty ? "" : cause)")
        }
    }

    /// Answers a peer with those of its groups in which this node is caught up and can take writes.
    func standIn(_ question: [UInt8]) async throws(KMSError) -> [UInt8] {
        let asked = try Self.groups(in: question)
        let held = core.cluster.publishedStatuses.map(\.group).filter(asked.contains)
        let groups = await confirmed(among: held)
        let canWrite = (core.cluster.space?.level ?? .good) == .good && !core.audit.statistics.isFailing
        return Self.body(of: canWrite && isInService && core.absences.isEmpty ? Array(groups) : [])
    }

    private func ask(_ peers: Set<ReplicaID>, about groups: [GroupID]) async -> [ReplicaID: Set<GroupID>] {
        let network = core.cluster.network
        let question = Self.body(of: groups)
        return await withTaskGroup(of: (ReplicaID, Set<GroupID>?).self) { tasks in
            for peer in peers {
                tasks.addTask {
                    let answer = try? await network.call(.standIn, on: peer, body: question, timeout: .seconds(3))
                    return (peer, answer.flatMap { try? Self.groups(in: $0) })
                }
            }
            return await tasks.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
    }

    /// The groups of which this node has everything that a quorum has committed by now.
    private func confirmed(among groups: [GroupID]) async -> Set<GroupID> {
        let cluster = core.cluster
        return await withTaskGroup(of: GroupID?.self) { tasks in
            for group in groups {
                tasks.addTask { (try? await cluster.quorumRead(of: group)) == nil ? nil : group }
            }
            return await tasks.reduce(into: []) { if let group = $1 { $0.insert(group) } }
        }
    }

    private func name(of group: GroupID) -> String {
        guard group != GroupID.directory else { return "the directory" }
        return core.directory.state.group(group.rawValue).map { "placement \($0.placement)" }
            ?? "group \(group.rawValue)"
    }

    private static func body(of groups: [GroupID]) -> [UInt8] {
        PeerBodyWriter(numbers: [UInt64(groups.count)] + groups.map(\.rawValue)).bytes
    }

    private static func groups(in body: [UInt8]) throws(KMSError) -> Set<GroupID> {
        var reader = try PeerBodyReader(body)
        let count = try reader.number()
        guard count <= maximumGroups else { throw PeerBodyReader.malformed }
        var groups: Set<GroupID> = []
        for _ in 0..<count { groups.insert(GroupID(try reader.number())) }
        try reader.finish()
        return groups
    }
}
