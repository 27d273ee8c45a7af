import Raft
import Storage

/// A group with two regions goes on in one when the other fails, and in both again when that has caught up:
/// docs/design/two-regions.md. The shard only says that it wants a grant. Whoever watches it asks the witness.
extension ShardCore {
    /// Decides whether the replica wants to go alone now.
    func judgeGoingAlone(_ group: ShardGroup) {
        let region = group.core.membership.region(of: configuration.replica)
        guard let region, wantsToGoAlone(group, in: region) else {
            group.modeTimer.wish = nil
            return
        }
        let end = group.core.lastPosition
        guard group.modeTimer.wish?.at != end else { return }
        group.modeTimer.wish = (lineage(of: group).map { AloneRequest(region: region, lineage: $0) }, end)
    }

    /// Stands for election with a grant, unless the need has passed or the log names another witness by now.
    func goAlone(_ id: GroupID, by grant: AloneGrant) -> Bool {
        guard let group = group(id), group.stopped == nil else { return false }
        judgeGoingAlone(group)
        guard group.modeTimer.wish?.request == grant.request,
            let uncommitted = commands(of: group, after: group.core.commitIndex)
        else { return false }
        // No proposal has session zero, so nobody takes the outcome for their own.
        let envelope = ProposalEnvelope(kind: .command, replica: configuration.replica, session: 0, sequence: 0)
        let opening = envelope.encoded(body: grant.opening(uncommitted))
        let candidacy = Candidacy(.alone(grant.request.region), term: grant.term, opening: opening)
        guard stand(for: candidacy, in: group) else { return false }
        group.modeTimer.noteGoingAlone(at: now, timeout: configuration.electionTimeout)
        return true
    }

    /// A leader of both regions needs a term above the witness's before the witness believes it.
    func standAgain(_ id: GroupID, in term: Term) -> Bool {
        guard let group = group(id), group.stopped == nil, group.isLeader, group.core.mode == .both else {
            return false
        }
        return stand(for: Candidacy(.both, term: term), in: group)
    }

    /// For a leader that is alone, once a second. Returns whether it has stood for both regions.
    func returnIfDue(_ group: ShardGroup) -> Bool {
        guard group.core.hasCommittedInTerm else { return false }
        let answers = group.core.membership.quorum.outcome { replica in
            replica == configuration.replica || isActive(replica, in: group) && group.hasAnswered(replica)
        }
        let isDue = group.modeTimer.isTimeToReturn(
            shared: answers == .won ? group.core.acknowledged(in: .both) : nil, committed: group.core.commitIndex,
            at: now, timeout: configuration.electionTimeout)
        // After a conversion, the mode makes no difference to the quorum.
        guard isDue || !group.core.membership.hasRegions, group.core.leadTransferee == .none,
            stand(for: Candidacy(.both, term: group.core.term.next), in: group)
        else { return false }
        group.modeTimer.noteReturn(at: now)
        return true
    }

    /// Whether a voter could be elected if the leader handed over to it. One of the other region needs both.
    func canSucceed(_ voter: ReplicaID, in group: ShardGroup) -> Bool {
        group.core.mode == .both || group.core.mode.region == group.core.membership.region(of: voter)
            || group.modeTimer.isOtherRegionKeepingUp
    }

    private func stand(for candidacy: Candidacy, in group: ShardGroup) -> Bool {
        wake(group)
        guard group.core.stand(for: candidacy) else { return false }
        group.modeTimer.wish = nil
        return true
    }

