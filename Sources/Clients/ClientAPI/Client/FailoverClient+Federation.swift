import FoundationEssentials
package import NIOCore
import SwiftProtobuf

extension FailoverClient {
    /// The federation as the nearest healthy node sees it.
    package func describeFederation(
        node: String? = nil, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_DescribeFederationResponse {
        try await send(
            FederationMethod.describe, Claviger_V1_DescribeFederationRequest(),
            route: node.map { .node($0) } ?? .anywhere, mayHedge: true, timeout: timeout)
    }

    /// Changes the federation to `topology`, or with `dryRun` only says what would change. A caller that `repeats`
    /// the call until no step is left may change nodes, voters and replicas too.
    package func applyTopology(
        _ topology: String, dryRun: Bool, repeats: Bool = false, abandoning: [String] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ApplyTopologyResponse {
        var request = Claviger_V1_ApplyTopologyRequest()
        request.topology = topology
        request.repeats = repeats
        request.abandon = abandoning
        request.dryRun = dryRun
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            FederationMethod.applyTopology, request, route: .anywhere, mayHedge: dryRun, timeout: timeout)
    }

    /// Takes the next steps of a node's removal, and says which are left.
    package func removeNode(
        _ node: String, successor: String = "", dryRun: Bool, abandoning: [String] = [],
        scope: Claviger_V1_TopologyScope? = nil
    ) async throws(ClientError) -> Claviger_V1_ApplyTopologyResponse {
        var request = Claviger_V1_RemoveNodeRequest()
        request.node = node
        request.successor = successor
        request.dryRun = dryRun
        request.abandon = abandoning
        if let scope { request.scope = scope }
        return try await send(FederationMethod.removeNode, request, route: .anywhere, mayHedge: dryRun, timeout: nil)
    }

    /// Switches on what the programs of all nodes know, or with `dryRun` only asks them.
    package func upgradeCluster(
        dryRun: Bool, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_UpgradeClusterResponse {
        var request = Claviger_V1_UpgradeClusterRequest()
        request.dryRun = dryRun
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            FederationMethod.upgradeCluster, request, route: .anywhere, mayHedge: dryRun, timeout: timeout)
    }

    /// What the named node holds.
    package func inventory(
        node: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_InventoryResponse {
        try await send(
            FederationMethod.inventory, Claviger_V1_InventoryRequest(), route: .node(node), mayHedge: true,
            timeout: timeout)
    }

    /// How one node is, asked of itself.
    package func nodeStatus(
        node: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_NodeStatusResponse {
        try await send(
            FederationMethod.nodeStatus, statusRequest, route: .node(node), mayHedge: true,
            timeout: timeout)
    }

    /// As `nodeStatus` with a single attempt, so that a refused connection shows at once.
    package func probeStatus(node: String, timeout: TimeAmount) async throws(ClientError)
        -> Claviger_V1_NodeStatusResponse
    {
        try await send(
            FederationMethod.nodeStatus, statusRequest, route: .node(node), mayHedge: false,
            timeout: timeout, asksOnce: true, extraTime: timeout)
    }

    /// Asks `leader`, which leads `group`, to hand over to `targetNode`; empty: to whom it chooses.
    package func transferLeadership(
        group: UInt64, from leader: String, to targetNode: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ChangeResponse {
        var request = Claviger_V1_TransferLeadershipRequest()
        request.group = group
        request.targetNode = targetNode
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            FederationMethod.transferLeadership, request, route: .node(leader), mayHedge: false, timeout: timeout)
    }

    /// Asks a node itself to hand its leaderships over and to take no more work.
    package func drainNode(_ node: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_ChangeResponse
    {
        var request = Claviger_V1_DrainNodeRequest()
        request.node = node
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        // A voter of two regions may wait until the other region could go on alone.
        return try await send(
            FederationMethod.drainNode, request, route: .node(node), mayHedge: false, timeout: timeout,
            extraTime: .seconds(16))
    }

    /// Asks a node that has a diverged replica to fence itself. It can then rejoin with its stores.
    @discardableResult
    package func fenceNode(_ node: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_ChangeResponse
    {
        var request = Claviger_V1_FenceNodeRequest()
        request.node = node
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            FederationMethod.fenceNode, request, route: .node(node), mayHedge: false, timeout: timeout)
    }

    /// Readmits a node under its next incarnation. With `keepingStores` the node is first asked which disk it has.
    package func rejoinNode(_ node: String, keepingStores: Bool = false, timeout: TimeAmount? = nil)
        async throws(ClientError)
        -> Claviger_V1_ChangeResponse
    {
        var request = Claviger_V1_RejoinNodeRequest()
        request.keepStores = keepingStores
        if keepingStores, let status = try? await probeStatus(node: node, timeout: .seconds(3)), status.node == node,
            status.hasFencedDisk
        {
            request.fencedDisk = status.fencedDisk
        }
        request.node = node
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(FederationMethod.rejoinNode, request, route: .anywhere, mayHedge: false, timeout: timeout)
    }

    /// Asks a node itself to leave service for so many seconds, at most 3600; 0: to come back. The node does so by
    /// itself when the time is over.
    package func isolateNode(_ node: String, seconds: UInt32, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_ChangeResponse
    {
        var request = Claviger_V1_IsolateNodeRequest()
        request.node = node
        request.seconds = seconds
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            FederationMethod.isolateNode, request, route: .node(node), mayHedge: false, timeout: timeout)
    }
}

extension ClientConfiguration {
    /// Asks for no findings about the placements that this machine must not open.
    var statusRequest: Claviger_V1_NodeStatusRequest { .with { $0.jurisdictions = jurisdictions } }
}
