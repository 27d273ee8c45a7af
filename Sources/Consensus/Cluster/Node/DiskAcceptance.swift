import Peering
package import Raft
import Synchronization

/// Whether peers accept this node's own disk, and what those that refuse it offer instead.
package final class DiskAcceptance: Sendable {
    private struct State {
        var accepted: [ReplicaID] = []
        /// The last refusal of each peer, in the order of the first ones, and since when the peer gives this reason.
        var refusals: [(peer: String, reason: String, since: ContinuousClock.Instant)] = []
        var lastDiskRefusal: ContinuousClock.Instant?
        var lastFence: (peer: String, at: ContinuousClock.Instant)?
    }

    private let own: ReplicaID
    private let state = Mutex(State())

    init(own: ReplicaID) { self.own = own }

    func accepted(by peer: PeerIdentity) {
        state.withLock { state in
            if !state.accepted.contains(peer.replica) { state.accepted.append(peer.replica) }
            state.refusals.removeAll { $0.peer == peer.name }
        }
    }

    /// Returns the refusal, if it is about this node's disk.
    @discardableResult
    func refused(_ text: String, by peer: String) -> DiskRefusal? {
        var reason = text
        // A peer that lags knows this name only as that of a node which was removed.
        if let refusal = DiskRefusal(text), case .removed(let number) = refusal.cause, number != own.node {
            reason = PeerAddress.refusal(ofUnknown: refusal.node)
        }
        state.withLock { state in
            state.lastFence = DiskRefusal(reason)?.isFence == true ? (peer, .now) : state.lastFence
            if DiskRefusal(reason) != nil { state.lastDiskRefusal = .now }
            if let place = state.refusals.firstIndex(where: { $0.peer == peer }) {
                if state.refusals[place].reason != reason { state.refusals[place] = (peer, reason, .now) }
            } else {
                state.refusals.append((peer, reason, .now))
            }
        }
        return DiskRefusal(reason)
    }

    func forgetRefusals() { state.withLock { $0.refusals = [] } }

    /// Who last told this node that it is fenced, and when.
    package var lastFence: (peer: String, at: ContinuousClock.Instant)? { state.withLock { $0.lastFence } }

    /// Replicas that accepted this node since it started.
    package var accepted: [ReplicaID] { state.withLock { $0.accepted } }

    /// Why peers turn this node away: its disk is not the one they know.
    package var refusal: DiskRefusal? {
        state.withLock { $0.refusals.lazy.compactMap { DiskRefusal($0.reason) }.first }
    }

    /// Whether a peer goes on refusing the disk. One that runs does so at each attempt, every few seconds. One that has
    /// stopped may have had a disk of an earlier federation.
    package var isStillRefused: Bool {
        guard refusal != nil, let last = state.withLock({ $0.lastDiskRefusal }) else { return false }
        return .now - last < .seconds(10)
    }

    /// As `refusal`, without those that peers gave before this time already.
    func refusal(newerThan time: ContinuousClock.Instant) -> DiskRefusal? {
        state.withLock { $0.refusals.lazy.filter { $0.since > time }.compactMap { DiskRefusal($0.reason) }.first }
    }

    /// Whether a peer turns this node away because its federation has no node of this name.
    package func isUnknown(as name: String) -> Bool {
        state.withLock { $0.refusals.contains { $0.reason == PeerAddress.refusal(ofUnknown: name) } }
    }

    /// An offer to go on with this store as the next incarnation.
    package func offer(forStore store: [UInt8]) -> RejoinOffer? {
        let offers = state.withLock { $0.refusals.compactMap { DiskRefusal($0.reason)?.offer } }
        return offers.filter { $0.store == store && $0.incarnation > own.incarnation }.max {
            $0.incarnation < $1.incarnation
        }
    }

    /// How many peers say that they are fenced themselves.
    package var fencedPeers: Int { state.withLock { $0.refusals.count { $0.reason == DiskRefusal.ofFencedNode } } }

    /// The offer that a quorum has confirmed or at least `count` peers make, above this node's own incarnation. One
    /// peer that lags could offer an incarnation that another disk has had already.
    package func offer(madeBy count: Int) -> RejoinOffer? {
        let confirmed = state.withLock { $0.refusals.compactMap { DiskRefusal($0.reason) } }.filter(\.isConfirmed)
        if let offer = confirmed.compactMap(\.offer).first(where: { $0.incarnation > own.incarnation }) { return offer }
        let offers = state.withLock { $0.refusals.compactMap { DiskRefusal($0.reason)?.offer } }
        return offers.first { offer in
            offer.incarnation > own.incarnation && offers.count { $0 == offer } >= max(1, count)
        }
    }
}
