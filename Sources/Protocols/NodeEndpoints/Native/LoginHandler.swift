import ClientAPI
import FoundationEssentials
package import KeyModel
package import LoginOperations
package import NIOCore
import ServiceCore
package import UnaryGRPC
import WebTokens

/// Serves the administration of login methods.
package struct LoginHandler: NativeHandler {
    package let methods = LoginServiceMethod.allCases.map(\.path)
    private let service: LoginService

    package init(service: LoginService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch LoginServiceMethod.allCases[call.methodIndex] {
        case .put: return try encode(await put(decode(call), in: context))
        case .get: return try encode(await get(decode(call), in: context))
        case .list: return try encode(await list(decode(call), in: context))
        case .remove: return try encode(await remove(decode(call), in: context))
        case .setKeys: return try encode(await setKeys(decode(call), in: context))
        }
    }

    private func put(_ request: Claviger_V1_PutLoginMethodRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_PutLoginMethodResponse
    {
        let stored = try await service.put(
            request.name, document: request.document, in: request.scope, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        var reply = Claviger_V1_PutLoginMethodResponse()
        reply.method = try message(stored.method)
        reply.endedRoles = stored.endedRoles
        reply.warnings = stored.warnings
        return reply
    }

    private func get(_ request: Claviger_V1_GetLoginMethodRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_GetLoginMethodResponse
    {
        let method = try await service.get(request.name, in: request.scope, in: context)
        var reply = Claviger_V1_GetLoginMethodResponse()
        reply.method = try message(method)
        reply.document = method.document
        return reply
    }

    private func list(_ request: Claviger_V1_ListLoginMethodsRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_ListLoginMethodsResponse
    {
        let page = try await service.list(in: request.scope, after: request.pageToken, in: context)
        var reply = Claviger_V1_ListLoginMethodsResponse()
        reply.methods = try page.methods.map(message)
        reply.nextPageToken = page.next ?? ""
        return reply
    }

    private func remove(_ request: Claviger_V1_RemoveLoginMethodRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_RemoveLoginMethodResponse
    {
        try await service.remove(
            request.name, role: request.role, in: request.scope, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        return Claviger_V1_RemoveLoginMethodResponse()
    }

    private func setKeys(_ request: Claviger_V1_SetLoginKeysRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_SetLoginKeysResponse
    {
        let outcome = try await service.setKeys(
            of: request.name, generation: request.expectedGeneration, to: Array(request.jwks), in: request.scope,
            idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_SetLoginKeysResponse()
        reply.keyCount = UInt32(outcome.count)
        reply.changed = outcome.changed
        return reply
    }

    private func message(_ method: StoredLoginMethod) throws(KMSError) -> Claviger_V1_LoginMethod {
        let definition = method.definition
        var row = Claviger_V1_LoginMethod()
        row.name = method.name
        row.type = definition.kind.rawValue
        row.description_p = definition.description
        row.issuer = definition.issuer
        if case .discovery(let url)? = definition.keySource { row.discoveryURL = url }
        if case .keySet(let url)? = definition.keySource { row.jwksURL = url }
        for role in definition.roles {
            var entry = Claviger_V1_LoginMethod.Role()
            entry.name = role.name
            entry.principal = try service.principal(ofRole: role.name, of: method.tenant)
            entry.removed = method.removedRoles.contains(role.name)
            row.roles.append(entry)
        }
        row.keys = definition.keys.map { Self.message($0, isFetched: false) }
        row.keys += method.fetchedKeys.map { Self.message($0, isFetched: true) }
        row.generation = method.generation
        row.updated = Int64(method.generation / 1000)
        row.keysUpdated = Int64(method.keysGeneration / 1000)
        return row
    }

    private static func message(_ key: IssuerKey, isFetched: Bool) -> Claviger_V1_LoginMethod.Key {
        var entry = Claviger_V1_LoginMethod.Key()
        entry.id = key.id ?? ""
        entry.algorithm = key.algorithm.rawValue
        entry.fetched = isFetched
        return entry
    }
}
