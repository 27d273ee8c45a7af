import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// Replicas that take no part after a recovery. Each may have the only copy of a key, so in doubt it stays.
extension PlacementController {
    /// Whether the group was recovered or restored without this replica, whose node the directory had forgotten as a
    /// holder and so has not fenced.
    func isAbandoned(_ group: DirectoryGroup) async -> Bool {
        guard group.wasFoundedWithout(core.cluster.replica.node),
            let last = await LogReport.own(GroupID(group.id), at: core)?.last
        else { return false }
        return group.hasLeftBehind(last)
    }

    /// The replica of a placement that a recovered directory has forgotten, and that is in this group's way. It has the
    /// same name, or after a recovery below feature level 5 the same number.
    func forgottenReplica(beside group: DirectoryGroup) -> PlacementRuntime? {
        if let named = core.placements[group.placement] { return named.group.rawValue == group.id ? nil : named }
        guard core.cluster.publishedStatus(of: GroupID(group.id)) != nil else { return nil }
        return core.placements.all.first { $0.group.rawValue == group.id }
    }

    /// An adoption displaces a group that never worked, and leaves its empty replicas behind.
    func remove(_ forgotten: PlacementRuntime, for group: DirectoryGroup) async throws(KMSError) -> NextPass {
        guard await LogReport.own(forgotten.group, at: core)?.last == .zero,
            core.materials.epochs.list(of: forgotten.name.rawValue).isEmpty
        else { return try await makeRemnant(of: forgotten, for: group) }
        guard try await isStillForgotten(forgotten) else { return .soon }
        try await removeReplica(of: forgotten.outline)
        return .soon
    }

    /// For a replica that the directory has forgotten, with its placement or as a holder. Once the directory's own
    /// group has a leader, the replica's keys come back by a merge or a restore, and no longer by an adoption.
    func makeRemnant(of forgotten: PlacementRuntime, for group: DirectoryGroup) async throws(KMSError) -> NextPass {
        guard forgotten.name == group.placement, let rule = forgotten.view.placement?.placement,
            core.directory.state.canMergeRemnant(under: rule, in: core.region),
            let needed = await askLeader(of: group)?.needed
        else { throw Self.refusalToRemove(forgotten, for: group) }
        if forgotten.group.rawValue != group.id, try await !isStillForgotten(forgotten) { return .soon }
        guard forgotten.status.isFenced else {
            core.cluster.setAside(forgotten.group)
            return .soon
        }
        try await removeKept(forgotten.status, of: forgotten.outline, sparing: needed)
        return .soon
    }

    private func isStillForgotten(_ replica: PlacementRuntime) async throws(KMSError) -> Bool {
        try await core.cluster.quorumRead(of: GroupID.directory)
        return core.directory.state.group(replica.group.rawValue)?.placement != replica.name
    }

    private var featureLevel: UInt32 { core.directory.state.cluster?.featureLevel ?? FeatureLevel.first }

    /// It is an internal error so that it is logged, because only an operator can resolve it.
    static func refusalToRemove(_ kept: PlacementRuntime, for group: DirectoryGroup) -> KMSError {
        KMSError(
            .internalError,
            "this node keeps a replica of \(kept.name) that the directory has forgotten, and takes no part in "
                + "placement \(group.placement): have the directory adopt the replica, or set this disk aside and "
                + "rejoin the node with an empty one. The disk may have the only copy of a key, so salvage it at "
                + "another node before you erase any of it")
    }

    /// A replica from before the node was fenced is kept for a recovery until another holder leads the placement.
    func removeIfSuperseded(_ kept: PlacementRuntime, of group: DirectoryGroup) async throws(KMSError)
        -> NextPass
    {
        guard group.maySupersedeReplica(of: core.cluster.replica.node) else {
            return try await makeRemnant(of: kept, for: group)
        }
        return try await removeOnceLed(group)
    }

    func removeOnceLed(_ group: DirectoryGroup) async throws(KMSError) -> NextPass {
        guard let (replica, needed) = await askLeader(of: group),
            let live = await LogReport.ask(replica, about: GroupID(group.id), from: core),
            let status = core.cluster.publishedStatus(of: GroupID(group.id)), status.isFenced
        else { return .after(.seconds(1)) }
        try await requireNoLaterHistory(of: group, than: live)
        try await removeKept(status, of: group, sparing: needed)
        return .soon
    }

    /// Another node that leads the group, and the epoch keys that it needs.
    private func askLeader(of group: DirectoryGroup) async -> (leader: ReplicaID, needed: [[UInt8]])? {
        for replica in group.possibleLeaders(beside: core.cluster.replica) {
            if let needed = await NeededEpochKeys.ask(replica, about: group, from: core) { return (replica, needed) }
        }
        return nil
    }

    private func removeKept(_ status: PublishedGroupStatus, of group: DirectoryGroup, sparing needed: [[UInt8]])
        async throws(KMSError)
    {
        try await record(.federation(.fencedReplicaRemoved(lastIndex: status.lastIndex.rawValue)), in: group.placement)
        try await removeReplica(of: group, sparing: needed)
    }

    private func requireNoLaterHistory(of group: DirectoryGroup, than live: LogReport) async throws(KMSError) {
        guard let kept = await LogReport.own(GroupID(group.id), at: core), !live.supersedes(kept.last, at: featureLevel)
        else { return }
        throw KMSError(
            .internalError,
            "this node keeps a later history of \(group.placement) than the one in service: keep its disk, and "
                + "start a recovery of the placement, which says how to choose between them")
    }
}

extension PlacementRuntime {
    /// Stands for the directory's row of a group that it has forgotten.
    fileprivate var outline: DirectoryGroup { DirectoryGroup(id: group.rawValue, placement: name, replicas: []) }
}
