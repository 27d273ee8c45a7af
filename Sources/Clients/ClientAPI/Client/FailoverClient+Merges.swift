package import NIOCore
package import SwiftProtobuf

/// The methods that merge or discard a source.
package enum MergeMethod: String, PlacementMethod {
    case startMerge, mergeChunk, discardSource

    package var path: String { "/claviger.v1.MergeService/" + name }
    package var changesNothing: Bool { false }
}

extension FailoverClient {
    /// Calls one node, or any holder of a placement.
    package func call<Response: Message>(
        _ method: MergeMethod, _ request: some Message, node: String?, placement: String, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await callHolder(method, request, node: node, placement: placement, mayHedge: false, timeout: timeout)
    }
}
