import ClientAPI
import Files
import FoundationEssentials
import KeyModel
import KeyOperations
import NIOCore
import ServiceCore
import SwiftProtobuf
import Telemetry
import UnaryGRPC

/// Decodes a call's message. Throws `invalidRequest`.
func decode<Request: Message>(_ call: UnaryCall) throws(KMSError) -> Request {
    do {
        return try Request(serializedBytes: Array(call.message.readableBytesView))
    } catch {
        throw KMSError(.invalidRequest, "the request cannot be decoded")
    }
}

func encode(_ message: some Message) throws(KMSError) -> ByteBuffer {
    do {
        return ByteBuffer(bytes: try message.serializedBytes() as [UInt8])
    } catch {
        throw KMSError(.internalError, "the reply cannot be encoded", cause: error)
    }
}

extension [Claviger_V1_ContextEntry] {
    var pairs: [(key: String, value: String)] { map { ($0.name, $0.value) } }
}

extension Claviger_V1_CreateKeyRequest {
    func specification() throws(KMSError) -> KeySpecification {
        try KeySpecification(
            Algorithm(algorithm, as: "algorithm") ?? .aes256, purpose: KeyPurpose(purpose, as: "purpose"),
            isExportable: exportable, isReleasable: releasable)
    }
}

extension KeyModel.Key {
    /// The key as callers see it: no material, wrapped or not.
    var message: Claviger_V1_Key {
        var message = Claviger_V1_Key()
        message.name = name.description
        message.id = .init(id.bytes)
        message.enabled = isEnabled
        message.state = shownState
        message.generation = generation
        message.primaryVersion = primary.rawValue
        message.versions = versions.map { version in
            var row = Claviger_V1_KeyVersion()
            row.number = version.number.rawValue
            row.state = state(of: version)
            row.created = version.createdAt
            row.activated = version.activatedAt ?? 0
            row.destroyAfter = version.scheduledDestruction ?? 0
            row.destroyed = version.destruction?.destroyedAt ?? 0
            row.deactivated = version.deactivatedAt ?? 0
            row.compromised = version.compromisedAt ?? 0
            row.expires = version.expiry?.date ?? 0
            row.madeAs = version.madeAs?.rawValue ?? 0
            return row
        }
        for tag in tags { message.tags[tag.key] = tag.value }
        message.algorithm = algorithm.rawValue
        message.created = createdAt
        message.purpose = purpose.rawValue
        message.exportable = isExportable
        message.imported = isImported
        message.floor = floor.rawValue
        message.releasable = isReleasable
        if object != nil { message.kmipID = id.uuid }
        if let origin {
            message.origin.partner = origin.partner
            message.origin.source = origin.source.description
            message.origin.actions = origin.terms.actions.map(\.rawValue)
            message.origin.leaseEnd = origin.lease?.date ?? 0
        }
        message.awaitsPartners = !awaitedPartners.isEmpty
        if let rotation { message.rotation = rotation.boundsMessage }
        return message
    }

    var shownState: Claviger_V1_KeyState { status(at: Self.now).message }

    func state(of version: KeyVersion) -> Claviger_V1_KeyState { status(of: version, at: Self.now).message }

    private static var now: Int64 { Telemetry.Timestamp.now().nanoseconds / 1_000_000 }
}

extension KeyStatus {
    fileprivate var message: Claviger_V1_KeyState { Claviger_V1_KeyState(rawValue: rawValue) ?? .unspecified }
}

extension Written<KeyModel.Key> {
    var message: Claviger_V1_KeyResponse {
        var message = Claviger_V1_KeyResponse()
        message.key = value.message
        message.consistencyToken = .init(token.encoded)
        return message
    }
}

extension Claviger_V1_Host {
    /// With the time of this moment.
    init(_ state: HostState) {
        self.init()
        clock = Telemetry.Timestamp.now().nanoseconds / 1_000_000
        if let disk = state.store {
            store.freeBytes = disk.free
            store.totalBytes = disk.total
        }
        if let disk = state.audit {
            audit.freeBytes = disk.free
            audit.totalBytes = disk.total
        }
        isAuditBesideStore = state.isAuditBesideStore
        if let limit = state.descriptorLimit { descriptorLimit = limit }
        if let count = state.openDescriptors { openDescriptors = count }
        if let limit = state.lockLimit { lockLimitBytes = limit }
    }
}

extension RotationPolicy {
    /// The bounds as the description of a key has them.
    var boundsMessage: Claviger_V1_Key.Rotation {
        var message = Claviger_V1_Key.Rotation()
        message.ageMilliseconds = Int64(clamping: age)
        message.uses = uses
        message.bytes = bytes
        return message
    }
}
