package import Cluster
package import KeyModel
package import Raft

/// How a restore gets a working group. Where all replicas are empty, one of them begins the history anew, and the
/// directory decides which.
package enum FoundingStep: Hashable, Sendable {
    /// The group has a history and a majority.
    case useGroup
    /// The node marks itself as founding, makes the claim, and then asks for `start`. Older directories take no claim.
    case found(GroupClaim?)

    /// Throws if anything is left of the placement that a restore would replace unseen.
    package static func next(
        for backup: HistoryPosition, of placement: PlacementName, given evidence: NodeEvidence
    ) throws(KMSError) -> NextStep<FoundingStep> {
        if let inquiry = try evidence.confirmationOfDirectory() { return .inquire(inquiry) }
        try FeatureLevel.require(FeatureLevel.keyLifecycle, inForce: evidence.directoryLevel)
        let founding = Founding(backup: backup, placement: placement, evidence: evidence)
        if evidence.own?.isEmpty == false {
            return try founding.checkWorking().map { .inquire($0) } ?? .take(.useGroup)
        }
        if let inquiry = try founding.checkOthersAreEmpty(yieldsToFounders: false) { return .inquire(inquiry) }
        try founding.checkMayFound()
        guard evidence.hasClaims else { return .take(.found(nil)) }
        let claim = GroupClaim(
            group: evidence.group.rawValue, replica: evidence.replica.rawValue, lastTerm: 0, highestTerm: backup.term)
        return .take(.found(claim))
    }

    /// How the history begins, if the other replicas are still empty. The evidence must be from after the claim, which
    /// has `granted` a term. Without a claim each node marks itself before it asks, so one of two sees the other.
    package static func start(
        for backup: HistoryPosition, of placement: PlacementName, granted: Term?, given evidence: NodeEvidence
    ) throws(KMSError) -> NextStep<HistoryStart> {
        let founding = Founding(backup: backup, placement: placement, evidence: evidence)
        if let inquiry = try founding.checkOthersAreEmpty(yieldsToFounders: granted == nil) { return .inquire(inquiry) }
        return .take(HistoryStart(after: granted ?? Term(backup.term), lastIndex: .zero))
    }

    /// The refusal of a second restore while this node is founding the group.
    package static func busy(_ node: String) -> KMSError {
        KMSError(
            .generationConflict, "another restore is beginning at node \(node): let it finish, or retry the command")
    }
}

/// The checks of `FoundingStep`.
private struct Founding {
    let backup: HistoryPosition
    let placement: PlacementName
    let evidence: NodeEvidence

    private var state: DirectoryState { evidence.directory }
    private var own: UInt64 { evidence.replica.rawValue }

    /// The present incarnations of all nodes that hold the group or held it lately. A non-voter may have the last copy,
    /// so it is left out only if its disk was given up and it has not come back.
    private var replicas: [UInt64] {
        guard let row = evidence.row else { return [] }
        let nonVoters = row.nonVoters.filter { state.node(replica: $0).map(evidence.isPresent) ?? false }
        return Set(row.previous + row.replicas + nonVoters).filter { state.node(replica: $0) != nil }.sorted()
    }

    /// A replica with a log but without a majority is a survivor, too.
    func checkWorking() throws(KMSError) -> Inquiry? {
        guard let isConfirmed = evidence.results.confirmations[evidence.group] else { return .confirm(evidence.group) }
        guard !isConfirmed else { return nil }
        guard evidence.placement?.view.hasIrreplaceableData == true, let log = evidence.own?.log else {
            throw KMSError(
                .noLeader,
                "placement \(placement) has no majority: start its holders, or run `claviger placement recover "
                    + "\(placement)` first")
        }
        throw refusal(forSurvivor: evidence.node, at: log.position)
    }

    func checkOthersAreEmpty(yieldsToFounders: Bool) throws(KMSError) -> Inquiry? {
        let others = replicas.filter { $0 != own }.map { ReplicaID($0) }
        if let inquiry = evidence.question(to: others, about: evidence.group) { return inquiry }
        var survivors: [(node: String, log: LogReport)] = []
        for replica in others {
            let node = state.node(replica: replica.rawValue)?.name ?? ""
            guard let log = evidence.answer(of: replica).log else { throw refusal(forSilent: replica, named: node) }
            if log.isFounding, yieldsToFounders { throw FoundingStep.busy(node) }
            if log.last != .zero { survivors.append((node, log)) }
        }
        guard let best = survivors.max(by: { $0.log.position < $1.log.position }) else { return nil }
        guard !survivors.contains(where: \.log.isLeader) else {
            throw KMSError(
                .generationConflict,
                "placement \(placement) has a leader, which is adding this node, so another restore may have "
                    + "begun: check `claviger federation status`, and retry the command")
        }
        throw refusal(forSurvivor: best.node, at: best.log.position)
    }

    func checkMayFound() throws(KMSError) {
        guard let row = evidence.row else { return }
        // A non-voter hands the lead over at once, and the next leader would open the placement before it is closed.
        if row.nonVoters.contains(own) {
            let voters = row.nodes.compactMap { state.node($0)?.name }.joined(separator: ", ")
            throw KMSError(
                .invalidRequest,
                "node \(evidence.node) is a non-voter of placement \(placement): release the shares to one of "
                    + "\(voters), and restore there")
        }
        guard let founder = row.founder, founder.replica != own, let rival = state.node(replica: founder.replica),
            replicas.contains(founder.replica)
        else { return }
        throw KMSError(Refusal(.groupClaimed, .placement(placement), .name(rival.name)))
    }

    private func refusal(forSilent replica: ReplicaID, named node: String) -> KMSError {
        let isNonVoter = evidence.row?.nonVoters.contains(replica.rawValue) == true
        let advice =
            isNonVoter ? ". That command also gives up a non-voter that is permanently lost, without a start" : ""
        return KMSError(
            reason: .nodeUnreachable,
            "node \(node) has not confirmed that its replica is empty: start the node, and if it has lost "
                + "its disk, run `claviger node rejoin \(node)`" + advice)
    }

    private func refusal(forSurvivor node: String, at survivor: HistoryPosition) -> KMSError {
        let facts = "node \(node) still has placement \(placement) up to \(survivor), and the backup has \(backup)"
        let standing = backup == survivor ? "not ahead" : "behind"
        let advice =
            backup > survivor
            ? "the backup is ahead"
            : "the backup is \(standing), so run `claviger placement recover \(placement)`"
        return KMSError(reason: .survivorExists(placement, isBackupAhead: backup > survivor), "\(facts): \(advice)")
    }
}
