package import KeyModel

/// What is remarkable about a use of a key.
package enum UseEffect: Hashable, Sendable {
    /// The answer has the public keys of so many versions.
    case severalVersions(count: Int)
    case notValid
    /// The signature or MAC is right, but its version may not be used.
    case madeByUnusableVersion(KeyVersionNumber, reason: String)
    case otherKeyExpected
    case compromisedVersion
    case cached(seconds: Int64)
    case digest(hash: String)
    /// The key has unwrapped the material of an import into the key of this name.
    case wrappingKey(importedName: String)
}

extension UseEffect: EffectArea {
    var text: String {
        switch self {
        case .severalVersions(let count): "\(count) versions"
        case .notValid: "not valid"
        case .madeByUnusableVersion(let version, let reason): "not valid: version \(version) made it, and \(reason)"
        case .otherKeyExpected: "the caller expected a ciphertext of another key"
        case .compromisedVersion: "used a compromised version"
        case .cached(let seconds): "cached for \(seconds) s"
        case .digest(let hash): "digest by \(hash)"
        case .wrappingKey(let name): "wrapping key for \(name)"
        }
    }

    static let forms: [Form] = fixed([.notValid, .otherKeyExpected, .compromisedVersion]) + withValues

    private static let withValues: [Form] = [
        Form("# versions") { .severalVersions(count: $0.number(0)) },
        Form("not valid: version # made it, and *") { .madeByUnusableVersion($0.version(0), reason: $0[1]) },
        Form("cached for # s") { .cached(seconds: $0.number(0)) },
        Form("digest by %") { .digest(hash: $0[0]) },
        Form("wrapping key for *", ending: .mayBeCut) { .wrappingKey(importedName: $0[0]) },
    ]
}
