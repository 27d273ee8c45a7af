import FoundationEssentials
import NIOCore

/// The methods of the credential service.
package enum CredentialMethod: String, CaseIterable, Sendable {
    case create = "CreateCredential"
    case list = "ListCredentials"
    case revoke = "RevokeCredentials"

    package var path: String { "/claviger.v1.CredentialService/\(rawValue)" }
}

extension FailoverClient {
    /// Makes an access key or a token for a user of `placement/tenant`. `expires` is in milliseconds since 1970.
    package func createCredential(
        for user: String, in scope: String, expires: Int64? = nil, isToken: Bool = false
    ) async throws(ClientError) -> Claviger_V1_CreateCredentialResponse {
        var request = Claviger_V1_CreateCredentialRequest()
        request.scope = scope
        request.user = user
        request.isToken = isToken
        if let expires { request.expires = expires }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(CredentialMethod.create.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }

    /// All pages of the credentials of a placement or a tenant. Unless `user` is empty, only that user's.
    package func listCredentials(in scope: String, of user: String = "") async throws(ClientError)
        -> [Claviger_V1_Credential]
    {
        var request = Claviger_V1_ListCredentialsRequest()
        request.scope = scope
        request.user = user
        var credentials: [Claviger_V1_Credential] = []
        var tokens: Set<String> = []
        repeat {
            let page: Claviger_V1_ListCredentialsResponse = try await send(
                CredentialMethod.list.path, request, route: route(toScope: scope), mayHedge: true, timeout: nil)
            guard tokens.insert(page.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            credentials += page.credentials
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return credentials
    }

    /// Revokes one access key of a user, or all if `accessKey` is empty.
    package func revokeCredentials(of user: String, in scope: String, accessKey: String = "") async throws(ClientError)
    {
        var request = Claviger_V1_RevokeCredentialsRequest()
        request.scope = scope
        request.user = user
        request.accessKeyID = accessKey
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_RevokeCredentialsResponse = try await send(
            CredentialMethod.revoke.path, request, toKey: scope + "/", isWrite: true, timeout: nil)
    }
}
