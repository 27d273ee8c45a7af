package import KeyModel

/// What is to be encrypted, and bound to what.
package struct EncryptRequest: Sendable {
    package var key: String
    /// The key version, or zero for the primary one.
    package var version: UInt32
    package var plaintext: [UInt8]
    package var context: [(key: String, value: String)]

    package init(key: String, version: UInt32 = 0, plaintext: [UInt8], context: [(key: String, value: String)]) {
        self.key = key
        self.version = version
        self.plaintext = plaintext
        self.context = context
    }
}

/// A ciphertext and the version that made it.
package struct EncryptReply: Sendable {
    package var ciphertext: [UInt8]
    package var version: UInt32
    package var keyID: [UInt8]
}

/// A ciphertext and what it was bound to.
package struct DecryptRequest: Sendable {
    package var ciphertext: [UInt8]
    package var context: [(key: String, value: String)]
    package var allowsCompromised: Bool
    /// Unless it is empty, a ciphertext of another key is refused.
    package var expectedKey: String
    /// Without `expectedKey`: the placement that has a copy of the ciphertext's key, or empty.
    package var placement: String
    /// Whether the plaintext is a data key that the caller wants to cache.
    package var isForCache = false

    package init(
        ciphertext: [UInt8], context: [(key: String, value: String)], allowsCompromised: Bool = false,
        expectedKey: String = "", placement: String = ""
    ) {
        self.placement = placement
        self.expectedKey = expectedKey
        self.allowsCompromised = allowsCompromised
        self.ciphertext = ciphertext
        self.context = context
    }
}

/// A plaintext and the key that had protected it.
package struct DecryptReply: Sendable {
    package var plaintext: [UInt8]
    package var key: String
    package var version: UInt32
    /// What a caller who has asked may do with the plaintext.
    package var cache = CachePolicy.off
}

/// The key that a call uses, as in crypto_service.proto.
package struct KeyReference: Sendable {
    package var name: String
    /// The key version, or zero if the caller names none.
    package var version: UInt32
    package var allowsCompromised: Bool
    package var context: [(key: String, value: String)]
    /// The id that the key must have; empty for any.
    package var expectedKeyID: [UInt8] = []
    /// When the version must have been created, in milliseconds since 1970; zero for any date.
    package var expectedVersionCreatedAt: Int64 = 0

    package init(
        _ name: String, version: UInt32 = 0, allowsCompromised: Bool = false,
        context: [(key: String, value: String)] = []
    ) {
        self.name = name
        self.version = version
        self.allowsCompromised = allowsCompromised
        self.context = context
    }

    /// Throws if the name or the number stands for other material than the caller expects.
    func checkIsMeant(_ key: Key) throws(KMSError) {
        guard expectedKeyID.isEmpty || expectedKeyID == key.id.bytes else {
            throw KMSError(reason: .notFound(.key), "the name \(name) belongs to another key than the expected one")
        }
        let number = version == 0 ? key.primary : KeyVersionNumber(version)
        guard expectedVersionCreatedAt != 0, let found = key.version(number) else { return }
        guard found.createdAt == expectedVersionCreatedAt else {
            throw KMSError(reason: .versionUnknown, "version \(number) of the key is not the expected one")
        }
    }
}

/// A result and the version that made it.
package struct KeyOutput: Sendable {
    package var bytes: [UInt8]
    package var version: UInt32
}

/// A new secret, and the ciphertext from which a version recovers it.
package struct GeneratedSecret: Sendable {
    /// The plaintext, which is empty if the caller did not request it.
    package var plaintext: [UInt8]
    package var ciphertext: [UInt8]
    package var version: UInt32
    /// The public half of a key pair, which is empty for a symmetric key.
    package var publicKey: [UInt8] = []
    /// What a caller who has asked may do with the plaintext of a data key.
    package var cache = CachePolicy.off
}

extension RawRepresentable<String> where Self: CaseIterable {
    /// The case that a caller names, in any case of letters; nil for an empty word. Throws with the words there are.
    package init?(_ word: String, as noun: String) throws(KMSError) {
        if word.isEmpty { return nil }
        guard let known = Self(rawValue: word.lowercased()) else {
            throw KMSError(
                .invalidRequest, "the \(noun) is one of \(Self.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        self = known
    }
}
