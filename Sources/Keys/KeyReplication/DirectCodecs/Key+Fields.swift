package import KeyModel
import ProtobufWriting

// The numbers are those of `KeyRow` and its parts in key_model.proto and lifecycle.proto.

extension Key {
    /// Reads any row whose texts are ASCII, except those of KMIP objects, published keys, copies, and keys that have
    /// had a cache policy of their own.
    @inline(never)
    package static func direct(from bytes: [UInt8]) -> Key? { FieldReader.read(bytes) { $0.key() } }

    package var directBytes: [UInt8]? {
        // The compiler would interpret a key path for each version here.
        let hasRareFields = versions.contains {
            !$0.deliveries.isEmpty || $0.madeAs != nil || $0.cause == .requestBesideSchedule
        }
        guard object == nil, publications.isEmpty, origin == nil, !hasRareFields else { return nil }
        return caching.isUnused ? ProtobufWriter.bytes { $0.write(self) } : nil
    }
}

extension FieldReader {
    fileprivate mutating func key() -> Key? {
        guard let id = id(1), let name = keyName(from: 2), let algorithm = algorithm(5) else { return nil }
        var key = Key(
            id: id, name: name, algorithm: algorithm, createdAt: int64(6), generation: uint64(7),
            primary: KeyVersionNumber(uint32(8)), versions: messages(9) { $0.version() }, tags: tags(10),
            isEnabled: bool(11))
        if let specification = specification(12, of: algorithm) { key.specification = specification }
        if let floor = optionalUInt32(13) {
            require(floor > 1)
            key.floor = KeyVersionNumber(floor)
        }
        key.rotation = message(14) { RotationPolicy(age: $0.uint64(1), uses: $0.uint64(2), bytes: $0.uint64(3)) }
        if let settings = message(15, { $0.transitSettings() }) { key.transit = settings }
        return key
    }

    private mutating func transitSettings() -> TransitSettings? {
        var settings = TransitSettings()
        settings.spelling = string(1)
        settings.isDerived = bool(2)
        settings.macKeySize = uint32(3)
        settings.allowsDeletion = bool(4)
        settings.minimumEncryptionVersion = uint32(5)
        settings.origin = bytes(6)
        settings.awaitedVersion = uint32(7)
        return settings == TransitSettings() ? nil : settings
    }

    /// Three fields, of which `first` is the placement.
    mutating func keyName(from first: UInt64) -> KeyName? {
        try? KeyName(
            placement: PlacementName(string(first)), tenant: TenantName(string(first + 1)), key: string(first + 2))
    }

    mutating func algorithm(_ field: UInt64) -> Algorithm? { try? Algorithm(number: uint32(field)) }

    mutating func tags(_ field: UInt64) -> [KeyTag] {
        messages(field) { KeyTag(key: $0.string(1), value: $0.string(2)) }
    }

    mutating func specification(_ field: UInt64, of algorithm: Algorithm) -> KeySpecification? {
        message(field) { row in
            guard let purpose = KeyPurpose(rawValue: row.string(1)) else { return nil }
            let read = KeySpecification(
                algorithm, purpose: purpose, isExportable: row.bool(2), isImported: row.bool(3),
                isReleasable: row.bool(4))
            return read == KeySpecification(algorithm) ? nil : read
        }
    }

    mutating func wrapped(_ field: UInt64) -> WrappedKeyMaterial? {
        message(field) { row in
            let bytes = row.bytes(1)
            if let epoch = row.optionalUInt32(2) {
                return WrappedKeyMaterial(bytes: bytes, wrapping: .epoch(EpochNumber(epoch)))
            }
            return row.optionalUInt32(3).map { .init(bytes: bytes, wrapping: .tenantKey(TenantKeyNumber($0))) }
        }
    }

    private mutating func version() -> KeyVersion? {
        let number = KeyVersionNumber(uint32(1))
        guard let state = message(2, { $0.state() }) else { return nil }
        var version = KeyVersion(
            number: number, state: state, wrapped: wrapped(3), createdAt: int64(4), activatedAt: optionalInt64(5))
        version.deactivatedAt = optionalInt64(6)
        version.compromisedAt = optionalInt64(7)
        version.expiry = message(8) { Deadline(date: $0.int64(1), elapsed: $0.int64(2)) }
        version.destruction = message(9) { $0.destruction() }
        version.returned = message(10) { VersionReturn(destroyedAt: $0.int64(1), restoredAt: $0.int64(2)) }
        version.exports = message(11) { $0.exportHistory() }
        version.cause = bool(12) ? .policy : .request
        version.createdInVaultAt = optionalInt64(13)
        return version
    }

    private mutating func exportHistory() -> ExportHistory {
        var history = ExportHistory()
        history.isRecordedFromStart = bool(1)
        history.listed = messages(2) { row in
            let time = row.int64(1)
            let requester = row.string(2)
            guard requester.utf8.count <= KeyExport.longestRequester else { return nil }
            return KeyExport(exportedAt: time, requester: requester, recipient: row.bytes(3), approval: row.bytes(4))
        }
        history.unlistedCount = uint64(3)
        history.lastExportAt = int64(4)
        history.rolledBackAt = int64(5)
        return history
    }

    private mutating func state() -> KeyState? {
        switch uint32(1) {
        case 1: .preActive
        case 2: .active
        case 3: .suspended
        case 4: .deactivated
        case 5: .compromised
        case 6: .pendingDestruction(deadline: int64(2), compromised: bool(3))
        case 7: .destroyed
        case 9: .awaitingActivation
        default: nil
        }
    }

