import FoundationEssentials
package import KeyModel
import SwiftProtobuf

/// Key commands as log payloads.
package enum KeyCommandCodec {
    package static func encode(_ command: KeyCommand) -> [UInt8] { command.bytes }

    /// Throws for anything that this program would not have written, down to a single unknown field: a command of a
    /// newer program must stop the group, never be applied in part.
    package static func decode(_ payload: [UInt8]) throws(CodecError) -> KeyCommand {
        try KeyCommand(bytes: payload)
    }
}

extension CommandHeader {
    init(_ proto: ProtoHeaderRow) {
        self.init(
            proposedAt: proto.proposedAt, principal: proto.principal,
            idempotency: proto.hasIdempotencyKey
                ? Idempotency(key: [UInt8](proto.idempotencyKey), requestDigest: [UInt8](proto.requestDigest)) : nil,
            expectedGeneration: proto.expectedGeneration)
        auditRecord = [UInt8](proto.auditRecord)
        expectedKey = KeyID(proto.expectedKey)
        overriddenClusters = proto.overriddenClusters
        evenIfCached = proto.evenIfCached
    }

    var proto: ProtoHeaderRow {
        var row = ProtoHeaderRow()
        row.proposedAt = proposedAt
        row.principal = principal
        if let idempotency {
            row.idempotencyKey = .init(idempotency.key)
            row.requestDigest = .init(idempotency.requestDigest)
        }
        row.expectedGeneration = expectedGeneration
        if !auditRecord.isEmpty { row.auditRecord = .init(auditRecord) }
        if let expectedKey { row.expectedKey = Data(expectedKey.bytes) }
        row.overriddenClusters = overriddenClusters
        row.evenIfCached = evenIfCached
        return row
    }
}

extension KeyCommand: StoredRow {
    package init(_ proto: ProtoKeyCommandRow) throws(CodecError) {
        guard let body = proto.body else { throw CodecError("a key command is of a kind that is not known here") }
        self.init(try Body(body), header: CommandHeader(proto.header))
    }

    package var proto: ProtoKeyCommandRow {
        var row = ProtoKeyCommandRow()
        row.header = header.proto
        row.body = body.proto
        return row
    }
}

extension KeyCommand.Body {
    init(_ proto: ProtoKeyCommandRow.OneOf_Body) throws(CodecError) {
        switch proto {
        case .initialize(let row):
            self = .initialize(
                placement: try Placement(row.placement.placement),
                regions: try row.placement.regions.map(Region.init(_:)), holders: try row.holders.map(Holder.init(_:)))
        case .admitHolder(let row): self = .admitHolder(try Holder(row))
        case .removeHolder(let replica): self = .removeHolder(replica: replica)
        case .updatePlacement(let row):
            self = .updatePlacement(try Placement(row.placement), regions: try row.regions.map(Region.init(_:)))
        case .beginEpoch(let row):
            self = .beginEpoch(EpochNumber(row.number), keyCheckValue: [UInt8](row.keyCheckValue))
        case .recordReceipt(let row):
            self = .recordReceipt(EpochNumber(row.epoch), replica: row.replica, digest: [UInt8](row.digest))
        case .activateEpoch(let number): self = .activateEpoch(EpochNumber(number))
        case .retireEpoch(let number): self = .retireEpoch(EpochNumber(number))
        case .putTenantKey(let row): self = .putTenantKey(try KeyCommand.PutTenantKey(row))
        case .createKey(let row): self = .createKey(try KeyCommand.CreateKey(row))
        case .rotateKey(let row):
            self = .rotateKey(
                try KeyName(row.name), expected: row.expected, wrapped: try WrappedKeyMaterial(row.wrapped),
                cause: try RotationCause(automatic: row.automatic, besideSchedule: row.besideSchedule))
        case .importVersion(let row): self = .importVersion(try KeyCommand.ImportVersion(row))
        case .activateVersion(let row): self = .activateVersion(try KeyName(row.name), KeyVersionNumber(row.number))
        case .disableKey(let name): self = .disableKey(try KeyName(name))
        case .enableKey(let name): self = .enableKey(try KeyName(name))
        case .setTags(let row): self = .setTags(try KeyName(row.name), row.tags.map(KeyTag.init(_:)))
        case .changeTags(let row):
            self = .changeTags(
                try KeyName(row.name), TagChange(setting: row.setting.map(KeyTag.init(_:)), removing: row.removing))
        case .putPolicy(let row): self = .putPolicy(try Policy(row))
        case .deletePolicy(let name): self = .deletePolicy(name: name)
        case .raiseFeatureLevel(let level): self = .raiseFeatureLevel(level)
        case .assignReplicas(let row):
            self = .assignReplicas(ReplicaAssignment(row.assignment), regions: try row.regions.map(Region.init(_:)))
        case .close: self = .close
        case .beginMode(let row): self = .beginMode(try ModeChange(row))
        case .transit(let row): self = .transit(try TransitCommand(row))
        case .backup(let row): self = .backup(try BackupCommand(row))
        case .access(let row): self = .access(try AccessCommand(row))
        case .lifecycle(let row): self = .lifecycle(try LifecycleCommand(row))
        case .maintenance(let row): self = .maintenance(try MaintenanceCommand(row))
        case .resources(let row): self = .resources(try row.changes.map(ResourceChange.init(_:)))
        case .secret(let row): self = .secret(try SecretCommand(row))
        case .object(let row): self = .object(try ObjectCommand(row))
        case .publication(let row): self = .publication(try PublicationCommand(row))
        }
    }

