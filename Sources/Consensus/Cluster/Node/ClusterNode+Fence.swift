import Peering
package import Raft
import Storage
import Synchronization
import Wire

/// A node that was given up by a recovery, a rejoin or a removal may hold a history that has been abandoned. Together
/// with others like it, it could form a majority, so it stops as soon as it learns of that.
extension ClusterNode {
    /// Why this node takes no part any more; nil for a node in service.
    package var fence: String? {
        guard isFenced.load(ordering: .acquiring) else { return nil }
        return fenceReason.withLock { $0 }
    }

    /// Why the federation does not accept this node's disk.
    ///
    /// A peer with a disk from an earlier federation refuses every node of the present one. So a refusal does not count
    /// if a quorum of the directory has confirmed this node since, or a moment ago.
    package var diskRefusal: DiskRefusal? {
        guard let age = freshness(of: GroupID(1)) else { return diskAcceptance.refusal }
        return age < .seconds(2) ? nil : diskAcceptance.refusal(newerThan: .now - age)
    }

    /// The ID of this node's store, and the first lineage of its directory or zero.
    package var ownDisk: (store: [UInt8], firstLineage: UInt64) { (identity.store, lineage?.first ?? 0) }

    /// Keeps the directory's lineage on the disk. After a crash, peers connect before the directory's log is applied.
    package func storeLineage() {
        guard let value = peerDisks.takeUnstoredLineage() else { return }
        shards.broadcast { .fact(key: PeerDiskRegistry.lineageKey, value: value) }
    }

    /// Stops every group, now and after each restart, and ends all connections. The stores are kept.
    package func enterFence(because reason: String) {
        // An empty disk has nothing to stop, and may be offered the next incarnation.
        guard !publishedStatuses.isEmpty else { return }
        let isNew = fenceReason.withLock { present in
            defer { present = present ?? reason }
            return present == nil
        }
        guard isNew else { return }
        isFenced.store(true, ordering: .releasing)
        shards.broadcast { .fence(reason) }
        network.reconsiderPeers()
        watchers.tell(nil)
    }

    /// Stops a replica whose history is abandoned, and keeps it.
    package func setAside(_ group: GroupID) { shards[group].post(.setAside(group)) }

    /// Stops a replica that has applied other entries than the leader of this term, and keeps it.
    package func noteDivergence(of group: GroupID, fromLeaderOf term: Term) {
        shards[group].post(.diverge(group, term))
    }

    /// Lets the node take part again. Its replicas stay fenced, each until a recovery continues it.
    package func liftFence() async throws(ClusterError) {
        let replica = replica
        var failure: StorageError?
        let groups = publishedStatuses.filter(\.isFenced).map(\.group)
        for group in groups where failure == nil {
            failure = await write(at: group) { store throws(StorageError) in try FenceFacts.setAside(group, in: store) }
        }
        if failure == nil {
            failure = await write(at: GroupID(1)) { store throws(StorageError) in
                try FenceFacts.lift(from: replica, in: store)
            }
        }
        if let failure { throw .storage("\(failure)") }
        diskAcceptance.forgetRefusals()
        isFenced.store(false, ordering: .releasing)
        fenceReason.withLock { $0 = nil }
        watchers.tell(nil)
    }

    /// Takes in what a peer gave as its reason to turn this node away.
    func wasRefused(_ text: String, by peer: String) {
        guard let refusal = diskAcceptance.refused(text, by: peer), refusal.isFence else { return }
        enterFence(because: DiskRefusal(refusal.cause, of: refusal.node).text)
    }

    private func write(
        at group: GroupID, _ body: @escaping @Sendable (any NodeStore) throws(StorageError) -> Void
    ) async -> StorageError? {
        await inspect(group) { store in
            do throws(StorageError) {
                try body(store)
                return nil
            } catch {
                return error
            }
        }
    }
}
