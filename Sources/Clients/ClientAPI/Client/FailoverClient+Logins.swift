import FoundationEssentials
import NIOCore

/// The methods of the login service.
package enum LoginServiceMethod: String, CaseIterable, Sendable {
    case put = "PutLoginMethod"
    case get = "GetLoginMethod"
    case list = "ListLoginMethods"
    case remove = "RemoveLoginMethod"
    case setKeys = "SetLoginKeys"

    package var path: String { "/claviger.v1.LoginService/\(rawValue)" }
}

/// In all of these calls, `scope` is `placement/tenant`.
extension FailoverClient {
    /// Stores a login method, or replaces all of it.
    package func putLoginMethod(_ name: String, document: String, in scope: String) async throws(ClientError)
        -> Claviger_V1_PutLoginMethodResponse
    {
        var request = Claviger_V1_PutLoginMethodRequest()
        request.scope = scope
        request.name = name
        request.document = document
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(LoginServiceMethod.put.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }

    /// One login method with its document.
    package func loginMethod(_ name: String, in scope: String) async throws(ClientError)
        -> Claviger_V1_GetLoginMethodResponse
    {
        var request = Claviger_V1_GetLoginMethodRequest()
        request.scope = scope
        request.name = name
        return try await send(
            LoginServiceMethod.get.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
    }

    /// All pages of a tenant's login methods.
    package func listLoginMethods(in scope: String) async throws(ClientError) -> [Claviger_V1_LoginMethod] {
        var request = Claviger_V1_ListLoginMethodsRequest()
        request.scope = scope
        var methods: [Claviger_V1_LoginMethod] = []
        var tokens: Set<String> = []
        repeat {
            let page: Claviger_V1_ListLoginMethodsResponse = try await send(
                LoginServiceMethod.list.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            methods += page.methods
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return methods
    }

    /// Removes a login method, or unless `role` is empty only that role.
    package func removeLoginMethod(_ name: String, role: String = "", in scope: String) async throws(ClientError) {
        var request = Claviger_V1_RemoveLoginMethodRequest()
        request.scope = scope
        request.name = name
        request.role = role
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_RemoveLoginMethodResponse = try await send(
            LoginServiceMethod.remove.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }

    /// Stores the key set that was fetched for a method. Throws `generationConflict` if the method has changed since.
    package func setLoginKeys(of method: Claviger_V1_LoginMethod, to keySet: [UInt8], in scope: String)
        async throws(ClientError) -> Claviger_V1_SetLoginKeysResponse
    {
        var request = Claviger_V1_SetLoginKeysRequest()
        request.scope = scope
        request.name = method.name
        request.expectedGeneration = method.generation
        request.jwks = Data(keySet)
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(LoginServiceMethod.setKeys.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }
}
