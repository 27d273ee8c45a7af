package import NIOCore
package import SwiftProtobuf

/// The methods that recover a group.
package enum RecoveryMethod: String, PlacementMethod {
    case recover

    package var path: String { "/claviger.v1.BackupService/" + name }
    package var changesNothing: Bool { false }
}

extension FailoverClient {
    /// Calls one node, or any holder of a placement.
    package func call<Response: Message>(
        _ method: RecoveryMethod, _ request: Claviger_V1_RecoverRequest, node: String?, placement: String,
        timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await callHolder(
            method, request, node: node, placement: placement, isDryRun: !request.hasFromIndex, timeout: timeout)
    }

    /// Calls the fenced node that the request names. Such nodes do not describe the federation, so the configured
    /// endpoints are asked in turn, and the others refuse.
    package func recoverAtFencedNode(
        _ request: Claviger_V1_RecoverRequest, timeout: TimeAmount
    ) async throws(ClientError) -> Claviger_V1_RecoverResponse {
        try await send(
            RecoveryMethod.recover.path, request, route: .anywhere, mayHedge: false, timeout: timeout, asksOnce: true,
            extraTime: .nanoseconds(timeout.nanoseconds / 2))
    }

    /// The federation as a fenced node last knew it, for when no other node describes it. Calls find the nodes by it
    /// afterwards. Nil if the node that answers is not fenced, or is too old to tell.
    package func describeAtFencedNode(timeout: TimeAmount) async throws(ClientError)
        -> Claviger_V1_DescribeFederationResponse?
    {
        var request = statusRequest
        request.withLastFederation = true
        let status: Claviger_V1_NodeStatusResponse = try await send(
            FederationMethod.nodeStatus, request, route: .anywhere, mayHedge: true, timeout: timeout)
        guard status.hasLastFederation else { return nil }
        await adopt(status.lastFederation)
        return status.lastFederation
    }
}
