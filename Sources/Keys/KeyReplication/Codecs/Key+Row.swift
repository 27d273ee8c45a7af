import FoundationEssentials
package import KeyModel

extension Key: StoredRow {
    package init(_ proto: ProtoKeyRow) throws(CodecError) {
        self.init(
            id: try required(KeyID(proto.id), "a key's id"),
            name: try KeyName(placement: proto.placement, tenant: proto.tenant, name: proto.name),
            algorithm: try Algorithm(number: proto.algorithm),
            createdAt: proto.createdAt, generation: proto.generation, primary: KeyVersionNumber(proto.primary),
            versions: try proto.versions.map(KeyVersion.init(_:)), tags: proto.tags.map(KeyTag.init(_:)),
            isEnabled: proto.enabled)
        if proto.hasSpecification { try specification.read(proto.specification) }
        floor = KeyVersionNumber(max(1, proto.floor))
        if proto.hasRotation { rotation = RotationPolicy(proto.rotation) }
        if proto.hasCaching { caching = try CacheRecord(proto.caching) }
        if proto.hasTransit { transit = TransitSettings(proto.transit) }
        if proto.hasObject { object = try ObjectRecord(proto.object) }
        publications = try proto.publications.map(Publication.init(_:))
        if proto.hasOrigin { origin = try KeyOrigin(proto.origin) }
    }

    package var proto: ProtoKeyRow {
        var row = ProtoKeyRow()
        row.id = .init(id.bytes)
        row.placement = name.placement.rawValue
        row.tenant = name.tenant.rawValue
        row.name = name.key
        row.algorithm = algorithm.number
        row.createdAt = createdAt
        row.generation = generation
        row.primary = primary.rawValue
        row.versions = versions.map(\.proto)
        row.tags = tags.map(\.proto)
        row.enabled = isEnabled
        if let rest = specification.proto { row.specification = rest }
        if floor != .first { row.floor = floor.rawValue }
        if let rotation { row.rotation = rotation.proto }
        if !caching.isUnused { row.caching = caching.proto }
        if transit != TransitSettings() { row.transit = transit.proto }
        if let object { row.object = object.proto }
        row.publications = publications.map(\.proto)
        if let origin { row.origin = origin.proto }
        return row
    }
}

extension KeyVersion {
    init(_ proto: ProtoKeyVersionRow) throws(CodecError) {
        self.init(
            number: KeyVersionNumber(proto.number), state: try KeyState(proto.state),
            wrapped: proto.hasWrapped ? try WrappedKeyMaterial(proto.wrapped) : nil, createdAt: proto.createdAt,
            activatedAt: proto.hasActivatedAt ? proto.activatedAt : nil)
        if proto.hasDeactivatedAt { deactivatedAt = proto.deactivatedAt }
        if proto.hasCompromisedAt { compromisedAt = proto.compromisedAt }
        if proto.hasExpiry { expiry = Deadline(date: proto.expiry.date, elapsed: proto.expiry.elapsed) }
        if proto.hasDestruction { destruction = try Destruction(proto.destruction) }
        if proto.hasExports { exports = ExportHistory(proto.exports) }
        cause = try RotationCause(automatic: proto.automatic, besideSchedule: proto.besideSchedule)
        if proto.hasCreatedInVaultAt { createdInVaultAt = proto.createdInVaultAt }
        if proto.madeAs != 0 { madeAs = KeyVersionNumber(proto.madeAs) }
        deliveries = try proto.deliveries.map(Delivery.init(_:))
        guard proto.hasReturned else { return }
        returned = VersionReturn(destroyedAt: proto.returned.destroyedAt, restoredAt: proto.returned.restoredAt)
    }

