import Raft
import Storage
import Wire

extension ShardCore {
    func handle(_ event: ShardEvent) {
        switch event {
        case .frames(let frames): for frame in frames { receive(frame) }
        case .nodeHeartbeat(let heartbeat, let time): receive(heartbeat, at: min(time, now))
        case .peerUp(let replica): found(replica)
        case .peerDown(let replica, let died): lost(replica, died: died)
        case .fact(let key, let value): _ = mustSucceed { try store.setFact(value, for: key) }
        case .space(let level): space = level
        case .createGroup(let specification, let machine, let completion):
            let result = Result { () throws(ClusterError) in try createGroup(specification, machine: machine) }
            effects.completions.append { completion(result) }
        case .removeGroup(let id, let completion):
            let error = removeGroup(id)
            effects.completions.append { completion(error) }
        case .preferLeaders(let id, let replicas): prefer(replicas, in: id)
        case .propose(let id, let payload, let deadline, let completion):
            enqueue(.command(.command, payload), on: id, deadline: deadline, completion)
        case .changeMembership(let id, let change, let deadline, let completion):
            enqueue(.membership(change), on: id, deadline: deadline, completion)
        case .verifyDigests(let id, let deadline, let completion): verifyDigests(id, deadline: deadline, completion)
        case .read(let id, let deadline, let completion):
            guard let group = serving(id, completion) else { return }
            group.reads.append(PendingRead(deadline: deadline, completion: completion))
        case .waitApplied(let id, let index, let deadline, let completion):
            guard let group = serving(id, completion) else { return }
            if group.applied.index >= index {
                complete(completion, .success(group.applied.index))
            } else {
                group.waits.append((index, PendingRead(deadline: deadline, completion: completion)))
            }
        case .transferLeadership(let id, let target, let completion):
            let error = transfer(id, to: target)
            effects.completions.append { completion(error) }
        case .goAlone(let id, let grant, let completion): tell(completion, goAlone(id, by: grant))
        case .standAgain(let id, let term, let completion): tell(completion, standAgain(id, in: term))
        case .snapshotSent(let id, let replica, let succeeded):
            guard let group = group(id) else { return }
            group.sendingSnapshots.removeAll { $0 == replica }
            if succeeded { group.catchUpUntil = now + 60_000_000_000 }
            group.core.reportSnapshot(replica, succeeded: succeeded)
        case .snapshotOffer(let offer, let completion):
            let result = Result { () throws(ClusterError) in try stage(offer) }
            effects.completions.append { completion(result) }
        case .snapshotChunk(let offer, let chunk, let completion): accept(chunk, of: offer, completion)
        case .snapshotRead(let read): finish(read)
        case .drain: isDraining = true
        case .endDrain: isDraining = false
        case .status(let completion):
            let statuses = statuses()
            effects.completions.append { completion(statuses) }
        case .forceSoleMember(let id, let start, let completion):
            let result = Result { () throws(ClusterError) in try forceSoleMember(of: id, start) }
            effects.completions.append { completion(result) }
        case .fence(let reason): fence(because: reason)
        case .setAside(let id): setAside(id)
        case .diverge(let id, let term): if let group = group(id) { diverge(group, fromLeaderOf: term) }
        case .inspect(let body): body(store)
        }
    }

    private func tell(_ completion: @escaping @Sendable (Bool) -> Void, _ hasStood: Bool) {
        effects.completions.append { completion(hasStood) }
    }

    private func serving(_ id: GroupID, _ completion: @escaping ReadCompletion) -> ShardGroup? {
        guard let group = group(id) else {
            complete(completion, .failure(.noSuchGroup(id)))
            return nil
        }
        if let stopped = group.stopped {
            complete(completion, .failure(stopped))
            return nil
        }
        group.touch()
        return group
    }

    /// The same preference comes again and again; only a changed one forgets who refused to lead.
    private func prefer(_ replicas: [ReplicaID], in id: GroupID) {
        guard let group = group(id), group.preference != replicas else { return }
        group.preference = replicas
        group.refusals = HandoverRefusals()
    }

    // MARK: Frames

    private func receive(_ frame: PeerFrame) {
        switch frame {
        case .message(let id, let message):
            // A snapshot comes with its rows, by offer and chunks. One that comes alone cannot be installed, and the
            // store's refusal would end the process.
            guard message.kind != .snapshot, let group = group(id), !isRefused(message) else { return }
            step(message, on: group)
        case .beats(let beats, let from, let to):
            for beat in beats {
                guard to == configuration.replica, let group = group(beat.group), !absorbs(beat, from: from, in: group)
                else { continue }
                step(
                    Message(
                        kind: beat.isResponse ? .heartbeatResponse : .heartbeat, to: to, from: from, term: beat.term,
                        commit: beat.commit, context: beat.context),
                    on: group)
            }
        case .nodeHeartbeat(let heartbeat): receive(heartbeat, at: now)
        }
    }

