package import NIOCore
package import SwiftProtobuf

/// The methods that restore a backup.
package enum RestoreMethod: String, PlacementMethod {
    case getReleaseKey, beginRestore, writeChunk, finishRestore

    package var path: String { "/claviger.v1.BackupService/" + name }
}

extension FailoverClient {
    /// Calls one node, or any holder of a placement.
    package func call<Response: Message>(
        _ method: RestoreMethod, _ request: some Message, node: String?, placement: String, timeout: TimeAmount
    ) async throws(ClientError) -> Response {
        try await callHolder(
            method, request, node: node, placement: placement, mayHedge: method == .getReleaseKey, timeout: timeout)
    }
}
