import KeyModel
import KeyReplication
import Raft
import Sovereignty

/// What must hold of holders without a vote. The checks count for themselves, and use no rule of production.
extension SimulatedFederation {
    /// I78: a node votes only if operators have wanted that, or if it has recovered the group. I1 and I7 then show
    /// that no election and no commit counts a non-voter.
    func checkVotes(in group: GroupID, from old: Membership, to new: Membership) {
        let work = manager.work[manager.place(of: group)]
        for voter in new.allVoters where !old.allVoters.contains(voter) {
            let number = SimulatedNode.number(of: voter)
            let isFounder = checker.groups[group]?.start?.founder == voter
            checker.require(
                isFounder || work.everVoters.contains(number), "I78",
                "group \(group.rawValue): the non-voter \(voter.label) votes")
            if !isFounder, work.everNonVoters.contains(number) { events.note(.nonVoterPromoted) }
        }
        // The event counts demotions by operators, and not a founder that returns the vote of its recovery.
        guard !plan.hasDisaster else { return }
        for learner in new.learners where old.allVoters.contains(learner) { events.note(.voterDemoted) }
    }

    /// I78: a pending epoch may become active exactly if a majority of the voters has its key. Called before
    /// `checkActivation` notes the epoch.
    func checkEpochVotes(in group: GroupID, _ history: WrapHistory) {
        let view = history.view
        guard let record = view.placement, let epoch = view.epoch(view.epochStatus.last) else { return }
        let others = (record.assignment?.nonVoters ?? []) + record.leavingNonVoters
        let received = epoch.receipts.map(\.replica)
        let isNewlyActive = epoch.state == .active && epoch.number > history.checked.epoch
        if isNewlyActive, others.contains(where: { view.holder($0) != nil && !received.contains($0) }) {
            events.note(.epochWithoutNonVoter)
        }
        // The larger goals and two regions also ask where the voters are, which I55 and I111 follow.
        guard epoch.state == .pending, !others.isEmpty, record.placement.survive == .node,
            !record.placement.hasTwoRegions
        else { return }
        let voters = view.holders.filter { !others.contains($0.replica) }
        let present = voters.filter { received.contains($0.replica) }
        let hasMajority = present.count > max(voters.count, record.placement.replicas) / 2
        // Two incarnations of one node are not two places for a key.
        let isReady = hasMajority && Set(present.map(\.node)).count > 1
        let obstacle = epoch.obstacle(holders: view.holders, in: record)
        checker.require(
            isReady == (obstacle == nil), "I78",
            "group \(group.rawValue): \(present.count) of \(voters.count) voters have the key of epoch "
                + "\(epoch.number), and it \(obstacle == nil ? "may" : "may not") become active")
    }

    /// I79: an open receipt names every non-voter whose disk can still unwrap the version.
    func checkReceipt(
        of version: KeyVersion, named name: String, key: SymbolicKey, in group: GroupID, _ history: WrapHistory
    ) {
        // A source names the disks of its history when it is merged. Until then, I98 keeps the receipt open.
        guard let receipt = history.view.receipt(for: version), history.view.history.openSources.isEmpty else { return }
        let nonVoters = manager.work[manager.place(of: group)].everNonVoters
        for replica in history.holders.sorted() where nonVoters.contains(SimulatedNode.number(of: replica)) {
            guard !receipt.holders.contains(where: { $0.replica == replica.rawValue }) else { continue }
            let store = epochKeys(of: replica, in: group, history) ?? [:]
            guard store.values.contains(where: { history.leads(from: $0, to: key) }) else { continue }
            // An earlier incarnation stands for a disk with which the node has rejoined, until that is attested.
            let present = node(SimulatedNode.number(of: replica))
            let earlier = present.replica == replica ? present.formerReplicas : []
            let isNamed = receipt.holders.contains { $0.confirmedAt == nil && earlier.contains(ReplicaID($0.replica)) }
            if isNamed { events.note(.receiptNamedEarlierIncarnation) }
            checker.require(
                isNamed, "I79", "the receipt of \(name) omits \(replica.label), whose epoch key leads to it")
        }
    }

    /// I80: a non-voter that clients would not be sent to, or nil.
    func pendingNonVoter(of work: SimulatedManager.GroupWork) -> String? {
        guard !work.nonVoters.isEmpty, let view = checker.groups[work.group]?.wraps.view else { return nil }
        let serving = view.servingNonVoters
        return work.nonVoters.first { !serving.contains(node($0).replica.rawValue) }
            .map { "the non-voter n\($0) does not have the epoch keys in use" }
    }
}
