import Cluster
package import KeyModel
import KeyReplication
package import Peering
import Raft
package import ServiceCore

extension PeerService {
    /// Asks a holder for a `GroupReport`, and optionally to close the placement first.
    package static let groupReport = PeerService(rawValue: 21)
}

/// What a holder tells other nodes of a working group, confirmed by a quorum. It names no key and no tenant.
package struct GroupReport: Hashable, Sendable {
    package var hasKeys: Bool
    /// Whether the group counts the node that asked among its holders.
    package var needsCaller: Bool
    /// False also from a holder of 0.2, which does not say.
    package var hasApprovers: Bool
    /// Whether it has resources that keep it from being removed.
    package var hasResources = false
    /// Nil from a holder of 0.2.
    package var auditRetention: AuditRetention?

    package init(hasKeys: Bool, needsCaller: Bool = false, hasApprovers: Bool = false) {
        self.hasApprovers = hasApprovers
        self.hasKeys = hasKeys
        self.needsCaller = needsCaller
    }

    /// The first report of a holder inside the placement; nil if none gives one.
    package static func ask(about group: DirectoryGroup, closing: Bool = false, from core: NodeCore) async
        -> GroupReport?
    {
        let state = core.directory.state
        guard let placement = state.placement(group.placement) else { return nil }
        let body = PeerBodyWriter(group.placement, numbers: [group.id, closing ? 1 : 0]).bytes
        let own = core.cluster.replica
        let network = core.cluster.network
        // In any order, so that a silent holder does not stand first at every try.
        let voters = Set(group.previous + group.replicas)
        let order = voters.shuffled() + group.nonVoters.filter { !voters.contains($0) }.shuffled()
        for holder in order.compactMap(state.node(replica:))
        where core.locks.permit(region: holder.region, toHold: placement, by: .receive, in: state) {
            let replica = ReplicaID(holder.replica)
            guard replica == own || network.isConnected(to: replica) else { continue }
            let bytes =
                if replica == own {
                    try? await answer(body, to: own, at: core)
                } else {
                    try? await network.call(.groupReport, on: replica, body: body, timeout: .seconds(2))
                }
            guard let bytes, var reader = try? PeerBodyReader(bytes), let hasKeys = try? reader.number(),
                let needsCaller = try? reader.number()
            else { continue }
            var report = GroupReport(hasKeys: hasKeys != 0, needsCaller: needsCaller != 0)
            if let hasApprovers = try? reader.number(), let minimum = try? reader.number(),
                let releasedBefore = try? reader.number()
            {
                report.hasApprovers = hasApprovers != 0
                report.auditRetention = AuditRetention(
                    minimum: Int64(clamping: minimum), releasedBefore: Int64(clamping: releasedBefore))
            }
            report.hasResources = (try? reader.number()) ?? 0 != 0
            return report
        }
        return nil
    }

    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.groupReport) { [weak core] peer, body in
            guard let core else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await answer(body, to: peer.replica, at: core)
        }
    }

    private static func answer(_ bytes: [UInt8], to caller: ReplicaID, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let group = GroupID(try reader.number())
        let isClosing = try reader.number() != 0
        try reader.finish()
        guard let runtime = core.placements[name], runtime.group == group,
            runtime.view.epochStatus.current != nil, runtime.view.featureLevel >= FeatureLevel.reconfiguration
        else { throw KMSError(.stale, "placement \(name) does not work on this node") }
        if isClosing {
            // Below feature level `guardedEvidence` the state machine does not ask for approvers, so this node must.
            try await core.cluster.quorumRead(of: group)
            let isRemovable = !runtime.view.hasIrreplaceableData && runtime.view.approvers.isEmpty
            if isRemovable { try await core.proposer.proposeOwn(.close, at: runtime, purpose: "close") }
        }
        try await core.cluster.quorumRead(of: group)
        let view = runtime.view
        let facts = [view.keyCount > 0, view.holder(caller.rawValue) != nil, !view.approvers.isEmpty]
        let flags: [UInt64] = facts.map { $0 ? 1 : 0 }
        let retention = view.auditRetention
        let times = [retention.minimum, retention.releasedBefore].map { UInt64(clamping: $0) }
        return PeerBodyWriter(numbers: flags + times + [view.hasResources(with: .blocksRemoval) ? 1 : 0]).bytes
    }
}
