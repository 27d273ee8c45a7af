import Bytes
import Sovereignty

/// What a key or message is for. Part of every associated data, so that nothing opens as something else.
package enum KeyPurpose: String, Sendable, CaseIterable {
    case message = "message"
    case tenantKey = "tenant-key"
    case keyVersion = "key-version"
}

/// The one canonical encoding that binds a ciphertext or a wrapped key to its place: cluster, placement, tenant, key,
/// version, purpose and the caller's context. Byte layout: `docs/reference/formats.md`.
package struct AssociatedData: Sendable, Hashable {
    package let placement: String
    package let keyID: [UInt8]
    package let version: UInt32

    /// The canonical bytes.
    package let encoded: [UInt8]

    /// The ciphertext header up to the salt, made once per key version.
    let headerPrefix: [UInt8]

    /// For messages under version `version` of a key. Throws `invalidInput` for a bad name, an empty or long cluster
    /// id, or a key id that is not 16 bytes.
    package init(
        cluster: [UInt8], placement: String, tenant: String, keyID: [UInt8], version: UInt32,
        context: EncryptionContext = .none
    ) throws(CryptoError) {
        guard keyID.count == CiphertextHeader.keyIDSize else { throw .invalidInput("key id") }
        let fields = Fields(
            placement: placement, tenant: tenant, keyID: keyID, version: version, wrappingKey: 0, purpose: .message)
        encoded = try fields.encode(cluster: cluster) + context.encoded
        headerPrefix = CiphertextHeader.prefix(placement: placement, keyID: keyID, version: version)
        self.placement = placement
        self.keyID = keyID
        self.version = version
    }

    /// Whether the bytes begin as a ciphertext of this key version does.
    package func isNamed(by ciphertext: [UInt8]) -> Bool { ciphertext.starts(with: headerPrefix) }

    /// The fields before the context.
    struct Fields {
        var placement: String
        var tenant: String
        var keyID: [UInt8]
        var version: UInt32
        var wrappingKey: UInt32
        var purpose: KeyPurpose

        static let format: UInt8 = 1

        func encode(cluster: [UInt8]) throws(CryptoError) -> [UInt8] {
            guard (1...64).contains(cluster.count) else { throw .invalidInput("cluster id") }
            guard NameRules.isName(placement) else { throw .invalidInput("placement name") }
            guard NameRules.isName(tenant) else { throw .invalidInput("tenant name") }
            var bytes = [Self.format]
            bytes.reserveCapacity(160)
            try bytes.append(field: cluster)
            try bytes.append(field: placement.utf8)
            try bytes.append(field: tenant.utf8)
            try bytes.append(field: keyID)
            bytes.append(bigEndian: version)
            bytes.append(bigEndian: wrappingKey)
            try bytes.append(field: purpose.rawValue.utf8)
            return bytes
        }
    }
}
