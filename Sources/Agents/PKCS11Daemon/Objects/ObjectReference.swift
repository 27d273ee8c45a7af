import Bytes
import Sovereignty

/// What a handle stands for. The library keeps it, so it outlives the daemon. A host can forge one, so it gives no
/// right.
package enum TokenReference: Hashable, Sendable {
    case ofPair(ObjectReference)
    /// A certificate that belongs to no pair, by the last part of its name.
    case issuer(name: String)

    /// It stands where a pair has its key, version, date and class. No version has the number zero.
    private static let issuerPrefix = [UInt8](repeating: 0, count: 28) + [4]

    init?(decoding bytes: [UInt8]) {
        if let object = ObjectReference(decoding: bytes) {
            self = .ofPair(object)
            return
        }
        let name = String(decoding: bytes.dropFirst(Self.issuerPrefix.count).dropLast(), as: UTF8.self)
        self = .issuer(name: name)
        guard NameRules.isKeyPart(name), encoded == bytes else { return nil }
    }

    var encoded: [UInt8] {
        switch self {
        case .ofPair(let object): object.encoded
        // The library ends handles by a prefix, so one name must not be the beginning of another.
        case .issuer(let name): Self.issuerPrefix + name.utf8 + [0]
        }
    }
}

/// One of the objects of a key pair.
package struct ObjectReference: Hashable, Sendable {
    /// Which of a version's objects is meant.
    package enum Kind: Hashable, Sendable {
        case certificate(sha256: [UInt8])
        case publicKey
        case privateKey
    }

    /// One version of a key. After a restore its number can stand for another version, which has another date.
    package struct Version: Hashable, Sendable {
        let keyID: [UInt8]
        let number: UInt32
        /// Milliseconds since 1970.
        let createdAt: Int64

        package init(keyID: [UInt8], number: UInt32, createdAt: Int64) {
            self.keyID = keyID
            self.number = number
            self.createdAt = createdAt
        }

        /// What the references to this version's objects begin with. Those of the whole key begin with `keyID`.
        var prefix: [UInt8] { keyID + [UInt8](bigEndian: number) + [UInt8](bigEndian: createdAt) }

        /// What the references to this version's certificates begin with.
        var certificatePrefix: [UInt8] { prefix + [1] }
    }

    let version: Version
    let kind: Kind
    /// The last part of the key's name.
    let name: String

    package init(_ kind: Kind, of version: Version, name: String) {
        self.version = version
        self.kind = kind
        self.name = name
    }

    init?(decoding bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        // Version zero would stand for whichever version is the primary one, and date zero for any date.
        guard let keyID = reader.take(16), let number = reader.integer(UInt32.self), number > 0,
            let createdAt = reader.integer(Int64.self), createdAt != 0
        else { return nil }
        version = Version(keyID: keyID, number: number, createdAt: createdAt)
        switch reader.integer(UInt8.self) {
        case 1:
            guard let digest = reader.take(32) else { return nil }
            kind = .certificate(sha256: digest)
        case 2: kind = .publicKey
        case 3: kind = .privateKey
        default: return nil
        }
        name = String(decoding: bytes.suffix(reader.remaining), as: UTF8.self)
        guard NameRules.isKeyPart(name) else { return nil }
    }

    var encoded: [UInt8] {
        switch kind {
        case .certificate(let digest): version.certificatePrefix + digest + name.utf8
        case .publicKey: version.prefix + [2] + name.utf8
        case .privateKey: version.prefix + [3] + name.utf8
        }
    }
}