    /// Whether this node drops a message on purpose. With a full disk it takes no entries and so acknowledges none, but
    /// goes on voting, hearing its leader and asking for the index of reads.
    private func isRefused(_ message: Message) -> Bool {
        switch message.kind {
        case .append: space == .full && !message.entries.isEmpty
        case .propose: space == .full
        case .timeoutNow: standsAside || isDraining
        default: false
        }
    }

    func step(_ message: Message, on group: ShardGroup) {
        guard group.stopped == nil, message.to == configuration.replica else { return }
        if let former = group.former, former.isAddressed(by: message) { return }
        wake(group)
        if message.kind == .heartbeat, message.term >= group.core.term, message.commit > group.core.summary().last {
            // A leader never lets its heartbeat's commit exceed what this replica acknowledged in the leader's own
            // term.
            let text =
                "the leader of term \(message.term.rawValue) knows that "
                + "index \(message.commit.rawValue) was acknowledged here, "
                + "but the log ends at \(group.core.lastIndex.rawValue)"
            stop(group, because: .quarantined(text))
            return
        }
        guard !showsAnotherHistory(message, than: group) else { return diverge(group, fromLeaderOf: message.term) }
        group.hear(message.from, at: now)
        if group.isLeader {
            if message.kind == .propose { group.commitNotices.noteProposal(of: message.from, at: now) }
            if isAnswer(message, in: group) { group.noteAnswer(of: message.from) }
        }
        do {
            try group.core.step(message)
        } catch .contradictsCommitted {
            // Disks that lied about a sync can help such a leader into office. What is here may be the last copy of
            // what is gone there, and an answer would count for entries that this replica does not have.
            diverge(group, fromLeaderOf: message.term)
        } catch {
            // A stale or unknown sender, or nonsense: it is dropped, and the sender repeats what matters.
        }
    }

    /// Whether the leader has an entry of a later term at an index that is applied here. So it is for a replica that
    /// went on with the lost majority of a recovered group. Its log may be too short to show the contradiction, and it
    /// would take the leader's read index as proof that its own rows are fresh.
    private func showsAnotherHistory(_ message: Message, than group: ShardGroup) -> Bool {
        let named: LogPosition? =
            switch message.kind {
            case .append: LogPosition(term: message.logTerm, index: message.index)
            case .snapshot: message.snapshot?.metadata.position
            case .readIndexResponse: LogPosition(term: message.term, index: message.index)
            default: nil
            }
        guard let named, named.index > .zero, message.term >= group.core.term else { return false }
        return named.index <= group.applied.index && named.term > group.applied.term
    }

    /// Whether a replica says that it follows this leader, and has what it was told of.
    private func isAnswer(_ message: Message, in group: ShardGroup) -> Bool {
        guard message.term == group.core.term else { return false }
        return message.kind == .heartbeatResponse || message.kind == .appendResponse && !message.reject
    }

    /// A peer has connected. It may be another process, or one whose trouble is over.
    private func found(_ replica: ReplicaID) {
        connected.removeAll { $0.sharesNode(with: replica) }
        connected.append(replica)
        disconnected.removeAll { $0.replica.sharesNode(with: replica) }
        for group in groups {
            group.refusals.forget(replica)
            group.forgetAnswer(of: replica)
            if group.isLeader, group.isMember(replica) { wake(group) }
        }
    }

    /// A peer's connection ended. If its process died and it led, nobody need wait for the election timeout.
    private func lost(_ replica: ReplicaID, died: Bool) {
        connected.removeAll { $0 == replica }
        if !disconnected.contains(where: { $0.replica == replica }) { disconnected.append((replica, now)) }
        for group in groups where group.stopped == nil {
            if group.isLeader {
                guard group.isMember(replica) else { continue }
                group.core.reportUnreachable(replica)
                group.forgetAnswer(of: replica)
            } else if died, group.core.leader == replica {
                effects.notices.append(.leaderDied(group.id, replica))
                group.core.forgetLeader()
                // A node that leaves does not stand, but it must not keep others from it by remembering its leader.
                guard !isDraining, !standsAside,
                    let rank = group.succession(without: replica).firstIndex(of: configuration.replica)
                else { continue }
                group.candidacyAt = now + 1_000_000 + UInt64(rank) * configuration.crashStagger
            }
        }
    }

    private func transfer(_ id: GroupID, to target: ReplicaID?) -> ClusterError? {
        guard let group = group(id) else { return .noSuchGroup(id) }
        guard group.isLeader else { return .refused("this node does not lead group \(id.rawValue)") }
        proposeQueued(of: group)
        guard let target = target ?? bestSuccessor(of: group) else { return .refused("no other voter is up to date") }
        guard group.core.membership.allVoters.contains(target) else {
            return .refused("replica \(target.rawValue) is no voter of group \(id.rawValue)")
        }
        guard target == configuration.replica || group.hasAnswered(target) else {
            return .refused("replica \(target.rawValue) has not answered since it connected")
        }
        guard canSucceed(target, in: group) else {
            return .refused("the region of replica \(target.rawValue) has not caught up with the one that is alone")
        }
        group.core.transferLeadership(to: target)
        return nil
    }
}
