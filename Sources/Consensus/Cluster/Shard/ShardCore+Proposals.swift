import Raft
import Storage

extension ShardCore {
    func enqueue(
        _ body: PendingProposal.Body, on id: GroupID, deadline: UInt64, _ completion: @escaping ProposalCompletion
    ) {
        guard let group = group(id) else { return complete(completion, .failure(.noSuchGroup(id))) }
        if let stopped = group.stopped { return complete(completion, .failure(stopped)) }
        if case .command(_, let payload) = body,
            payload.count + ProposalEnvelope.headerLength > configuration.maxEntryBytes
        {
            return complete(completion, .failure(.tooLarge(bytes: payload.count, limit: configuration.maxEntryBytes)))
        }
        if space != .good { return complete(completion, .failure(.noSpace)) }
        guard group.parked.count + group.queued.count + group.proposed.count < configuration.maxPendingProposals else {
            return complete(completion, .failure(.overloaded))
        }
        group.queued.append(PendingProposal(body: body, deadline: deadline, completion: completion))
        group.touch()
        // Whether it fits is decided by the members as they are now.
        if case .membership = body { proposeQueued(of: group) }
    }

    /// Hands on the writes of this turn.
    func proposeQueued(of group: ShardGroup) {
        if !group.queued.isEmpty { propose(exchange(&group.queued, with: []), on: group) }
    }

    /// Hands a write of the shard itself to consensus, behind those of callers.
    func propose(_ proposal: PendingProposal, on group: ShardGroup) {
        group.queued.append(proposal)
        proposeQueued(of: group)
    }

    /// Hands writes to consensus, and parks those that it does not take now. Commands go many at once, so that they
    /// share one append and one answer.
    func propose(_ proposals: [PendingProposal], on group: ShardGroup) {
        var rest = proposals[...]
        while let first = rest.first, group.core.leader != .none {
            let taken: Int
            if case .membership(let change) = first.body {
                taken = propose(change, as: first, on: group) ? 1 : 0
            } else {
                taken = proposeCommands(from: rest, on: group)
            }
            guard taken > 0 else { break }
            rest = rest.dropFirst(taken)
        }
        group.parked += rest
    }

    /// Proposes the first commands, as many as one message holds. Returns how many consensus took.
    private func proposeCommands(from proposals: ArraySlice<PendingProposal>, on group: ShardGroup) -> Int {
        var payloads: [[UInt8]] = []
        var bytes: UInt64 = 0
        let before = sequence
        for proposal in proposals {
            guard case .command(let kind, let payload) = proposal.body else { break }
            bytes += UInt64(ProposalEnvelope.headerLength + payload.count)
            guard payloads.isEmpty || bytes <= configuration.maxAppendBytes else { break }
            sequence += 1
            payloads.append(envelope(kind).encoded(body: payload))
        }
        guard (try? group.core.propose(batch: payloads)) != nil else { return 0 }
        for (place, proposal) in proposals.prefix(payloads.count).enumerated() {
            group.noteProposed(proposal, as: before + 1 + UInt64(place))
        }
        return payloads.count
    }

    /// Returns false if the change has to wait.
    private func propose(_ change: MembershipChange, as proposal: PendingProposal, on group: ShardGroup) -> Bool {
        // Consensus would put an empty entry in its place, and the caller would wait for nothing until the deadline.
        if group.isLeader, group.core.leadTransferee == .none, let refusal = group.core.membershipRefusal(of: change) {
            complete(proposal.completion, .failure(.refused(refusal.text)))
            return true
        }
        sequence += 1
        var change = change
        change.context = envelope(.command).encoded(body: change.context)
        guard (try? group.core.propose(change)) != nil else { return false }
        group.noteProposed(proposal, as: sequence)
        return true
    }

    /// Hands on what was parked although the leader stayed the same: a transfer of leadership came to nothing, a false
    /// alarm of the leader's death passed, or the uncommitted tail has become shorter.
    func retryParked(of group: ShardGroup) {
        guard !group.parked.isEmpty, group.core.leadTransferee == .none else { return }
        propose(exchange(&group.parked, with: []), on: group)
    }

    private func envelope(_ kind: ProposalEnvelope.Kind) -> ProposalEnvelope {
        ProposalEnvelope(
            kind: kind, replica: configuration.replica, session: configuration.session, sequence: sequence)
    }

    func verifyDigests(_ id: GroupID, deadline: UInt64, _ completion: @escaping ProposalCompletion) {
        guard let group = group(id) else { return complete(completion, .failure(.noSuchGroup(id))) }
        if let stopped = group.stopped { return complete(completion, .failure(stopped)) }
        guard group.isLeader else {
            return complete(completion, .failure(.refused("this node does not lead group \(id.rawValue)")))
        }
        group.digestWatchers.append(
            PendingProposal(body: .command(.digestVerify, []), deadline: deadline, completion: completion))
        propose(
            PendingProposal(body: .command(.digestMark, []), deadline: deadline, completion: { _ in }), on: group)
    }
}
