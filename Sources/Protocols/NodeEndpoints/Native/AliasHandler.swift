import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves aliases.
package struct AliasHandler: NativeHandler {
    private static let defaultPageSize = 100

    package let methods = AliasMethod.allCases.map(\.path)
    private let service: AliasService

    package init(service: AliasService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch AliasMethod.allCases[call.methodIndex] {
        case .setAlias: return try encode(await set(decode(call), in: context))
        case .listAliases: return try encode(await list(decode(call), in: context))
        case .removeAlias: return try encode(await remove(decode(call), in: context))
        }
    }

    private func set(
        _ request: Claviger_V1_SetAliasRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_SetAliasResponse {
        let written = try await service.setAlias(
            request.name, to: request.key, expected: request.hasExpectedGeneration ? request.expectedGeneration : nil,
            idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_SetAliasResponse()
        reply.alias = written.value.message
        reply.earlierKey = written.value.earlierKey?.description ?? ""
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(
        _ request: Claviger_V1_ListAliasesRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListAliasesResponse {
        let page = try await service.listAliases(
            prefix: request.prefix, key: request.key, after: request.pageToken.isEmpty ? nil : request.pageToken,
            limit: request.pageSize == 0 ? Self.defaultPageSize : Int(request.pageSize), in: context)
        var reply = Claviger_V1_ListAliasesResponse()
        reply.aliases = page.aliases.map(\.message)
        reply.nextPageToken = page.next ?? ""
        reply.partial = page.isPartial
        return reply
    }

    private func remove(
        _ request: Claviger_V1_RemoveAliasRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_RemoveAliasResponse {
        let token = try await service.removeAlias(
            request.name, expected: request.hasExpectedGeneration ? request.expectedGeneration : nil,
            idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_RemoveAliasResponse()
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension AliasDescription {
    fileprivate var message: Claviger_V1_Alias {
        var row = Claviger_V1_Alias()
        row.name = name.description
        row.key = key?.description ?? ""
        row.keyID = Data(keyID.bytes)
        row.generation = generation
        row.created = createdAt
        row.updated = updatedAt
        return row
    }
}
