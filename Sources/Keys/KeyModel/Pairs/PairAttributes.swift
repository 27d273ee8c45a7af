import Bytes

extension ResourceKindNumber {
    /// The kind `pair-attributes`, which is named by the id of its key.
    package static let pairAttributes = ResourceKindNumber(70)
}

/// What PKCS #11 programs have said about a key pair. It is part of the model because apply keeps labels unique.
package struct PairAttributes: Hashable, Sendable {
    /// The longest label that a caller may give, in bytes.
    package static let maximumLabelBytes = 1024
    /// The longest label that a key can have: one that another key holds gets `~` and the key's id behind it.
    package static let maximumShownLabelBytes = maximumLabelBytes + 33
    /// The longest subject, in bytes.
    package static let maximumSubjectBytes = 4096
    private static let format: UInt8 = 1

    /// What the creator of a pair has forbidden. Nothing lifts it.
    package struct Restrictions: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8
        package init(rawValue: UInt8) { self.rawValue = rawValue }

        /// The label, the id and the subject stay as they are.
        package static let unmodifiable = Restrictions(rawValue: 1 << 0)
        /// The public key goes only with the private key.
        package static let lastingPublicKey = Restrictions(rawValue: 1 << 1)
        /// The token's public key verifies nothing.
        package static let noVerifying = Restrictions(rawValue: 1 << 2)
        static let all: Restrictions = [.unmodifiable, .lastingPublicKey, .noVerifying]
    }

    /// Empty if the key's name is its label.
    package var label: [UInt8]
    package var subject: [UInt8]
    package let restrictions: Restrictions
    /// The creation date of the version whose public key the token no longer shows, or zero.
    package var versionWithoutPublicKey: Int64 = 0

    package init(label: [UInt8] = [], subject: [UInt8] = [], restrictions: Restrictions = []) {
        self.label = label
        self.subject = subject
        self.restrictions = restrictions
    }

    /// The id of the row that has the attributes of a key.
    package static func id(of key: Key) -> ResourceID {
        ResourceID(kind: .pairAttributes, attachedTo: key.id, of: key.tenant)
    }

    /// Whether the token shows the public key of the key's primary version.
    package func showsPublicKey(of key: Key) -> Bool {
        versionWithoutPublicKey == 0 || versionWithoutPublicKey != key.primaryVersion?.createdAt
    }

    /// Throws `invalidRequest` unless a caller may give these values.
    package static func check(label: [UInt8]?, subject: [UInt8]? = nil) throws(KMSError) {
        guard label?.count ?? 0 <= maximumLabelBytes else {
            throw KMSError(.invalidRequest, "a label has at most \(maximumLabelBytes) bytes")
        }
        guard subject?.count ?? 0 <= maximumSubjectBytes else {
            throw KMSError(.invalidRequest, "the subject of a key has at most \(maximumSubjectBytes) bytes")
        }
    }
}

// MARK: - Stored form

extension PairAttributes {
    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]), let bits = reader.integer(UInt8.self),
            Restrictions.all.isSuperset(of: Restrictions(rawValue: bits)), let version = reader.integer(Int64.self),
            let label = reader.field(), let subject = reader.field(), reader.isAtEnd
        else { return nil }
        self.init(label: label, subject: subject, restrictions: Restrictions(rawValue: bits))
        versionWithoutPublicKey = version
    }

    package var body: [UInt8] {
        var bytes = [Self.format, restrictions.rawValue]
        bytes.append(bigEndian: UInt64(bitPattern: versionWithoutPublicKey))
        bytes.append(sized: label)
        bytes.append(sized: subject)
        return bytes
    }
}