    var proto: ProtoKeyCommandRow.OneOf_Body {
        switch self {
        case .initialize(let placement, let regions, let holders):
            return .initialize(
                .with {
                    $0.placement = .init(placement, regions)
                    $0.holders = holders.map(\.proto)
                })
        case .admitHolder(let holder): return .admitHolder(holder.proto)
        case .removeHolder(let replica): return .removeHolder(replica)
        case .updatePlacement(let placement, let regions):
            return .updatePlacement(.init(placement, regions))
        case .beginEpoch(let number, let checkValue):
            return .beginEpoch(
                .with {
                    $0.number = number.rawValue
                    $0.keyCheckValue = Data(checkValue)
                })
        case .recordReceipt(let number, let replica, let digest):
            return .recordReceipt(
                .with {
                    $0.epoch = number.rawValue
                    $0.replica = replica
                    $0.digest = Data(digest)
                })
        case .activateEpoch(let number): return .activateEpoch(number.rawValue)
        case .retireEpoch(let number): return .retireEpoch(number.rawValue)
        case .putTenantKey(let command): return .putTenantKey(command.proto)
        case .createKey(let command): return .createKey(command.proto)
        case .rotateKey(let name, let expected, let wrapped, let cause):
            return .rotateKey(
                .with {
                    $0.name = name.proto
                    $0.expected = expected
                    $0.wrapped = wrapped.proto
                    $0.automatic = cause == .policy
                    $0.besideSchedule = cause == .requestBesideSchedule
                })
        case .importVersion(let command): return .importVersion(command.proto)
        case .activateVersion(let name, let number):
            return .activateVersion(
                .with {
                    $0.name = name.proto
                    $0.number = number.rawValue
                })
        case .disableKey(let name): return .disableKey(name.proto)
        case .enableKey(let name): return .enableKey(name.proto)
        case .setTags(let name, let tags):
            return .setTags(
                .with {
                    $0.name = name.proto
                    $0.tags = tags.map(\.proto)
                })
        case .changeTags(let name, let change):
            return .changeTags(
                .with {
                    $0.name = name.proto
                    $0.setting = change.setting.map(\.proto)
                    $0.removing = change.removing
                })
        case .putPolicy(let policy): return .putPolicy(policy.proto)
        case .deletePolicy(let name): return .deletePolicy(name)
        case .raiseFeatureLevel(let level): return .raiseFeatureLevel(level)
        case .assignReplicas(let assignment, let regions):
            return .assignReplicas(
                .with {
                    $0.assignment = assignment.proto
                    $0.regions = regions.map(\.proto)
                })
        case .close: return .close(true)
        case .beginMode(let change): return .beginMode(change.proto)
        case .transit(let command): return .transit(command.proto)
        case .backup(let command): return .backup(command.proto)
        case .access(let command): return .access(command.proto)
        case .lifecycle(let command): return .lifecycle(command.proto)
        case .maintenance(let command): return .maintenance(command.proto)
        case .resources(let changes): return .resources(.with { $0.changes = changes.map(\.proto) })
        case .secret(let command): return .secret(command.proto)
        case .object(let command): return .object(command.proto)
        case .publication(let command): return .publication(command.proto)
        }
    }
}

