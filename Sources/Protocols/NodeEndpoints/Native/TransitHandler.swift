import ClientAPI
import FoundationEssentials
package import KeyModel
import KeyOperations
import MountOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import TransitOperations
package import UnaryGRPC

/// Serves the calls with which a migration moves transit keys in.
package struct TransitHandler: NativeHandler {
    package let methods = TransitMethod.allCases.map(\.path)
    private let service: TransitService

    package init(service: TransitService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch TransitMethod.allCases[call.methodIndex] {
        case .describeTransitKey: return try encode(await describe(decode(call), in: context))
        case .importTransitKey: return try encode(await importKey(decode(call), in: context))
        case .listTransitKeys: return try encode(await list(decode(call), in: context))
        }
    }

    private func list(
        _ request: Claviger_V1_ListTransitKeysRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListTransitKeysResponse {
        let scope = try AccessTarget(parsing: request.tenant)
        guard let placement = scope.placement, let tenant = scope.tenant, scope.key == nil else {
            throw KMSError(.invalidRequest, "a tenant must have the form placement/tenant")
        }
        let mount = Mount(path: try MountPath(parsing: request.mount).text, engine: .transit)
        let names = try await service.list(in: mount, of: tenant, placement: placement, context: context)
        var reply = Claviger_V1_ListTransitKeysResponse()
        reply.names = Array(names.filter { request.after.utf8.lexicographicallyPrecedes($0.utf8) }.prefix(1000))
        return reply
    }

    private func describe(
        _ request: Claviger_V1_DescribeTransitKeyRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_DescribeTransitKeyResponse {
        let found = try await service.describeMigrated(TransitKeyName(request.name), in: context)
        var reply = Claviger_V1_DescribeTransitKeyResponse()
        if let key = found.key { reply.key = key.message(fingerprints: found.fingerprints) }
        reply.deletedVersions = found.deletedVersions.map(\.transitMessage)
        return reply
    }

    private func importKey(
        _ request: Claviger_V1_ImportTransitKeyRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ImportTransitKeyResponse {
        var given = try TransitImport(
            Algorithm(request.algorithm, as: "algorithm") ?? .aes256,
            purpose: KeyPurpose(request.purpose, as: "purpose"), isDerived: request.derived)
        given.expectedGeneration = request.expectedGeneration
        given.awaitedVersion = request.awaitedVersion
        given.wrappingKey = request.wrappingKey
        given.versions = request.versions.map {
            TransitImport.Version(
                $0.number, createdAt: $0.created, wrappedMaterial: Array($0.wrappedMaterial),
                wrappedMACKey: Array($0.wrappedHmacKey))
        }
        if request.hasSettings { given.change = try TransitCommand.Change(request.settings) }
        if request.hasOrigin { given.change.origin = Array(request.origin) }
        let written = try await service.importKey(
            TransitKeyName(request.name), given, idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_ImportTransitKeyResponse()
        reply.key = written.value.message(fingerprints: [:])
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }
}

extension TransitKeyName {
    fileprivate init(_ message: Claviger_V1_TransitKeyName) throws(KMSError) {
        let scope = try AccessTarget(parsing: message.tenant)
        guard let placement = scope.placement, let tenant = scope.tenant, scope.key == nil else {
            throw KMSError(.invalidRequest, "a tenant must have the form placement/tenant")
        }
        try self.init(message.name, in: MountPath(parsing: message.mount).text, of: tenant, placement: placement)
    }
}

extension TransitCommand.Change {
    fileprivate init(_ settings: Claviger_V1_TransitKeySettings) throws(KMSError) {
        guard (0..<Milliseconds.latest / 1000).contains(settings.autoRotateSeconds) else {
            throw KMSError(Refusal(.rotationAgeOutOfRange))
        }
        self.init()
        floor = KeyVersionNumber(max(settings.minDecryptionVersion, 1))
        minimumEncryptionVersion = settings.minEncryptionVersion
        allowsDeletion = settings.deletionAllowed
        rotationAge = UInt64(settings.autoRotateSeconds) * 1000
    }
}

extension TransitKey {
    fileprivate func message(fingerprints: [KeyVersionNumber: [UInt8]]) -> Claviger_V1_TransitKey {
        var message = Claviger_V1_TransitKey()
        message.key = key.name.description
        message.algorithm = key.algorithm.rawValue
        message.purpose = key.purpose.rawValue
        message.derived = key.transit.isDerived
        message.generation = key.generation
        message.latestVersion = key.primary.rawValue
        message.settings.minDecryptionVersion = key.floor.rawValue
        message.settings.minEncryptionVersion = key.transit.minimumEncryptionVersion
        message.settings.deletionAllowed = key.transit.allowsDeletion
        message.settings.autoRotateSeconds = Int64(clamping: rotation.age / 1000)
        message.origin = Data(key.transit.origin)
        message.versions = key.versions.map { version in
            var row = version.transitMessage
            row.fingerprint = Data(fingerprints[version.number] ?? [])
            return row
        }
        return message
    }
}

extension KeyVersion {
    fileprivate var transitMessage: Claviger_V1_TransitKeyVersion {
        var message = Claviger_V1_TransitKeyVersion()
        message.number = number.rawValue
        message.created = createdInVaultAt ?? createdAt
        message.destroyed = state.isEnding
        message.fromVault = isNumberedAsInVault
        return message
    }
}
