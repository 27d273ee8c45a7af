import Bytes
package import Raft
package import Storage
import Wire

/// Many Raft groups on one thread, as one synchronous value: events in, effects out, the disk written inside.
///
/// A turn steps every event, sends what may leave before the disk is synced, writes all groups in one synced batch,
/// sends what had to wait for that, and applies what is committed in one more batch. It awaits nothing and reads no
/// clock, so the simulator drives the same code as the thread does.
package final class ShardCore<Outbox: ShardOutbox> {
    package let configuration: ShardConfiguration
    let store: any NodeStore
    let outbox: Outbox
    /// Ends the process: the disk no longer keeps its word.
    let fatal: (StorageError) -> Void
    /// By group id.
    var groups: [ShardGroup] = []
    let touched = TouchedGroups()
    var effects = ShardEffects()
    var now: UInt64 = 0
    var isDraining = false
    var schedule = Schedule()
    /// Answers of quiescent groups to the heartbeats of this turn.
    var beatAnswers = OutgoingFrames()
    /// Peers with a connection.
    var connected: [ReplicaID] = []
    /// Peers whose connection has ended, and when, unless they have connected since.
    var disconnected: [(replica: ReplicaID, at: UInt64)] = []
    /// Of each peer the stamp of its last node heartbeat.
    var stamps: [(replica: ReplicaID, stamp: NodeHeartbeat.Stamp)] = []
    var sequence: UInt64 = 0
    var contextSequence: UInt64 = 0
    /// How much may still be written. Somebody else looks at the disk and tells.
    var space = SpaceLevel.good
    var pace = SyncLatency()
    /// Groups whose entries the last turn wrote.
    var writtenGroups: [GroupID] = []
    /// Until then this node counts as having a slow disk.
    var slowUntil: UInt64 = 0
    /// Loaded groups whose new history the first turn has to complete.
    var interruptedStarts: [GroupID] = []

    package init(
        configuration: ShardConfiguration, store: any NodeStore, outbox: Outbox, fatal: @escaping (StorageError) -> Void
    ) {
        self.configuration = configuration
        self.store = store
        self.outbox = outbox
        self.fatal = fatal
    }

    /// Takes up the groups that are on disk, or those among them that are this shard's. Called once, before the first
    /// turn.
    package func load(
        where isOwn: (GroupID) -> Bool = { _ in true },
        machineFor: (StoredGroup) throws(ClusterError) -> (any ReplicatedStateMachine, [ReplicaID])
    ) throws(ClusterError) -> [PublishedGroupStatus] {
        do {
            for stored in try store.groups() where isOwn(stored.group) {
                let (machine, preference) = try machineFor(stored)
                try open(stored, machine: machine, preference: preference)
                if try store.fact(for: Self.startKey(stored.group)) != nil { interruptedStarts.append(stored.group) }
            }
        } catch let error as ClusterError {
            throw error
        } catch {
            throw .storage("\(error)")
        }
        return groups.map(\.published)
    }

    /// Handles `events` as of `now` (monotonic nanoseconds, never less than before) and everything that follows from
    /// them. `lastSync` is how long a synced write of the turn before took; nil if it had none.
    package func turn(_ events: [ShardEvent], now: UInt64, lastSync: UInt64? = nil) -> ShardEffects {
        self.now = max(now, self.now)
        let ticks = catchUp()
        if !interruptedStarts.isEmpty { resumeInterruptedStarts() }
        for event in events { handle(event) }
        for (replica, frames) in beatAnswers.drain() { outbox.send(frames, to: replica) }
        for group in touched.groups { proposeQueued(of: group) }
        if let lastSync { noteSync(lastSync) }
        writtenGroups.removeAll(keepingCapacity: true)
        advance(by: ticks)
        pump()
        planNextTurn()
        touched.clear()
        let result = effects
        effects = ShardEffects()
        return result
    }

    /// When the next turn is due even if nothing happens.
    package var nextTurn: UInt64 { min(schedule.groupsDue, schedule.timerDue, schedule.nodeHeartbeatDue) }

    func group(_ id: GroupID) -> ShardGroup? {
        let place = partition(count: groups.count) { groups[$0].id < id }
        return place < groups.count && groups[place].id == id ? groups[place] : nil
    }

    func complete(_ completion: @escaping ProposalCompletion, _ result: Result<AppliedProposal, ClusterError>) {
        effects.completions.append { completion(result) }
    }

    func complete(_ completion: @escaping ReadCompletion, _ result: Result<LogIndex, ClusterError>) {
        effects.completions.append { completion(result) }
    }

    /// Runs a store operation whose failure the node must not survive.
    func mustSucceed<Value>(_ body: () throws -> Value) -> Value? {
        do {
            return try body()
        } catch let error as StorageError {
            fatal(error)
        } catch {
            fatal(.failed("\(error)"))
        }
        return nil
    }

    /// The fact under which a group's quarantine is kept.
    static func quarantineKey(_ group: GroupID) -> [UInt8] {
        Array("quarantine/".utf8) + [UInt8](bigEndian: group.rawValue)
    }

    /// Takes the group out of consensus for good and answers everyone who waits.
    func stop(_ group: ShardGroup, because error: ClusterError) {
        // A diverged replica is intact, so a fence keeps it like any other.
        let isFence = if case .fenced = error { true } else { false }
        guard group.stopped == nil || group.hasDiverged && isFence else { return }
        group.stopped = error
        group.touch()
        group.published.publish(isStopped: true, isFenced: group.isFenced, hasDiverged: group.hasDiverged)
        cancelRead(of: group, because: error)
        let waiting = group.drainWaiters()
        for proposal in waiting.proposals {
            // The other replicas of a group that leaves this node may still commit it.
            let mayCommit = (error == .noSuchGroup(group.id) || group.isFenced) && proposal.proposedAs != nil
            complete(proposal.completion, .failure(mayCommit ? .outcomeUnknown : error))
        }
        for read in waiting.reads { complete(read.completion, .failure(error)) }
        switch error {
        case .quarantined(let reason):
            // It outlives the process: a replica that forgot what it acknowledged must not vote after a restart either.
            _ = mustSucceed { try store.setFact(Array(reason.utf8), for: Self.quarantineKey(group.id)) }
            effects.notices.append(.quarantined(group.id, reason))
        case .diverged(let reason):
            // After a restart it would serve its rows, or take the leader's, before anything has compared them.
            _ = mustSucceed { try store.setFact(Array(reason.utf8), for: Self.divergenceKey(group.id)) }
            effects.notices.append(.halted(group.id, "\(error)"))
        case .noSuchGroup: break
        default: effects.notices.append(.halted(group.id, "\(error)"))
        }
    }
}

extension ShardCore {
    /// Answers everyone who still waits and closes the store.
    package func shutDown() {
        for group in groups where group.stopped == nil {
            let waiting = group.drainWaiters()
            for proposal in waiting.proposals {
                proposal.completion(.failure(proposal.proposedAs == nil ? .shuttingDown : .outcomeUnknown))
            }
            for read in waiting.reads { read.completion(.failure(.shuttingDown)) }
            if case .reading(let read, let completion)? = group.incoming?.stage {
                read.cancel()
                completion(.failure(.shuttingDown))
            }
        }
        store.close()
    }
}