    var proto: ProtoKeyVersionRow {
        var row = ProtoKeyVersionRow()
        row.number = number.rawValue
        row.state = state.proto
        if let wrapped { row.wrapped = wrapped.proto }
        row.createdAt = createdAt
        if let activatedAt { row.activatedAt = activatedAt }
        if let deactivatedAt { row.deactivatedAt = deactivatedAt }
        if let compromisedAt { row.compromisedAt = compromisedAt }
        if let expiry { row.expiry = expiry.proto }
        if let destruction { row.destruction = destruction.proto }
        if let exports { row.exports = exports.proto }
        row.automatic = cause == .policy
        row.besideSchedule = cause == .requestBesideSchedule
        row.deliveries = deliveries.map(\.proto)
        if let createdInVaultAt { row.createdInVaultAt = createdInVaultAt }
        row.madeAs = madeAs?.rawValue ?? 0
        if let returned {
            row.returned.destroyedAt = returned.destroyedAt
            row.returned.restoredAt = returned.restoredAt
        }
        return row
    }
}

extension RotationCause {
    init(automatic: Bool, besideSchedule: Bool) throws(CodecError) {
        let cause: RotationCause? =
            switch (automatic, besideSchedule) {
            case (false, false): .request
            case (true, false): .policy
            case (false, true): .requestBesideSchedule
            case (true, true): nil
            }
        self = try required(cause, "the cause of a rotation")
    }
}

extension KeyState {
    init(_ proto: ProtoKeyStateRow) throws(CodecError) {
        switch proto.kind {
        case 1: self = .preActive
        case 2: self = .active
        case 3: self = .suspended
        case 4: self = .deactivated
        case 5: self = .compromised
        case 6: self = .pendingDestruction(deadline: proto.deadline, compromised: proto.compromised)
        case 7: self = .destroyed
        case 9: self = .awaitingActivation
        default: throw CodecError("a key version's state is out of range")
        }
    }

    var proto: ProtoKeyStateRow {
        var row = ProtoKeyStateRow()
        switch self {
        case .preActive: row.kind = 1
        case .active: row.kind = 2
        case .suspended: row.kind = 3
        case .deactivated: row.kind = 4
        case .compromised: row.kind = 5
        case .pendingDestruction(let deadline, let compromised):
            row.kind = 6
            row.deadline = deadline
            row.compromised = compromised
        case .destroyed: row.kind = 7
        case .awaitingActivation: row.kind = 9
        }
        return row
    }
}

extension Algorithm {
    init(number: UInt32) throws(CodecError) {
        guard (1...Self.allCases.count).contains(Int(number)) else { throw CodecError("an algorithm is not known") }
        self = Self.allCases[Int(number) - 1]
    }

    var number: UInt32 { UInt32(Self.allCases.prefix { $0 != self }.count) + 1 }
}

extension KeyTag {
    init(_ proto: ProtoTagRow) { self.init(key: proto.key, value: proto.value) }

    var proto: ProtoTagRow {
        var row = ProtoTagRow()
        row.key = key
        row.value = value
        return row
    }
}

/// A row of the index from names to ids.
package struct NamedKey {
    let name: KeyName
    let id: KeyID
}

extension NamedKey: StoredRow {
    package init(_ proto: ProtoKeyNameRow) throws(CodecError) {
        self.init(name: try KeyName(proto), id: try required(KeyID(proto.id), "a key's id"))
    }

    package var proto: ProtoKeyNameRow {
        var row = name.proto
        row.id = .init(id.bytes)
        return row
    }
}

extension KeyName {
    init(_ proto: ProtoKeyNameRow) throws(CodecError) {
        try self.init(placement: proto.placement, tenant: proto.tenant, name: proto.name)
    }

    fileprivate init(placement: String, tenant: String, name: String) throws(CodecError) {
        let placement = try legal(placement, PlacementName.init(_:))
        let tenant = try legal(tenant, TenantName.init(_:))
        self = try legal(name) { name throws(KMSError) in try KeyName(placement: placement, tenant: tenant, key: name) }
    }

    var proto: ProtoKeyNameRow {
        var row = ProtoKeyNameRow()
        row.placement = placement.rawValue
        row.tenant = tenant.rawValue
        row.name = key
        return row
    }
}
