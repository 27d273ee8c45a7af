import Raft
import Synchronization
import Wire

/// The frames that wait for each connected peer: the one place that the shard's thread and the event loop share.
final class Outboxes: Sendable {
    /// What waits for one peer.
    private struct Box {
        var replica: ReplicaID
        /// An array, so that the shard's frames usually reach the event loop without being copied.
        var frames: [PeerFrame] = []
        var bytes = 0
        /// Whether the event loop already knows that there is something to send.
        var isAnnounced = false
        /// Whether the session has the connection that the peer dials.
        var hasInbound = false

        /// Returns how many frames found no room.
        mutating func put(_ new: [PeerFrame], limit: Int) -> Int {
            let size = new.reduce(0) { $0 + $1.estimatedBytes }
            if frames.isEmpty, size <= limit {
                frames = new
                bytes = size
                return 0
            }
            var dropped = 0
            for frame in new {
                let size = frame.estimatedBytes
                if size <= limit - bytes {
                    frames.append(frame)
                    bytes += size
                } else {
                    dropped += 1
                }
            }
            return dropped
        }

        mutating func take(about wanted: Int) -> Batch {
            if bytes <= wanted {
                let batch = Batch(frames: frames, bytes: bytes, isLast: true)
                frames = []
                bytes = 0
                isAnnounced = false
                return batch
            }
            var batch = Batch(isLast: false)
            for frame in frames {
                guard batch.bytes < wanted else { break }
                batch.frames.append(frame)
                batch.bytes += frame.estimatedBytes
            }
            frames.removeFirst(batch.frames.count)
            bytes -= batch.bytes
            return batch
        }
    }

    /// Frames for one write, and their estimated bytes. After the last batch the next `put` announces the peer again.
    struct Batch {
        var frames: [PeerFrame] = []
        var bytes = 0
        var isLast = true
    }

    private struct State {
        var boxes: [UInt16: Box] = [:]
        /// The peers that the event loop is on its way for.
        var announced: [UInt16] = []
        var isClosed = false
    }

    private let state = Mutex(State())
    private let limit: Int

    init(limit: Int) { self.limit = limit }

    /// What became of frames: how many were dropped, and whether the event loop must be woken.
    struct Outcome {
        var dropped = 0
        var mustWake = false
    }

    func put(_ frames: [PeerFrame], for peer: ReplicaID) -> Outcome {
        state.withLock { state in
            guard !state.isClosed, let place = state.boxes.index(forKey: peer.node),
                state.boxes.values[place].replica == peer
            else { return Outcome(dropped: frames.count) }
            var outcome = Outcome(dropped: state.boxes.values[place].put(frames, limit: limit))
            if !state.boxes.values[place].isAnnounced, outcome.dropped < frames.count {
                state.boxes.values[place].isAnnounced = true
                outcome.mustWake = state.announced.isEmpty
                state.announced.append(peer.node)
            }
            return outcome
        }
    }

    /// The peers with frames to send. The next announcement wakes the event loop again.
    func takeAnnounced() -> [UInt16] { state.withLock { exchange(&$0.announced, with: []) } }

    /// Takes frames of at least `bytes` estimated bytes, or all.
    func take(_ number: UInt16, about bytes: Int) -> Batch {
        state.withLock { $0.boxes[number]?.take(about: bytes) ?? Batch() }
    }

    /// A peer is connected: frames for this replica are accepted from now on.
    func open(_ number: UInt16, for replica: ReplicaID) {
        state.withLock { $0.boxes[number] = Box(replica: replica) }
    }

    /// A peer is gone. Returns how many frames went with it.
    func close(_ number: UInt16) -> Int {
        state.withLock { $0.boxes.removeValue(forKey: number)?.frames.count ?? 0 }
    }

    func isOpen(for peer: ReplicaID) -> Bool {
        state.withLock { $0.boxes[peer.node]?.replica == peer }
    }

    /// The peer's own connection is open. It stays so until the session ends.
    func noteInbound(from number: UInt16) { state.withLock { $0.boxes[number]?.hasInbound = true } }

    func isDialed(by peer: ReplicaID) -> Bool {
        state.withLock { $0.boxes[peer.node].map { $0.replica == peer && $0.hasInbound } ?? false }
    }

    /// The network is about to stop: nothing is accepted, nothing may be scheduled any more.
    func shut() { state.withLock { $0.isClosed = true } }

    var isShut: Bool { state.withLock { $0.isClosed } }
}
