import KeyModel
package import Raft

/// What is left of a group, as one node finds it by asking every node that holds it or held it.
package struct SurvivorSurvey: Sendable {
    /// The one that goes on first: an interrupted claimant, or else the most advanced log. Of equal logs, a voter's.
    package private(set) var survivors: [(node: String, log: LogReport)] = []
    /// Holders that do not answer, each node once. A non-voter may have followed the lost majority, and so have writes
    /// and epoch keys of which the new history knows nothing. Its fence keeps the former out. Receipts wait for
    /// the latter, through the rows or through `DirectoryState.unknownDisks`. A node whose new disk is a survivor is
    /// here too while its former disk has a vote.
    package private(set) var lost: [(node: String, replica: ReplicaID)] = []
    /// Learners of the directory that do not answer, and those that have left a placement. They are not fenced.
    package private(set) var silentLearners: [String] = []
    /// Whether the node that asks is a non-voter, by the directory or by its own rows.
    package private(set) var isAtNonVoter = false
    /// The survivors whose logs are ahead of an interrupted claimant's.
    package private(set) var passedOver: [String] = []
    private(set) var hasMajority = false

    /// Whom a node asks.
    struct Candidates {
        /// Those in the node's log.
        let members: Membership
        let possibleVoters: [ReplicaID]
        /// A node that was fenced may be back as its next incarnation, with the replica that it had.
        let all: [(replica: ReplicaID, present: ReplicaID)]

        init(_ evidence: NodeEvidence) throws(KMSError) {
            guard let own = evidence.own, own.isKept || Self.canGoOn(own, as: evidence.replica, in: evidence.row) else {
                throw KMSError(.stale, "node \(evidence.node) has no data of \(evidence.groupName)")
            }
            let state = evidence.directory
            members = own.members
            possibleVoters = state.possibleVoters(
                of: evidence.group.rawValue, knownAs: members, isPresent: evidence.isPresent)
            all = Set(members.replicas + possibleVoters + [evidence.replica]).sorted().map { replica in
                guard !replica.sharesNode(with: evidence.replica) else { return (replica, evidence.replica) }
                let newest = state.node(replica.node).map { ReplicaID($0.replica) } ?? replica
                return (replica, max(replica, newest))
            }
        }

        /// In a move, the log of a holder can end after its removal from the members, or before its addition.
        private static func canGoOn(_ own: NodeEvidence.OwnReplica, as replica: ReplicaID, in row: DirectoryGroup?)
            -> Bool
        {
            guard !own.isStopped else { return false }
            return own.members.contains(replica) || !own.members.voters.isEmpty && row?.involves(replica.node) == true
        }
    }

    /// Sorts the candidates by their answers.
    init(of candidates: Candidates, _ evidence: NodeEvidence) throws(KMSError) {
        let state = evidence.directory
        var working: [ReplicaID] = []
        for (replica, present) in candidates.all {
            let node = state.node(replica.node)?.name ?? "number \(replica.node)"
            guard let log = evidence.answer(of: present).log, log.isFenced || present == replica else {
                try noteAbsence(of: replica, now: present, named: node, among: candidates, evidence)
                continue
            }
            if !survivors.contains(where: { $0.node == node }) { survivors.append((node, log)) }
            if !log.isFenced { working.append(replica) }
        }
        if evidence.fence != nil {
            lost = state.nodes(givenUpBy: evidence.replica.node).map { ($0.name, ReplicaID($0.replica)) }
            silentLearners = []
        }
        hasMajority = modes(of: candidates.members, witness: evidence.row?.witness).contains { mode in
            candidates.members.quorum(in: mode).outcome(working.contains) == .won
        }
        isAtNonVoter = Self.nonVoters(evidence).contains(evidence.replica.node)
        // Every survivor must come to the same order, so only the directory says who has no vote here.
        let last = (evidence.row?.nonVoterNodes ?? []).compactMap { state.node($0)?.name }
        let rank = { (node: String) in last.contains(node) ? 0 : 1 }
        survivors.sort { ($0.log.position, rank($0.node), $1.node) > ($1.log.position, rank($1.node), $0.node) }
        putClaimantFirst(evidence)
    }

    /// Those in which the survivors could be elected. A region that would get a grant needs no recovery.
    private func modes(of members: Membership, witness: WitnessRecord?) -> [QuorumMode] {
        let lastTerm = survivors.map(\.log.last.term.rawValue).max() ?? 0
        let granted = (members.regions + members.regionsOutgoing).map(\.name).filter { region in
            witness.map { $0.objection(toAlone: region, in: $0.term + 1, lastLogTerm: lastTerm) == nil } ?? false
        }
        return [.both] + granted.map(QuorumMode.alone)
    }

    /// The directory refuses every other claim, because the claimant may begin its history at any moment. A longer
    /// log that has returned since becomes a remnant.
    private mutating func putClaimantFirst(_ evidence: NodeEvidence) {
        guard let founder = evidence.row?.founder,
            survivors.allSatisfy({ $0.log.last.term.rawValue < founder.term }),
            let node = evidence.directory.node(replica: founder.replica), evidence.row?.involves(node.number) == true,
            let place = survivors.firstIndex(where: { $0.node == node.name && $0.log.last != .zero })
        else { return }
        let claimant = survivors.remove(at: place)
        passedOver = survivors.filter { $0.log.position > claimant.log.position }.map(\.node)
        survivors.insert(claimant, at: 0)
    }

    /// Takes in a candidate that is no survivor. `present` is the incarnation that was asked in its place.
    private mutating func noteAbsence(
        of replica: ReplicaID, now present: ReplicaID, named node: String, among candidates: Candidates,
        _ evidence: NodeEvidence
    ) throws(KMSError) {
        let answer = evidence.answer(of: present)
        guard answer.log?.isLeader != true else {
            throw KMSError(
                reason: .recoveryNotNeeded, "\(evidence.groupName) has a leader at node \(node), and needs no recovery")
        }
        guard answer.log != nil || !evidence.returning.contains(replica.node) else {
            throw KMSError(
                reason: .nodeReturning,
                "node \(node) is coming back with its stores, which may be ahead: wait for it, or discard "
                    + "those stores with `claviger node rejoin \(node)`")
        }
        guard candidates.possibleVoters.contains(replica) else {
            if present == replica, candidates.members.learners.contains(replica) { silentLearners.append(node) }
            return
        }
        guard present == replica, answer != .silent else {
            // The log may end before the node's disk was replaced. The new one may vote, so it is lost if silent.
            let hasJoined = evidence.row != nil && evidence.directory.node(replica.node)?.hasJoined == true
            lost.removeAll { $0.replica.sharesNode(with: replica) }
            return lost.append((node, hasJoined && answer == .silent ? present : replica))
        }
        // Only a node that is leaving may run without a replica.
        if candidates.members.allVoters.contains(replica) || evidence.row?.holderNodes.contains(replica.node) == true {
            throw KMSError(
                reason: .nodeStillRunning,
                "node \(node) is running, but its replica does not answer: stop the node first")
        }
    }

    /// The numbers of the nodes that the directory or this node's rows have as non-voters.
    private static func nonVoters(_ evidence: NodeEvidence) -> [UInt16] {
        guard let row = evidence.row else { return [] }
        let recorded = evidence.placement?.view.placement?.nonVotingReplicas ?? []
        return row.nonVoterNodes + recorded.map { ReplicaID($0).node }
    }
}