extension ProtoPlacementRecordRow {
    /// The regions as the command names them; only the stored record sorts them.
    init(_ placement: Placement, _ regions: [Region]) {
        self.init()
        self.placement = placement.proto
        self.regions = regions.map(\.proto)
    }
}

extension KeyCommand.PutTenantKey {
    init(_ proto: ProtoKeyCommandRow.PutTenantKey) throws(CodecError) {
        self.init(
            tenant: try legal(proto.tenant, TenantName.init(_:)),
            number: TenantKeyNumber(proto.number), wrapped: try WrappedKeyMaterial(proto.wrapped),
            checkValue: [UInt8](proto.checkValue), replacing: proto.hasReplacing ? EpochNumber(proto.replacing) : nil)
    }

    var proto: ProtoKeyCommandRow.PutTenantKey {
        var row = ProtoKeyCommandRow.PutTenantKey()
        row.tenant = tenant.rawValue
        row.number = number.rawValue
        row.wrapped = wrapped.proto
        row.checkValue = .init(checkValue)
        if let replacing { row.replacing = replacing.rawValue }
        return row
    }
}

extension KeyCommand.CreateKey {
    init(_ proto: ProtoKeyCommandRow.CreateKey) throws(CodecError) {
        let named = try NamedKey(proto.name)
        self.init(
            id: named.id, name: named.name, algorithm: try Algorithm(number: proto.algorithm),
            wrapped: try WrappedKeyMaterial(proto.wrapped), tags: proto.tags.map(KeyTag.init(_:)))
        if proto.hasSpecification { try specification.read(proto.specification) }
        if proto.hasExpiresAt { expiresAt = proto.expiresAt }
        attachments = proto.attachments.map { KeyAttachment(kind: ResourceKindNumber($0.kind), body: [UInt8]($0.body)) }
        if proto.hasObject { object = try ObjectRecord(proto.object) }
        if proto.hasReplaced { replaced = try ReplacedObject(proto.replaced) }
        awaitsActivation = proto.awaitsActivation
    }

    var proto: ProtoKeyCommandRow.CreateKey {
        var row = ProtoKeyCommandRow.CreateKey()
        row.name = NamedKey(name: name, id: id).proto
        row.algorithm = specification.algorithm.number
        if let rest = specification.proto { row.specification = rest }
        if let expiresAt { row.expiresAt = expiresAt }
        row.wrapped = wrapped.proto
        row.tags = tags.map(\.proto)
        if let object { row.object = object.proto }
        if let replaced { row.replaced = replaced.proto }
        row.awaitsActivation = awaitsActivation
        row.attachments = attachments.map { attachment in
            .with {
                $0.kind = attachment.kind.rawValue
                $0.body = Data(attachment.body)
            }
        }
        return row
    }
}

extension KeyCommand.ImportVersion {
    init(_ proto: ProtoKeyCommandRow.ImportVersion) throws(CodecError) {
        self.init(
            name: try KeyName(proto.name), expected: proto.expected, wrapped: try WrappedKeyMaterial(proto.wrapped),
            fingerprint: [UInt8](proto.fingerprint), expiresAt: proto.hasExpiresAt ? proto.expiresAt : nil)
    }

    var proto: ProtoKeyCommandRow.ImportVersion {
        var row = ProtoKeyCommandRow.ImportVersion()
        row.name = name.proto
        row.expected = expected
        row.wrapped = wrapped.proto
        row.fingerprint = Data(fingerprint)
        if let expiresAt { row.expiresAt = expiresAt }
        return row
    }
}
