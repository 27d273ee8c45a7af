package import KeyModel

extension Key {
    /// Whether a bound of the policy is passed by more than nodes need to notice it and rotate.
    package func isOverdue(for policy: RotationPolicy, usage: KeyUsage?, at now: Int64) -> Bool {
        // Only its owner rotates a copy, and carries out its destruction.
        guard origin == nil else { return false }
        if let pending = pendingVersion { return isEnabled && pending.createdAt < now - PlacementState.grace }
        func widened(_ bound: UInt64, by margin: UInt64) -> UInt64 { bound == 0 ? 0 : bound + min(margin, ~bound) }
        let late = RotationPolicy(
            age: widened(policy.age, by: UInt64(PlacementState.grace)), uses: widened(policy.uses, by: policy.uses / 4),
            bytes: widened(policy.bytes, by: policy.bytes / 4))
        return late.reachedBound(of: self, usage: usage, now: now) != nil
    }

    /// Whether a version has outlived its date by a day. Time without a leader does not count for a deadline.
    package func isOverdueForDestruction(at now: Int64) -> Bool {
        origin == nil && versions.contains { $0.deadlines.contains { $0.date < now - Milliseconds.day } }
    }

    /// Whether the partner was given a version whose wipe nobody has reported.
    package func mayHaveCopy(at partner: String) -> Bool { versions.contains { $0.mayHaveCopy(at: partner) } }

    /// Since when the partner has owed the wipe of a version, in milliseconds since 1970. Nil if it owes none.
    package func wipeAwaitedSince(under publication: Publication) -> Int64? {
        let revokedAt = publication.state == .revoked ? publication.endedAt : nil
        let held = versions.filter { $0.mayHaveCopy(at: publication.partner) }
        return held.flatMap { [$0.destruction?.destroyedAt, revokedAt] }.compactMap(\.self).min()
    }

    /// Whether some version is not destroyed.
    var hasMaterial: Bool { versions.contains { $0.state != .destroyed } }
}

extension KeyVersion {
    fileprivate func mayHaveCopy(at partner: String) -> Bool {
        delivery(to: partner).map { $0.wipe.goneFromStores == nil } ?? false
    }
}

extension Algorithm {
    /// Bits of security against classical computers, by NIST SP 800-57 part 1 and the categories of FIPS 203 and 204.
    /// RSA with 4096 bits lies between two rows of the former and gets the lower one.
    /// That of a secret is not known.
    var strength: Int? {
        switch self {
        case .rsa2048: 112
        case .ed25519, .x25519, .ecdsaP256, .ecdsaSecp256k1, .ecdhP256, .rsa3072, .rsa4096, .rawAES128: 128
        case .ecdsaP384, .ecdhP384, .mlDSA65, .mlKEM768, .xWing, .rawAES192: 192
        case .aes256, .ecdsaP521, .ecdhP521, .mlDSA87, .mlKEM1024, .hmacSHA256, .hmacSHA384, .hmacSHA512, .rawAES256:
            256
        case .secret: nil
        }
    }

    var isPostQuantum: Bool {
        switch self {
        case .aes256, .hmacSHA256, .hmacSHA384, .hmacSHA512, .mlDSA65, .mlDSA87, .mlKEM768, .mlKEM1024, .xWing: true
        // Symmetric keys count as such, as in the lowest category of NIST, which is that of AES-128.
        case .rawAES128, .rawAES192, .rawAES256, .secret: true
        case .ed25519, .x25519, .ecdsaP256, .ecdsaP384, .ecdsaP521, .ecdsaSecp256k1, .ecdhP256, .ecdhP384, .ecdhP521,
            .rsa2048, .rsa3072, .rsa4096:
            false
        }
    }
}