    private func wantsToGoAlone(_ group: ShardGroup, in region: String) -> Bool {
        let timeout = configuration.electionTimeout
        let isPreVoting = group.core.role == .preCandidate
        group.modeTimer.listeningSince = group.modeTimer.listeningSince ?? now
        group.modeTimer.preVotingSince = isPreVoting ? group.modeTimer.preVotingSince ?? now : nil
        if group.core.takeOrderToGoAlone() { group.modeTimer.orderedUntil = now + timeout }
        // A node that is about to stop would take the only right to go on with it.
        guard !isDraining, group.core.mode == .both else { return false }
        if now < group.modeTimer.orderedUntil { return true }
        if group.isLeader {
            return hasWaitedForOtherRegion(group, beside: region) || hasLostOtherRegion(group, beside: region)
        }
        // The check of the quorum deposes a leader before the silence is long enough, and it should still ask first.
        let isDeposed = group.knownLeader == configuration.replica && group.core.leader == .none
        if isDeposed, hasLostOtherRegion(group, beside: region) { return true }
        guard let since = group.modeTimer.preVotingSince, group.core.hasSupport(in: .alone(region)) else {
            return false
        }
        // The own region answers first, and the other one must get the time to do so.
        return isOtherRegionLost(in: group, beside: region, heedingSilence: now - since >= timeout / 4)
    }

    /// A node with a full disk still answers heartbeats, so entries that wait count as silence.
    private func hasWaitedForOtherRegion(_ group: ShardGroup, beside region: String) -> Bool {
        let waited = group.modeTimer.wait(
            for: group.core.acknowledged(in: .alone(region)), committed: group.core.commitIndex, at: now)
        return space == .good && waited >= ModeTimer.silence * configuration.electionTimeout
    }

    /// For the last leader, which needs no pre-vote to know that its own region answers.
    private func hasLostOtherRegion(_ group: ShardGroup, beside region: String) -> Bool {
        let ownRegion = group.core.membership.quorum(in: .alone(region)).outcome { replica in
            replica == configuration.replica || isActive(replica, in: group) && !hasEnded(replica)
        }
        return ownRegion == .won && isOtherRegionLost(in: group, beside: region, heedingSilence: true)
    }

    /// Whether the other region has no majority of processes that live and have been heard of.
    ///
    /// If the regions are cut apart, the first to ask goes on. That should be the leader's, and one with a good disk.
    private func isOtherRegionLost(in group: ShardGroup, beside region: String, heedingSilence: Bool) -> Bool {
        let members = group.core.membership
        let leader = group.knownLeader
        let wasLedFromAfar = members.region(of: leader).map { $0 != region } ?? false
        let timeouts = ModeTimer.silence + (wasLedFromAfar ? 1 : 0) + (space == .good ? 0 : 2)
        // Followers do not talk to each other while they have a leader. A former one may still ask for votes.
        let heardLeader = leader == configuration.replica ? 0 : group.lastHeard(leader) ?? 0
        let ledUntil = min(heardLeader, group.modeTimer.preVotingSince ?? .max)
        let start = max(group.modeTimer.listeningSince ?? now, ledUntil)
        let outcome = members.quorum.outcome { replica in
            if members.region(of: replica) == region { return true }
            if hasEnded(replica) { return false }
            let silence = now - max(start, group.lastHeard(replica) ?? 0)
            return !heedingSilence || silence < timeouts * configuration.electionTimeout
        }
        return outcome != .won
    }

    /// Whether the peer's process is gone. One that has only renewed its certificate connects again sooner.
    private func hasEnded(_ replica: ReplicaID) -> Bool {
        disconnected.contains { $0.replica == replica && now - $0.at >= configuration.electionTimeout / 2 }
    }

    /// The witness that the whole log names. A leader may report to it before its followers have applied that.
    private func lineage(of group: ShardGroup) -> WitnessLineage? {
        commands(of: group, after: group.applied.index).flatMap(group.machine.witnessLineage(after:))
    }

    private func commands(of group: ShardGroup, after index: LogIndex) -> [LoggedCommand]? {
        group.core.entries(after: index)?.compactMap { entry -> LoggedCommand? in
            guard entry.kind == .normal, let (envelope, body) = ProposalEnvelope.decode(entry.payload),
                envelope.kind == .command
            else { return nil }
            return LoggedCommand(Array(body), term: entry.term)
        }
    }
}
