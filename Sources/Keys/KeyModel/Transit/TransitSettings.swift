/// What a key has for the transit engine of Vault's API. From feature level `transitKeys` on.
package struct TransitSettings: Hashable, Sendable {
    package static let maximumSpellingBytes = 1024
    package static let maximumOriginBytes = 128
    /// The lengths in bytes that a generated HMAC key may have.
    package static let macKeySizes: ClosedRange<UInt32> = 32...128

    /// `MOUNT/NAME` as clients write it. It is empty if they use the key's own name in the default mount.
    package var spelling = ""
    /// Whether each ciphertext is bound to a context that the caller must give.
    package var isDerived = false
    /// The length in bytes of new versions of an HMAC key; zero for the length of the hash.
    package var macKeySize: UInt32 = 0
    package var allowsDeletion = false
    /// It is checked and shown, but only the primary version encrypts in any case. Zero means that it is not set.
    package var minimumEncryptionVersion: UInt32 = 0
    /// A migration recognizes its own keys by these bytes. They decide nothing.
    package var origin: [UInt8] = []
    /// The latest version that Vault had when the key began to move; zero for a key that was made here.
    package var awaitedVersion: UInt32 = 0

    package init() {}

    /// Throws unless a key of this specification can have the settings.
    func validate(for specification: KeySpecification) throws(Refusal) {
        let fitsAlgorithm = !isDerived || specification.algorithm == .aes256
        let hasSoundSize = macKeySize == 0 || specification.purpose == .mac && Self.macKeySizes.contains(macKeySize)
        let isShort = spelling.utf8.count <= Self.maximumSpellingBytes && origin.count <= Self.maximumOriginBytes
        let canArrive = awaitedVersion <= (specification.isImported ? Key.maximumVersions : 0)
        guard fitsAlgorithm, hasSoundSize, isShort, canArrive else { throw Refusal(.malformedTransitSettings) }
    }
}

extension Key {
    /// Whether the key was moved in from Vault. Unlike other imported keys, it can be rotated.
    package var isFromVault: Bool { versions.first?.isFromVault == true }

    /// Whether the first move from Vault has brought only some versions. Such a key protects nothing, because its
    /// primary version is outdated, and is not rotated, because a new version would take a missing one's number.
    package var isHalfMoved: Bool { primary.rawValue < transit.awaitedVersion }

    /// What a half-moved key answers; nil for any other key.
    var refusalWhileHalfMoved: Refusal? {
        isHalfMoved ? Refusal(.keyHalfMoved, .version(KeyVersionNumber(transit.awaitedVersion))) : nil
    }

    /// Whether the key was deleted through the transit engine, and so has given up its name.
    package var isDeleted: Bool { name.deletedKey != nil }

    /// Whether the material of the version was made elsewhere.
    package func wasImported(_ version: KeyVersion) -> Bool { isFromVault ? version.isFromVault : isImported }

    /// The oldest version that is not trimmed. Versions from the floor on never count as trimmed.
    package var oldestAvailableVersion: KeyVersionNumber {
        versions.lazy.filter { !$0.state.isEnding }.map(\.originalNumber).reduce(floor) { min($0, $1) }
    }
}

extension KeyVersion {
    /// The wrap of such a version also contains its HMAC key, and the version also opens Vault's ciphertexts.
    package var isFromVault: Bool { createdInVaultAt != nil }

    /// Whether Vault has this material under the same number, so that a migration can go on behind it.
    package var isNumberedAsInVault: Bool { isFromVault && madeAs == nil }
}
