package import Peering
package import Raft
import Storage
import Synchronization
package import Wire

/// Decides where a group's bytes may go. Asked on the shard's thread and on the network's: it must return at once.
///
/// A yes is remembered and must therefore stay true for as long as the process lives; a no is asked again.
package protocol GroupGuard: AnyObject, Sendable {
    /// Whether bytes of the group may leave for a peer whose certificate names this region.
    func maySend(_ group: GroupID, toRegion region: String) -> Bool
    /// Whether this node may take in bytes of the group from a peer whose certificate names this region. One that may
    /// not hold the group has no say in it either.
    func mayReceive(_ group: GroupID, fromRegion region: String) -> Bool
}

/// Holds back frames and snapshots that a group's guard does not let pass. Without a guard everything passes.
package final class GroupGate: Sendable {
    /// The groups that may pass to one replica, or from one region: what was once permitted. Few, in order.
    private struct Passage {
        private var groups: [GroupID] = []

        /// Asks, unless the answer is known to be yes.
        mutating func permits(_ group: GroupID, _ ask: (GroupID) -> Bool) -> Bool {
            let place = partition(count: groups.count) { groups[$0] < group }
            if place < groups.count, groups[place] == group { return true }
            guard ask(group) else { return false }
            groups.insert(group, at: place)
            return true
        }

        private mutating func permits(_ frame: PeerFrame, _ ask: (GroupID) -> Bool) -> Bool {
            switch frame {
            case .message(let group, _): permits(group, ask)
            case .beats(let beats, _, _): beats.allSatisfy { permits($0.group, ask) }
            case .nodeHeartbeat(let heartbeat): heartbeat.groups.allSatisfy { permits($0.group, ask) }
            }
        }

        /// The frames without what is not permitted, and how many messages and beats that was.
        mutating func select(_ frames: [PeerFrame], _ ask: (GroupID) -> Bool) -> (
            frames: [PeerFrame], withheld: UInt64
        ) {
            if frames.allSatisfy({ permits($0, ask) }) { return (frames, 0) }
            var withheld: UInt64 = 0
            let selected = frames.compactMap { frame in
                frame.filter { group in
                    if permits(group, ask) { return true }
                    withheld += 1
                    return false
                }
            }
            return (selected, withheld)
        }
    }

    private struct State {
        var rule: (any GroupGuard)?
        /// By connected replica: the region in its certificate.
        var regions: [ReplicaID: String] = [:]
        var sending: [ReplicaID: Passage] = [:]
        /// By the region in the sender's certificate.
        var receiving: [String: Passage] = [:]
        var withheld = WithheldFrames()

        /// What the rule says of sending to the replica; nil if there is no rule.
        func asksForSending(to replica: ReplicaID) -> ((GroupID) -> Bool)? {
            guard let rule else { return nil }
            let region = regions[replica]
            return { group in region.map { rule.maySend(group, toRegion: $0) } ?? false }
        }

        func asksForReceiving(from region: String) -> ((GroupID) -> Bool)? {
            guard let rule else { return nil }
            return { group in rule.mayReceive(group, fromRegion: region) }
        }
    }

    private let state = Mutex(State())

    package init() {}

    /// Asks this rule from now on; what was remembered of another one is forgotten.
    package func setRule(_ rule: any GroupGuard) {
        state.withLock { state in
            state.rule = rule
            state.sending = [:]
            state.receiving = [:]
        }
    }

    /// Notes the region in the certificate of a connected peer.
    package func connected(_ peer: PeerIdentity) {
        state.withLock { state in
            state.regions[peer.replica] = peer.region
            state.sending[peer.replica] = nil
        }
    }

    /// Nothing more goes to a replica whose region is not certain.
    package func disconnected(_ peer: PeerIdentity) {
        state.withLock { state in
            state.regions[peer.replica] = nil
            state.sending[peer.replica] = nil
        }
    }

    package func maySend(_ group: GroupID, to replica: ReplicaID) -> Bool {
        state.withLock { state in
            guard let asks = state.asksForSending(to: replica) else { return true }
            return state.sending[replica, default: Passage()].permits(group, asks)
        }
    }

    package func mayReceive(_ group: GroupID, from peer: PeerIdentity) -> Bool {
        state.withLock { state in
            guard let asks = state.asksForReceiving(from: peer.region) else { return true }
            return state.receiving[peer.region, default: Passage()].permits(group, asks)
        }
    }

    package var withheld: WithheldFrames { state.withLock { $0.withheld } }

    /// What of these frames may leave for the replica.
    package func outgoing(_ frames: [PeerFrame], to replica: ReplicaID) -> [PeerFrame] {
        state.withLock { state in
            guard let asks = state.asksForSending(to: replica) else { return frames }
            let (selected, withheld) = state.sending[replica, default: Passage()].select(frames, asks)
            state.withheld.sent += withheld
            return selected
        }
    }

    /// What of these frames may be taken in.
    package func incoming(_ frames: [PeerFrame], from peer: PeerIdentity) -> [PeerFrame] {
        state.withLock { state in
            guard let asks = state.asksForReceiving(from: peer.region) else { return frames }
            let (selected, withheld) = state.receiving[peer.region, default: Passage()].select(frames, asks)
            state.withheld.received += withheld
            return selected
        }
    }
}

/// Messages and heartbeats that the gate held back since the start.
package struct WithheldFrames: Hashable, Sendable {
    package var sent: UInt64 = 0
    package var received: UInt64 = 0
}

extension PeerFrame {
    /// The frame with only what is about these groups; nil if that is nothing.
    func filter(_ isIncluded: (GroupID) -> Bool) -> PeerFrame? {
        switch self {
        case .message(let group, _): return isIncluded(group) ? self : nil
        case .beats(let beats, let from, let to):
            let kept = beats.filter { isIncluded($0.group) }
            return kept.isEmpty ? nil : .beats(kept, from: from, to: to)
        case .nodeHeartbeat(var heartbeat):
            heartbeat.groups.removeAll { !isIncluded($0.group) }
            return heartbeat.groups.isEmpty ? nil : .nodeHeartbeat(heartbeat)
        }
    }
}
