import Raft
import Sovereignty

/// A replica's request to go on with a group alone: to found it for a restore, or to recover it.
package struct GroupClaim: Hashable, Sendable {
    /// A holder that is given up, with the id that the store of its next incarnation gets.
    package struct LostReplica: Hashable, Sendable {
        package var replica: UInt64
        package var nextStore: [UInt8]

        package init(replica: UInt64, nextStore: [UInt8]) {
            self.replica = replica
            self.nextStore = nextStore
        }
    }

    /// The id of the directory's own group.
    package static let directory: UInt64 = 1

    package var group: UInt64
    package var replica: UInt64
    /// The term of the last entry in the claimant's log; zero for an empty one.
    package var lastTerm: UInt64
    /// The new history begins beyond this term.
    package var highestTerm: UInt64
    /// They are fenced by the same entry, so that two survivors cannot fence each other.
    package var lost: [LostReplica] = []
    /// Of the directory only: revocations that were lost and are made again.
    package var revocations: [Revocation] = []
    /// Of the directory only: the claimant, where it had been fenced and nothing else is left.
    package var reinstated: DirectoryNode?

    package init(group: UInt64, replica: UInt64, lastTerm: UInt64, highestTerm: UInt64) {
        self.group = group
        self.replica = replica
        self.lastTerm = lastTerm
        self.highestTerm = highestTerm
    }
}

/// The directory's part in restores and recoveries. From feature level `safeRestores` on.
extension DirectoryStateMachine {
    /// The most stores that are remembered as lost; the oldest goes first.
    static let maximumLostStores = 1024

    static func claim<Table: DirectoryTable>(
        _ claim: GroupClaim, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard claim.highestTerm < 1 << 60, claim.lost.allSatisfy({ $0.nextStore.count == 16 }),
            !claim.lost.contains(where: { ReplicaID($0.replica).sharesNode(with: ReplicaID(claim.replica)) })
        else { throw Refusal(.malformedClaim) }
        guard claim.group != GroupClaim.directory else { return try claimDirectory(claim, record: record, in: &table) }
        guard var group = table.group(claim.group) else { throw Refusal(.noSuchGroup, .number(claim.group)) }
        // A former holder that has not wiped its replica may have the only one. It leaves again once the others work.
        let node = ReplicaID(claim.replica).node
        if let place = group.departures.firstIndex(where: { $0.node == node && $0.state == .released }),
            !group.replicas.isEmpty
        {
            group.departures[place].state = .leaving
        }
        // A holder that is leaving can be in neither list, and may still have the most advanced log.
        let isLeaving = group.departure(of: node)?.state == .leaving
        let isHolder = isLeaving || (group.holders + group.previous).contains(claim.replica)
        guard isInService(claim.replica, in: &table), isHolder else {
            throw Refusal(.claimantFenced, .placement(group.placement))
        }
        if let rival = rival(of: claim, in: group, table: &table) {
            throw Refusal(.groupClaimed, .placement(group.placement), .name(rival.name))
        }
        if isLeaving, !group.previous.contains(claim.replica), !group.replicas.isEmpty {
            // It becomes the only voter, and clients and other nodes find a moving group by this list.
            group.previous = ((group.isSettled ? group.replicas : group.previous) + [claim.replica]).sorted()
        }
        var claim = claim
        // A region may have gone alone in terms that no survivor has heard of.
        claim.highestTerm = max(claim.highestTerm, group.witness.term)
        let term = term(of: claim, after: group.founder, record: record)
        group.witness = group.witness.withoutFailover(at: record.clock)
        group.founder = DirectoryGroup.Founder(replica: claim.replica, term: term)
        table.put(group)
        fence(claim.lost, in: &table)
        return .group(table.group(claim.group) ?? group)
    }

    /// Two operators can recover at one survivor, which follows only the first claim. A higher term for the second
    /// would make the new history seem abandoned. An empty log cannot show whether it was of that history before.
    private static func term(of claim: GroupClaim, after founder: DirectoryGroup.Founder?, record: ClusterRecord)
        -> UInt64
    {
        let least = max(claim.highestTerm, record.highestForgottenTerm) + Term.historyGap
        guard let founder else { return least }
        let isRepeated = founder.replica == claim.replica && claim.lastTerm != 0 && claim.lastTerm < founder.term
        return max(least, isRepeated ? founder.term : founder.term + Term.historyGap)
    }

