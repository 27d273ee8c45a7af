import FoundationEssentials
import NIOCore

/// The methods of the service for the bindings of KMIP callers.
package enum KMIPMethod: String, CaseIterable, Sendable {
    case bind = "BindKmipCaller"
    case list = "ListKmipBindings"
    case unbind = "UnbindKmipCaller"

    package var path: String { "/claviger.v1.KmipService/\(rawValue)" }
}

extension FailoverClient {
    /// Makes a binding. The request gets a new idempotency key.
    package func bindKMIPCaller(_ request: Claviger_V1_BindKmipCallerRequest) async throws(ClientError)
        -> Claviger_V1_KmipBinding
    {
        var request = request
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_BindKmipCallerResponse = try await send(
            KMIPMethod.bind.path, request, toKey: request.placement + "/", isWrite: true, timeout: nil)
        return reply.binding
    }

    /// All pages of a placement's bindings.
    package func listKMIPBindings(in placement: String) async throws(ClientError) -> [Claviger_V1_KmipBinding] {
        var request = Claviger_V1_ListKmipBindingsRequest()
        request.placement = placement
        var bindings: [Claviger_V1_KmipBinding] = []
        var tokens: Set<String> = []
        repeat {
            let page: Claviger_V1_ListKmipBindingsResponse = try await send(
                KMIPMethod.list.path, request, route: route(toScope: placement), mayHedge: true, timeout: nil)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            bindings += page.bindings
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return bindings
    }

    /// Removes a binding.
    package func unbindKMIPCaller(_ name: String, in placement: String) async throws(ClientError) {
        var request = Claviger_V1_UnbindKmipCallerRequest()
        request.placement = placement
        request.name = name
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_UnbindKmipCallerResponse = try await send(
            KMIPMethod.unbind.path, request, toKey: placement + "/", isWrite: true, timeout: nil)
    }
}
