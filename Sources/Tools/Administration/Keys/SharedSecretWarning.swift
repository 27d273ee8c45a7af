import KeyModel

/// What a second version means for a key that derives or encapsulates secrets. A wrong version gives a wrong secret
/// and no error, so a node never chooses one.
package enum SharedSecretWarning {
    /// Nil for a key of another purpose, whose callers need not know its versions.
    package static func text(key name: String, algorithm: String, purpose: String) -> String? {
        let command: String
        let operations: String
        switch KeyPurpose(rawValue: purpose) {
        case .keyAgreement:
            command = "agree"
            operations = "DeriveSharedSecret"
        case .encapsulation:
            command = "decapsulate"
            operations = "Encapsulate and Decapsulate"
        default: return nil
        }
        let text = "with a second version of \(name), `claviger \(command)` and gRPC calls must name the version"
        let hasAWSSpec = ![Algorithm.x25519.rawValue, Algorithm.xWing.rawValue].contains(algorithm)
        guard hasAWSSpec else { return text }
        return "\(text). The AWS KMS API cannot name one, and refuses \(operations): give its clients another key"
    }
}

extension KeyRow {
    /// The `SharedSecretWarning` for this key, after it has got a new version.
    package var sharedSecretWarning: String? {
        SharedSecretWarning.text(key: name, algorithm: algorithm, purpose: purpose)
    }
}
