package import Raft

/// Who should be in a group, and the next safe step there: learners first, then one joint change that swaps voters.
package struct MembershipPlan: Hashable, Sendable {
    /// What the leader does next.
    package enum Step: Hashable, Sendable {
        case done
        case wait
        /// `regions` are those of the voters afterwards, if they change.
        case change([MembershipChange.Change], regions: [RegionVoters]? = nil)
        /// The leader has to go. It hands over to one of these first, so that writes wait for no election.
        case handOver([ReplicaID])
    }

    package var voters: [ReplicaID]
    package var learners: [ReplicaID]
    /// Members that may not become voters yet, and that the group must not depend on.
    package var waiting: [ReplicaID]
    /// The members' failure domains, by node number. If the present and the wanted voters both survive the loss of any
    /// domain, so do all voters in between.
    package var domains: [UInt16: String]
    /// The members' regions, by node number, if the voters are to be in two regions. Otherwise it is empty.
    package var regions: [UInt16: String] = [:]

    /// Entries that a learner may lack when it becomes a voter.
    private static let slack: UInt64 = 64
    /// The most changes whose combinations are tried: those that replace seven voters with seven others.
    private static let maximumCombined = 14

    package init(
        voters: [ReplicaID], learners: [ReplicaID] = [], waiting: [ReplicaID] = [], domains: [UInt16: String] = [:]
    ) {
        self.voters = voters
        self.learners = learners
        self.waiting = waiting
        self.domains = domains
    }

    /// The step from the members that the leader has.
    package func next(from status: GroupStatus) -> Step {
        guard status.isLeader else { return .wait }
        let caughtUp = status.matches.filter { Self.hasCaughtUp($0, with: status.commit) }
        return next(from: status.membership, leader: status.leader, caughtUp: caughtUp.map(\.replica), in: status.mode)
    }

    /// However short the log is, the member must have some of it. One of another history answers until it halts.
    package static func hasCaughtUp(_ member: ReplicaMatch, with commit: LogIndex) -> Bool {
        member.isActive && member.match > .zero && member.match.rawValue + slack >= commit.rawValue
    }

    /// The step from these members, of which `caughtUp` answer and lack little.
    package func next(from members: Membership, leader: ReplicaID, caughtUp: [ReplicaID], in mode: QuorumMode = .both)
        -> Step
    {
        guard !members.isJoint else { return .wait }
        let wanted = voters + learners
        if let missing = wanted.first(where: { !members.contains($0) }) {
            return .change([.init(.addLearner, missing)])
        }
        let isFit = { (replica: ReplicaID) in
            (replica == leader || caughtUp.contains(replica)) && !waiting.contains(replica)
        }
        let joining = voters.filter(members.learners.contains)
        let ready = joining.filter(isFit)
        let outgoing = members.replicas.filter {
            !wanted.contains($0) || learners.contains($0) && members.voters.contains($0)
        }
        if joining.isEmpty, outgoing.isEmpty {
            return stepToRegions(of: members, leader: leader, in: mode, isFit: isFit)
        }
        var released = outgoing.filter { old in
            // A fenced incarnation leaves with its heir's promotion; a member that moved away, once all are there.
            guard let heir = wanted.first(where: { $0 != old && $0.sharesNode(with: old) }) else {
                return ready.count == joining.count
            }
            return !joining.contains(heir) || ready.contains(heir)
        }
        let changes = { (released: [ReplicaID]) -> [MembershipChange.Change] in
            ready.map { .init(.addVoter, $0) }
                + released.map { .init(learners.contains($0) ? .addLearner : .removeReplica, $0) }
        }
        if released.contains(leader) {
            let successors = voters.filter { voter in
                members.voters.contains(voter) && isFit(voter)
                    && (mode == .both || !members.hasRegions || members.region(of: voter) == mode.region)
            }
            guard successors.isEmpty else { return .handOver(successors) }
            // It stays for one more step, unless its region would be a third one. Then an election follows.
            let others = released.filter { $0 != leader }
            if !wantsRegions || divided(Self.voters(members.voters, after: changes(others))) != nil {
                released = others
            }
        }
        if wantsRegions { return stepBetweenRegions(making: changes(released), from: members, in: mode, isFit: isFit) }
        let safe = safePart(of: changes(released), from: members, isFit: isFit)
        guard !safe.isEmpty else { return .wait }
        let endsRegions = members.hasRegions && Self.voters(members.voters, after: safe) != members.voters
        return .change(safe, regions: endsRegions ? [] : nil)
    }

    /// Sorted.
    static func voters(_ present: [ReplicaID], after changes: [MembershipChange.Change]) -> [ReplicaID] {
        let staying = present.filter { voter in !changes.contains { $0.replica == voter } }
        return (staying + changes.filter { $0.kind == .addVoter }.map(\.replica)).sorted()
    }

    /// All changes, or else the most of them that keep the voters spread over the domains. Empty if none is safe.
    private func safePart(
        of changes: [MembershipChange.Change], from members: Membership, isFit: @escaping (ReplicaID) -> Bool
    ) -> [MembershipChange.Change] {
        let result = { Self.voters(members.voters, after: $0) }
        // A configuration without a working majority could never be left again.
        let works = { (voters: [ReplicaID]) in voters.count(where: isFit) > voters.count / 2 }
        guard members.hasRegions || isSpread(members.voters), isSpread(voters), !isSpread(result(changes)) else {
            return works(result(changes)) ? changes : []
        }
        var parts: [[MembershipChange.Change]] = [[]]
        for change in changes.prefix(Self.maximumCombined) { parts += parts.map { $0 + [change] } }
        return parts.filter { isSpread(result($0)) && works(result($0)) }.max { $0.count < $1.count } ?? []
    }

    /// Whether the loss of any one domain leaves a majority of the voters.
    private func isSpread(_ voters: [ReplicaID]) -> Bool {
        let places = voters.compactMap { domains[$0.node] }
        return places.allSatisfy { place in 2 * places.count { $0 == place } < voters.count }
    }
}
