import KeyModel
import StrictJSON
import TextArmor
import TransitOperations

/// A key in the form that Vault answers.
extension TransitKey {
    private var type: TransitKeyType? { TransitKeyType(of: key.specification) }

    var typeName: String { type?.rawValue ?? key.algorithm.rawValue }

    /// `now` is in milliseconds since 1970.
    func reply(named name: TransitKeyName, at now: Int64) -> VaultReply {
        let encrypts = key.purpose == .encryptDecrypt
        let oldest = key.oldestAvailableVersion
        let macKeySize = key.transit.macKeySize == 0 ? defaultMACKeySize : key.transit.macKeySize
        let data = JSON([
            "name": .string(name.name),
            "type": .string(typeName),
            "key_size": type == .hmac ? .integer(macKeySize) : nil,
            "keys": .object(versions.map { ("\($0.number)", entry(of: $0)) }),
            "latest_version": .integer(key.primary.rawValue),
            "min_available_version": .integer(oldest == .first ? 0 : oldest.rawValue),
            "min_decryption_version": .integer(key.floor.rawValue),
            "min_encryption_version": .integer(key.transit.minimumEncryptionVersion),
            "deletion_allowed": .bool(key.transit.allowsDeletion),
            "exportable": .bool(false),
            "allow_plaintext_backup": .bool(false),
            "derived": .bool(key.transit.isDerived),
            "kdf": key.transit.isDerived ? .string("hkdf_sha256") : nil,
            "convergent_encryption": key.transit.isDerived ? .bool(false) : nil,
            "auto_rotate_period": .integer(rotation.age / 1000),
            "imported_key": .bool(key.isImported && !key.isFromVault),
            "supports_encryption": .bool(encrypts),
            "supports_decryption": .bool(encrypts),
            "supports_signing": .bool(key.purpose == .signVerify),
            "supports_derivation": .bool(type == .aes256),
        ])
        return .data(data, warnings: warnings + warningsOfStates(at: now))
    }

    /// Ed25519 and ML-DSA keys are raw bytes in base64, and all others are PEM.
    func publicKeyText(of version: KeyVersion) -> String? {
        guard let der = publicKeys?[version.number] else { return nil }
        switch type {
        case .ed25519: return Array(der.suffix(32)).base64
        case .mlDSA65: return Array(der.suffix(1952)).base64
        case .mlDSA87: return Array(der.suffix(2592)).base64
        default: return PEMBlock.text(label: "PUBLIC KEY", bytes: der)
        }
    }

    private var defaultMACKeySize: UInt32 {
        key.algorithm == .hmacSHA512 ? 64 : key.algorithm == .hmacSHA384 ? 48 : 32
    }

    private var warnings: [String] {
        var warnings: [String] = []
        if let pending = key.pendingVersion {
            warnings.append("version \(pending.number) is pending, and becomes the latest once every holder has it")
        }
        if publicKeys == nil { warnings.append("the public keys are omitted: they require the right getPublicKey") }
        return warnings
    }

    /// Vault's fields cannot show the states that other protocols make, and would pass such a key for a usable one.
    private func warningsOfStates(at now: Int64) -> [String] {
        let status = key.status(at: now)
        var warnings = status == .active ? [] : ["the key is \(status.text)"]
        if let latest = key.primaryVersion, latest.state.isEnding, !versions.isEmpty {
            warnings.append("the latest version is \(latest.state.text)")
        }
        for unusable in [KeyStatus.compromised, .disabled, .expired] where unusable != status {
            let numbers = versions.filter { key.status(of: $0, at: now) == unusable }.map { "\($0.number)" }
            if numbers.isEmpty { continue }
            warnings.append("these versions are \(unusable.text): \(numbers.joined(separator: ", "))")
        }
        warnings += uses.compactMap { key.obstacleInAttributes(to: $0, at: now)?.message }
        if key.isExportable { warnings.append("`claviger key export` can export the key, although this API cannot") }
        return warnings
    }

    /// The uses that the fields `supports_…` promise, and that the attributes of a KMIP client can forbid.
    private var uses: [Action] {
        switch key.purpose {
        case .encryptDecrypt: [.encrypt, .decrypt]
        case .signVerify: [.sign, .verify]
        default: []
        }
    }

    private func entry(of version: KeyVersion) -> JSON {
        let created = version.createdInVaultAt ?? version.createdAt
        guard type != .aes256, type != .hmac else { return .integer(created / 1000) }
        let curves: [TransitKeyType?: String] = [.ecdsaP256: "P-256", .ecdsaP384: "P-384", .ecdsaP521: "P-521"]
        return JSON([
            "name": .string(curves[type] ?? typeName), "public_key": .string(publicKeyText(of: version) ?? ""),
            "creation_time": .time(created),
        ])
    }
}