    private mutating func destruction() -> Destruction? {
        var destruction = Destruction(unusableSince: int64(1))
        destruction.dueElapsed = int64(2)
        destruction.wasActive = bool(3)
        destruction.destroyedAt = optionalInt64(4)
        destruction.lastEpoch = EpochNumber(uint32(5))
        destruction.backupRetention = int64(6)
        destruction.overriddenClusters = strings(7)
        let times = 0...Milliseconds.latest
        require(times.contains(destruction.destroyedAt ?? 0) && times.contains(destruction.backupRetention))
        let cacheAge = int64(8)
        let staleness = int64(9)
        require(times.contains(cacheAge) && times.contains(staleness))
        destruction.caches = CacheExposure(longestAge: cacheAge, staleness: staleness)
        return destruction
    }
}

extension ProtobufWriter {
    mutating func put(_ field: UInt64, _ id: KeyID) {
        withUnsafeBytes(of: (id.high.bigEndian, id.low.bigEndian)) { put(field, raw: $0) }
    }

    fileprivate mutating func write(_ key: Key) {
        put(1, key.id)
        put(key.name, from: 2)
        put(5, key.algorithm.number)
        put(6, key.createdAt)
        put(7, key.generation)
        put(8, key.primary.rawValue)
        for version in key.versions { message(9) { $0.write(version) } }
        put(10, key.tags)
        put(11, key.isEnabled)
        put(12, key.specification)
        if key.floor.rawValue != 1 { put(13, key.floor.rawValue) }
        if let rotation = key.rotation {
            message(14) {
                $0.put(1, rotation.age)
                $0.put(2, rotation.uses)
                $0.put(3, rotation.bytes)
            }
        }
        if key.transit != TransitSettings() { message(15) { $0.write(key.transit) } }
    }

    private mutating func write(_ settings: TransitSettings) {
        put(1, settings.spelling)
        put(2, settings.isDerived)
        put(3, settings.macKeySize)
        put(4, settings.allowsDeletion)
        put(5, settings.minimumEncryptionVersion)
        put(6, settings.origin)
        put(7, settings.awaitedVersion)
    }

    /// Three fields, of which `first` is the placement.
    mutating func put(_ name: KeyName, from first: UInt64) {
        put(first, name.placement.rawValue)
        put(first + 1, name.tenant.rawValue)
        put(first + 2, name.key)
    }

    mutating func put(_ field: UInt64, _ tags: [KeyTag]) {
        for tag in tags {
            message(field) {
                $0.put(1, tag.key)
                $0.put(2, tag.value)
            }
        }
    }

    mutating func put(_ field: UInt64, _ specification: KeySpecification) {
        guard specification != KeySpecification(specification.algorithm) else { return }
        message(field) {
            $0.put(1, specification.purpose.rawValue)
            $0.put(2, specification.isExportable)
            $0.put(3, specification.isImported)
            $0.put(4, specification.isReleasable)
        }
    }

    mutating func put(_ field: UInt64, _ wrapped: WrappedKeyMaterial) {
        message(field) {
            $0.put(1, wrapped.bytes)
            switch wrapped.wrapping {
            case .epoch(let number): $0.put(2, present: UInt64(number.rawValue))
            case .tenantKey(let number): $0.put(3, present: UInt64(number.rawValue))
            }
        }
    }

    private mutating func write(_ version: KeyVersion) {
        put(1, version.number.rawValue)
        message(2) { $0.write(version.state) }
        if let wrapped = version.wrapped { put(3, wrapped) }
        put(4, version.createdAt)
        put(5, optional: version.activatedAt)
        put(6, optional: version.deactivatedAt)
        put(7, optional: version.compromisedAt)
        if let expiry = version.expiry {
            message(8) {
                $0.put(1, expiry.date)
                $0.put(2, expiry.elapsed)
            }
        }
        if let destruction = version.destruction { write(destruction) }
        if let returned = version.returned {
            message(10) {
                $0.put(1, returned.destroyedAt)
                $0.put(2, returned.restoredAt)
            }
        }
        if let exports = version.exports { message(11) { $0.write(exports) } }
        put(12, version.cause == .policy)
        put(13, optional: version.createdInVaultAt)
    }

    private mutating func write(_ history: ExportHistory) {
        put(1, history.isRecordedFromStart)
        for export in history.listed {
            message(2) {
                $0.put(1, export.exportedAt)
                $0.put(2, export.requester)
                $0.put(3, export.recipient)
                $0.put(4, export.approval)
            }
        }
        put(3, history.unlistedCount)
        put(4, history.lastExportAt)
        put(5, history.rolledBackAt)
    }

    private mutating func write(_ destruction: Destruction) {
        message(9) {
            $0.put(1, destruction.unusableSince)
            $0.put(2, destruction.dueElapsed)
            $0.put(3, destruction.wasActive)
            $0.put(4, optional: destruction.destroyedAt)
            $0.put(5, destruction.lastEpoch.rawValue)
            $0.put(6, destruction.backupRetention)
            $0.put(7, strings: destruction.overriddenClusters)
            if let caches = destruction.caches {
                $0.put(8, caches.longestAge)
                $0.put(9, caches.staleness)
            }
        }
    }

    private mutating func write(_ state: KeyState) {
        switch state {
        case .preActive: put(1, present: 1)
        case .active: put(1, present: 2)
        case .suspended: put(1, present: 3)
        case .deactivated: put(1, present: 4)
        case .compromised: put(1, present: 5)
        case .pendingDestruction(let deadline, let compromised):
            put(1, present: 6)
            put(2, deadline)
            put(3, compromised)
        case .destroyed: put(1, present: 7)
        case .awaitingActivation: put(1, present: 9)
        }
    }
}
