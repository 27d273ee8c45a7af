package import AccessOperations
import ClientAPI
import FoundationEssentials
package import KeyModel
import LoginOperations
package import NIOCore
package import ServiceCore
import Serving
package import UnaryGRPC

/// Serves the administration of credentials.
package struct CredentialHandler: NativeHandler {
    package let methods = CredentialMethod.allCases.map(\.path)
    private let service: CredentialService
    private let tokens: TokenService
    private let core: NodeCore
    private let httpEndpoints: [String: String]

    /// `httpEndpoints` has `host:port` by the names of nodes. The directory does not store them.
    package init(service: CredentialService, core: NodeCore, httpEndpoints: [String: String]) {
        self.service = service
        self.tokens = TokenService(core: core, trustDomain: service.trustDomain)
        self.core = core
        self.httpEndpoints = httpEndpoints
    }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch CredentialMethod.allCases[call.methodIndex] {
        case .create: return try encode(await create(decode(call), in: context))
        case .list: return try encode(await list(decode(call), in: context))
        case .revoke: return try encode(await revoke(decode(call), in: context))
        }
    }

    private func create(_ request: Claviger_V1_CreateCredentialRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_CreateCredentialResponse
    {
        let made = try await service.create(
            request.isToken ? .token : .accessKey, for: request.user, in: request.scope,
            expiresAt: request.hasExpires ? request.expires : nil, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        let placement = try Self.placement(of: request.scope)
        var reply = Claviger_V1_CreateCredentialResponse()
        reply.credential = try message(made.credential, in: placement)
        reply.warnings = PolicyService(core: core).warnings(aboutNew: [reply.credential.principal], in: placement)
        if request.isToken {
            let token = try await tokens.activate(made.credential, secret: made.secret, of: request.scope, in: context)
            reply.token = token.text
        } else {
            reply.secretAccessKey = made.secret
        }
        reply.endpoints = NodeHealth(core: core).nodesServingPlaintext(of: placement).compactMap { httpEndpoints[$0] }
            .map { "https://\($0)" }
        return reply
    }

    private func list(_ request: Claviger_V1_ListCredentialsRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListCredentialsResponse
    {
        let page = try await service.list(in: request.scope, of: request.user, after: request.pageToken, in: context)
        let placement = try Self.placement(of: request.scope)
        var reply = Claviger_V1_ListCredentialsResponse()
        for credential in page.credentials { reply.credentials.append(try message(credential, in: placement)) }
        reply.nextPageToken = page.next ?? ""
        return reply
    }

    private func revoke(_ request: Claviger_V1_RevokeCredentialsRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_RevokeCredentialsResponse
    {
        let token = try await service.revoke(
            of: request.user, in: request.scope, id: request.accessKeyID, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        var reply = Claviger_V1_RevokeCredentialsResponse()
        reply.consistencyToken = Data(token.encoded)
        return reply
    }

    private static func placement(of scope: String) throws(KMSError) -> PlacementName {
        try PlacementName(String(scope.prefix { $0 != "/" }))
    }

    private func message(_ credential: Credential, in placement: PlacementName) throws(KMSError)
        -> Claviger_V1_Credential
    {
        let user = credential.user
        let account = try AWSAccount(user.tenant, in: placement, clusterID: core.clusterID)
        var row = Claviger_V1_Credential()
        row.accessKeyID = credential.id.description
        row.isToken = credential.id.kind == .token
        row.tenant = user.tenant.rawValue
        row.user = user.name
        row.principal = user.uri(in: service.trustDomain)
        row.arn = account.arn(ofPrincipal: "user/\(user.name)")
        row.account = account.number
        row.issuer = credential.issuer
        row.created = credential.createdAt
        row.expires = credential.expiresAt ?? 0
        return row
    }
}