    /// The node that claimed the group before, unless it is gone or the claimant's log continues its history.
    private static func rival<Table: DirectoryTable>(
        of claim: GroupClaim, in group: DirectoryGroup, table: inout Table
    ) -> DirectoryNode? {
        guard let founder = group.founder, founder.replica != claim.replica, claim.lastTerm < founder.term,
            isInService(founder.replica, in: &table), group.involves(ReplicaID(founder.replica).node),
            !claim.lost.contains(where: { $0.replica == founder.replica })
        else { return nil }
        return table.node(ReplicaID(founder.replica).node)
    }

    /// This is the first entry of a recovered directory. Nothing can refuse it any more, so it judges no rival.
    private static func claimDirectory<Table: DirectoryTable>(
        _ claim: GroupClaim, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        if let problem = claim.reinstated?.problem { throw problem }
        var next = record.recovered(by: claim, at: record.clock)
        next.revocations = try record.revocations(adding: claim.revocations)
        if let node = claim.reinstated {
            table.put(node)
            // A kept replica follows only assignments that are newer than those of the abandoned directory.
            for var group in table.groups() where group.version < next.lineage {
                group.version = next.lineage
                table.put(group)
            }
        }
        table.setCluster(next)
        endAllFailovers(at: record.clock, in: &table)
        fence(claim.lost, in: &table)
        return .accepted
    }

    private static func isInService<Table: DirectoryTable>(_ replica: UInt64, in table: inout Table) -> Bool {
        table.node(ReplicaID(replica).node).map { !$0.isRemoved && $0.replica == replica } ?? false
    }

    /// Gives the nodes their next incarnation, and puts the present incarnations into all groups.
    private static func fence<Table: DirectoryTable>(_ lost: [GroupClaim.LostReplica], in table: inout Table) {
        for one in lost {
            guard isInService(one.replica, in: &table), var node = table.node(ReplicaID(one.replica).node),
                node.incarnation < .max
            else { continue }
            node.incarnation += 1
            node.storeID = one.nextStore
            node.sealingKey = []
            table.put(node)
        }
        for var group in table.groups() {
            let present = group.replicas.map { table.node(ReplicaID($0).node)?.replica ?? $0 }.sorted()
            let nonVoters = group.nonVoters.map { table.node(ReplicaID($0).node)?.replica ?? $0 }.sorted()
            guard present != group.replicas || nonVoters != group.nonVoters, group.version < .max else { continue }
            if group.isSettled { group.previous = group.replicas }
            group.replicas = present
            group.nonVoters = nonVoters
            group.version += 1
            table.put(group)
        }
    }

    static func restore<Table: DirectoryTable>(
        revocations: [Revocation], lostStores: [[UInt8]], record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        var next = record
        next.revocations = try record.revocations(adding: revocations)
        var known = Set(record.lostStores + table.nodes().map(\.storeID))
        // The disks of a copy's original may still be in use.
        let turnedAway = record.succession.isCopy ? [] : lostStores
        next.lostStores += turnedAway.filter { $0.count == 16 && known.insert($0).inserted }
        next.lostStores = next.lostStores.suffix(maximumLostStores)
        table.setCluster(next)
        return .accepted
    }

    static func restore<Table: DirectoryTable>(
        _ policy: Policy, of backup: String, isLast: Bool, record: ClusterRecord, in table: inout Table
    ) throws(Refusal) -> DirectoryOutcome {
        guard NameRules.isPrintable(backup, 1...64) else { throw Refusal(.malformedBackupName) }
        let isThere = table.policy(named: policy.name)?.statements == policy.statements
        guard table.policies().isEmpty || record.restoringPolicies == backup else {
            guard isThere else { throw Refusal(.directoryHasPolicies) }
            return .accepted
        }
        if table.policy(named: policy.name) == nil {
            var first = policy
            first.version = 0
            _ = try put(first, record: record, in: &table)
        }
        var next = record
        next.restoringPolicies = isLast ? "" : backup
        table.setCluster(next)
        return .accepted
    }
}

extension ClusterRecord {
    /// The list with those of `others` that it lacks. None is removed.
    package func revocations(adding others: [Revocation]) throws(Refusal) -> [Revocation] {
        var list = revocations
        var subjects = Set(list.map { Array($0.subject.utf8) })
        for entry in others {
            try Revocation.validate(subject: entry.subject, reason: entry.reason)
            if subjects.insert(Array(entry.subject.utf8)).inserted { list.append(entry) }
        }
        guard list.count <= Revocation.most else { throw Refusal(.tooManyRevocations, .count(Revocation.most)) }
        return list
    }
}
