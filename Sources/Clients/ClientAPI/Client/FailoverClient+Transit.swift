import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The methods of the transit service.
package enum TransitMethod: String, CaseIterable, Sendable {
    case describeTransitKey = "DescribeTransitKey"
    case importTransitKey = "ImportTransitKey"
    case listTransitKeys = "ListTransitKeys"

    package var path: String { "/claviger.v1.TransitService/\(rawValue)" }
}

extension FailoverClient {
    /// The key that Vault's clients know by this name, if there is one, and what was deleted under that name.
    package func describeTransitKey(
        _ name: Claviger_V1_TransitKeyName
    ) async throws(ClientError) -> Claviger_V1_DescribeTransitKeyResponse {
        var request = Claviger_V1_DescribeTransitKeyRequest()
        request.name = name
        return try await send(
            TransitMethod.describeTransitKey.path, request, route: try route(toScope: name.tenant), mayHedge: false,
            timeout: nil, changesNothing: true)
    }

    /// All pages of the keys in a mount of `placement/tenant`, as Vault's clients spell them.
    package func listTransitKeys(in tenant: String, mount: String) async throws(ClientError) -> [String] {
        var request = Claviger_V1_ListTransitKeysRequest()
        request.tenant = tenant
        request.mount = mount
        let route = try route(toScope: tenant)
        var names: [String] = []
        while true {
            let page: Claviger_V1_ListTransitKeysResponse = try await send(
                TransitMethod.listTransitKeys.path, request, route: route, mayHedge: true, timeout: nil)
            guard let last = page.names.last else { return names }
            guard request.after.utf8.lexicographicallyPrecedes(last.utf8) else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            names += page.names
            request.after = last
        }
    }

    /// Creates a key from Vault's versions, adds versions to it, or changes its settings.
    package func importTransitKey(
        _ request: Claviger_V1_ImportTransitKeyRequest
    ) async throws(ClientError) -> Claviger_V1_TransitKey {
        var request = request
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        // The node tests the primes of each RSA key, and the concurrent calls of a migration may share one worker.
        // It also unwraps each version and waits for the activation. An attempt that ends sooner loses its answer.
        let secondsPerVersion: Int64 = request.algorithm.hasPrefix("rsa") ? 15 : 1
        let checkingTime = TimeAmount.seconds(2 + secondsPerVersion * Int64(request.versions.count))
        let response: Claviger_V1_ImportTransitKeyResponse = try await send(
            TransitMethod.importTransitKey.path, request, toKey: "\(request.name.tenant)/\(request.name.name)",
            isWrite: true, timeout: defaultTimeout + checkingTime, extraTime: checkingTime)
        return response.key
    }
}
