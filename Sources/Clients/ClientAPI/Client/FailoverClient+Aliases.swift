import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The methods of the alias service.
package enum AliasMethod: String, CaseIterable, Sendable {
    case setAlias = "SetAlias"
    case listAliases = "ListAliases"
    case removeAlias = "RemoveAlias"

    package var path: String { "/claviger.v1.AliasService/\(rawValue)" }
}

extension FailoverClient {
    /// Creates an alias or points it to another key. A `generation` of zero means that it must not exist.
    package func setAlias(
        _ name: String, key: String, generation: UInt64? = nil
    ) async throws(ClientError) -> Claviger_V1_SetAliasResponse {
        // The call goes to the holders of the alias's placement, and a key's name must not leave its own.
        guard CiphertextRoute.placement(ofKey: key) == CiphertextRoute.placement(ofKey: name) else {
            throw ClientError(.invalidRequest, "an alias must be in the placement and the tenant of its key")
        }
        var request = Claviger_V1_SetAliasRequest()
        request.name = name
        request.key = key
        if let generation { request.expectedGeneration = generation }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            AliasMethod.setAlias.path, request, toKey: name, isWrite: true, timeout: nil)
    }

    /// All pages of the aliases whose names begin with `prefix`. Unless `key` is empty, only those of that key.
    package func listAliases(prefix: String, key: String = "") async throws(ClientError) -> [Claviger_V1_Alias] {
        var request = Claviger_V1_ListAliasesRequest()
        request.prefix = prefix
        request.key = key
        request.pageSize = 1000
        let route = try route(toScope: prefix)
        var aliases: [Claviger_V1_Alias] = []
        var tokens: Set<String> = []
        repeat {
            let page: Claviger_V1_ListAliasesResponse = try await send(
                AliasMethod.listAliases.path, request, route: route, mayHedge: true, timeout: nil)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            aliases += page.aliases
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return aliases
    }

    /// Removes an alias.
    package func removeAlias(_ name: String, generation: UInt64? = nil) async throws(ClientError) {
        var request = Claviger_V1_RemoveAliasRequest()
        request.name = name
        if let generation { request.expectedGeneration = generation }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_RemoveAliasResponse = try await send(
            AliasMethod.removeAlias.path, request, toKey: name, isWrite: true, timeout: nil)
    }
}
