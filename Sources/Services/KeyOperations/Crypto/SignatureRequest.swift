import KeyCrypto
package import KeyModel

/// What is to be signed or verified, and how.
package struct SignatureRequest: Sendable {
    let input: SignatureInput

    /// The options are the caller's words, empty for the defaults.
    package init(
        _ message: [UInt8], isDigest: Bool, hash: String, padding: String, saltLength: String = "", format: String = ""
    ) throws(KMSError) {
        input = try SignatureInput(
            message, isDigest: isDigest, hash: HashAlgorithm(hash, as: "hash"),
            padding: SignatureInput.Padding(padding, as: "padding"), saltLength: Self.saltLength(saltLength),
            format: SignatureInput.Format(format, as: "format"))
    }

    private static func saltLength(_ word: String) throws(KMSError) -> SignatureInput.SaltLength? {
        if word.isEmpty { return nil }
        if word.lowercased() == "auto" { return .any }
        guard let count = UInt32(word) else {
            throw KMSError(.invalidRequest, "the salt length is a number of bytes, or auto")
        }
        return .bytes(Int(count))
    }
}

/// What the check of a signature or a MAC found.
package struct SignatureVerdict: Sendable {
    /// Which version made it.
    package enum Finding: Sendable {
        case valid(version: UInt32)
        /// This version made it, and may not be used.
        case unusable(version: UInt32, reason: String, isCompromised: Bool)
        /// No version made it, unless it was one whose material is gone.
        case invalid(untried: [UInt32])
    }

    package let finding: Finding
    package let algorithm: Algorithm
}
