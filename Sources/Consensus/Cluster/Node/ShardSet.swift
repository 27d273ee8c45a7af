import Raft
import Storage
import Wire

/// A node's shards, and which of them has a group. That follows from the group's id and is stored nowhere, so the
/// number of shards may change with every start, and differ between nodes.
struct ShardSet: Sendable {
    typealias Shard = GroupShard<NetworkOutbox>

    /// The first one has the store itself, the others have handles on it.
    let all: [Shard]

    static func place(of group: GroupID, among count: Int) -> Int { Int(group.rawValue % UInt64(count)) }

    subscript(group: GroupID) -> Shard { all[Self.place(of: group, among: all.count)] }

    /// Tells every shard.
    func broadcast(_ event: () -> sending ShardEvent) { for shard in all { shard.post(event()) } }

    /// Gives each shard its part of what a peer sent.
    func deliver(_ frames: [PeerFrame]) {
        guard all.count > 1 else { return deliver(frames, to: all[0]) }
        for (place, shard) in all.enumerated() {
            let own = frames.compactMap { $0.filter { Self.place(of: $0, among: all.count) == place } }
            if !own.isEmpty { deliver(own, to: shard) }
        }
    }

    private func deliver(_ frames: [PeerFrame], to shard: Shard) {
        // The shard looks at node heartbeats when it sends its own.
        if frames.count == 1, case .nodeHeartbeat(let heartbeat) = frames[0] {
            shard.postWithoutWaking(.nodeHeartbeat(heartbeat, receivedAt: monotonicNanoseconds()))
        } else {
            shard.post(.frames(frames))
        }
    }

    /// Ends the threads, and closes the store after its handles. Blocks.
    func stop() { for shard in all.reversed() { shard.stop() } }
}
