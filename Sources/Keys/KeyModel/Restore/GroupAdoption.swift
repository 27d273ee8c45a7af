import Raft
import Sovereignty

/// What a replica tells a recovered directory that has forgotten its placement, or a move of it. No log is changed:
/// the group goes on from the adopted assignment as from any other.
package struct GroupAdoption: Hashable, Sendable {
    package var rule: Placement
    /// The replica's assignment. Its departures are the holders that have yet to leave, or to wipe.
    package var group: DirectoryGroup
    /// The term of the last entry in the replica's log.
    package var lastTerm: UInt64
    /// The group of a placement that was created again under the same name, or zero. Its replicas are not wiped.
    package var displaced: UInt64

    package init(rule: Placement, group: DirectoryGroup, lastTerm: UInt64, displaced: UInt64 = 0) {
        self.rule = rule
        self.group = group
        self.lastTerm = lastTerm
        self.displaced = displaced
    }
}

extension DirectoryState {
    /// What this directory has forgotten of a replica's rows. Nil if that is nothing, or if a recovery or a restore has
    /// abandoned the replica's history.
    package func adoption(
        ofGroup id: UInt64, record: PlacementRecord, holders: [Holder], former: [FormerHolder], lastTerm: UInt64
    ) -> GroupAdoption? {
        let name = record.placement.name
        let admitted = presentIncarnations(of: holders.map(\.replica))
        let voters = record.assignment.map { presentIncarnations(of: $0.replicas) } ?? admitted
        var row = DirectoryGroup(id: id, placement: name, replicas: voters, version: record.assignment?.version ?? 1)
        row.nonVoters = presentIncarnations(of: record.assignment?.nonVoters ?? [])
        let unwiped = former.filter { $0.wipe.confirmedAt == nil }.map(\.wipe.replica)
        row.departures = presentIncarnations(of: admitted + unwiped).filter { !row.holders.contains($0) }.map {
            Departure(node: ReplicaID($0).node, version: row.version, state: .leaving)
        }
        if let known = group(id), !known.hasForgotten(row, lastTerm: lastTerm) { return nil }
        let displaced = groups(of: name).first { $0.id != id }
        return GroupAdoption(rule: record.placement, group: row, lastTerm: lastTerm, displaced: displaced?.id ?? 0)
    }

    /// Sorted. Nodes that are not in service are left out.
    private func presentIncarnations(of replicas: [UInt64]) -> [UInt64] {
        Set(replicas.compactMap { node(ReplicaID($0).node) }.filter { !$0.isRemoved }.map(\.replica)).sorted()
    }
}

extension DirectoryGroup {
    /// A replica that merely lags has an older assignment, and each of its nodes is a holder or has departed since.
    func hasForgotten(_ assigned: DirectoryGroup, lastTerm: UInt64) -> Bool {
        guard lastTerm >= founder?.term ?? 0 else { return false }
        return assigned.version > version
            || assigned.holderNodes.contains { !involves($0) && departure(of: $0)?.version ?? 0 < assigned.version }
    }
}
