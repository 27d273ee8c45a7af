package import Cluster
package import KeyModel
package import Raft

/// How a group goes on from this node's replica. It keeps the evidence of the decision, because the fences change what
/// the directory says.
package struct RecoveredHistory: Sendable {
    /// One thing that the node does. It stops at the first that fails.
    package enum Action: Sendable {
        /// Asks the directory for the group, which also fences the lost holders.
        case claim(GroupClaim)
        /// Fences these replicas for a directory that takes no claims yet.
        case fenceOneByOne([ReplicaID])
        /// Makes the replica the only member. After a claim, the term that the directory has granted replaces this one.
        case goOnAlone(HistoryStart)
        case liftOwnFence
        /// Proposes `DirectoryState.commandToKeepVotes(of:)`, if there is one.
        case keepVotes(of: [UInt16])
    }

    private let plan: RecoveryPlan
    private let request: RecoveryRequest
    private let evidence: NodeEvidence
    /// The disks that become former holders, although the rows do not know them.
    var unknownDisks: [Wipe] = []

    init(after plan: RecoveryPlan, for request: RecoveryRequest, _ evidence: NodeEvidence) {
        self.plan = plan
        self.request = request
        self.evidence = evidence
    }

    /// The replicas to fence. A former disk of this node may still vote in its log, but was fenced when the node
    /// rejoined, and the directory refuses a claim that names the claimant's node as lost.
    private var lost: [ReplicaID] { plan.survey.lost.map(\.replica).filter { !$0.sharesNode(with: evidence.replica) } }
    private var highestTerm: Term { plan.survivors.map(\.log.term).max() ?? .zero }

    /// What the node does, in order.
    ///
    /// - Parameters:
    ///   - ownEntry: what the directory is to say of this node, if it was fenced.
    ///   - newStore: makes the id of a store, for the next incarnation of each lost node.
    package func actions(header: CommandHeader, ownEntry: DirectoryNode, newStore: () throws(KMSError) -> [UInt8])
        throws(KMSError) -> [Action]
    {
        var claim = GroupClaim(
            group: plan.group, replica: evidence.replica.rawValue, lastTerm: plan.best.log.last.term.rawValue,
            highestTerm: highestTerm.rawValue)
        for replica in lost {
            claim.lost.append(GroupClaim.LostReplica(replica: replica.rawValue, nextStore: try newStore()))
        }
        let start = HistoryStart(after: highestTerm, lastIndex: plan.best.log.last.index)
        if let view = evidence.placement?.view { return actions(forPlacementIn: view, claim, start, header) }
        claim.revocations = request.repeatedRevocations(at: header.proposedAt)
        if request.isFromFenced { claim.reinstated = ownEntry }
        return actionsForDirectory(claim, start, header)
    }

    /// The lost holders are fenced first, so that they cannot form a second majority with the old members.
    private func actions(
        forPlacementIn view: KeyView, _ claim: GroupClaim, _ start: HistoryStart, _ header: CommandHeader
    )
        -> [Action]
    {
        var start = start
        if view.featureLevel >= FeatureLevel.safeRestores {
            let origin = Restoration.Origin(
                backup: "", group: plan.group, position: plan.best.log.position, time: plan.confirmedAt)
            var opening = request.opening
            opening.holds = opening.holds || plan.mustHold
            opening.mayLackRevocations = plan.mustHold
            let close = RestoreStep.close(origin, opening, lost: unknownDisks)
            start.command = KeyCommandCodec.encode(KeyCommand(.backup(.restoration(close)), header: header))
        }
        return [evidence.hasClaims ? .claim(claim) : .fenceOneByOne(lost), .goOnAlone(start)]
    }

    /// The directory can fence only once it works. So the fence is its first entry, and no crash falls between them.
    private func actionsForDirectory(_ claim: GroupClaim, _ start: HistoryStart, _ header: CommandHeader) -> [Action] {
        let keepVotes = Action.keepVotes(of: evidence.own?.members.allVoters.map(\.node) ?? [])
        guard evidence.hasClaims, let record = evidence.directory.cluster else {
            return [.goOnAlone(start), .fenceOneByOne(lost), keepVotes]
        }
        var start = start
        start.claimDirectory(claim, of: record, header: header)
        return request.isFromFenced ? [.goOnAlone(start), .liftOwnFence, keepVotes] : [.goOnAlone(start), keepVotes]
    }
}

extension DirectoryState {
    /// Founders vote without being named in a row, so a recovered directory would keep its one voter for ever. Returns
    /// the command that names the former voters, or nil if none is needed.
    package func commandToKeepVotes(of voters: [UInt16]) -> DirectoryCommand.Body? {
        guard cluster?.voters.isEmpty == true, canReconfigure else { return nil }
        let known = Set(voters).filter { node($0)?.isRemoved == false }.sorted()
        // In the midst of a change they are not a set that can be named: `topology apply` names them then.
        return known.count.isMultiple(of: 2) ? nil : .setVoters(known)
    }
}
