package import KeyModel

/// What a migration brings of one key.
package struct TransitImport: Sendable {
    /// A version whose keys are wrapped as for `ImportService`.
    package struct Version: Sendable {
        let number: KeyVersionNumber
        /// Milliseconds since 1970.
        let createdAt: Int64
        let wrappedMaterial: [UInt8]
        /// Empty for a key whose material is its HMAC key.
        let wrappedMACKey: [UInt8]

        package init(_ number: UInt32, createdAt: Int64, wrappedMaterial: [UInt8], wrappedMACKey: [UInt8]) {
            self.number = KeyVersionNumber(number)
            self.createdAt = createdAt
            self.wrappedMaterial = wrappedMaterial
            self.wrappedMACKey = wrappedMACKey
        }
    }

    let specification: KeySpecification
    let isDerived: Bool
    /// Zero if the key must not exist.
    package var expectedGeneration: UInt64 = 0
    package var wrappingKey = ""
    package var versions: [Version] = []
    package var change = TransitCommand.Change()
    /// For a new key: the last version that this call and later ones bring.
    package var awaitedVersion: UInt32 = 0

    /// A `purpose` of nil stands for the default of the algorithm.
    package init(_ algorithm: Algorithm, purpose: KeyPurpose?, isDerived: Bool) {
        specification = KeySpecification(algorithm, purpose: purpose, isImported: true)
        self.isDerived = isDerived
    }

    /// The checks that need no rows. They come before any wrap is opened.
    func check() throws(KMSError) {
        guard TransitKeyType(of: specification) != nil else {
            throw KMSError(.invalidRequest, "the transit engine has no keys of this algorithm and purpose")
        }
        let counts = (expectedGeneration == 0 ? 1 : 0)...TransitCommand.maximumVersions
        guard counts.contains(versions.count) else {
            throw KMSError(Refusal(.malformedTransitVersions, .count(TransitCommand.maximumVersions)))
        }
        guard versions.allSatisfy({ $0.wrappedMACKey.isEmpty == (specification.purpose == .mac) }) else {
            throw KMSError(.invalidRequest, "each version needs its HMAC key, unless the key's purpose is mac")
        }
        guard change.origin?.count ?? 0 <= TransitSettings.maximumOriginBytes else {
            throw KMSError(Refusal(.malformedTransitSettings))
        }
    }

    /// Throws unless this can continue the key.
    func checkContinues(_ key: Key) throws(KMSError) {
        guard key.isFromVault else { throw KMSError(Refusal(.latestVersionNotFromVault, .key(key.name))) }
        guard key.specification == specification, key.transit.isDerived == isDerived else {
            throw KMSError(reason: .differentKeyExists, "\(key.name) has another algorithm, purpose or derivation")
        }
    }
}

/// What a migration compares with its source.
package struct MigratedKey: Sendable {
    /// Nil if no key has the name.
    package let key: TransitKey?
    /// Those of the versions from Vault that have their material.
    package let fingerprints: [KeyVersionNumber: [UInt8]]
    /// The versions from Vault of the keys that had the name and were deleted.
    package let deletedVersions: [KeyVersion]
}
