import Bytes
import Crypto
import FoundationEssentials

/// The schemes that swift-crypto has and OpenSSL 3.0 lacks. Their keys have fixed lengths, so each encoding in DER is a
/// constant prefix before the seed or the public key.
package enum PostQuantumScheme: Hashable, Sendable, CaseIterable {
    case mlDSA65, mlDSA87, mlKEM768, mlKEM1024, xWing

    /// Lengths in bytes. Signature schemes have no ciphertext.
    package var sizes: (seed: Int, publicKey: Int, ciphertext: Int?) {
        switch self {
        case .mlDSA65: (32, 1952, nil)
        case .mlDSA87: (32, 2592, nil)
        case .mlKEM768: (64, 1184, 1088)
        case .mlKEM1024: (64, 1568, 1568)
        case .xWing: (32, 1216, 1120)
        }
    }

    /// NIST's identifiers are below 2.16.840.1.101.3.4; X-Wing has 1.3.6.1.4.1.62253.25722 in its draft.
    private var algorithmIdentifier: [UInt8] {
        let nist: [UInt8] = [0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04]
        let identifier: [UInt8] =
            switch self {
            case .mlDSA65: nist + [3, 18]
            case .mlDSA87: nist + [3, 19]
            case .mlKEM768: nist + [4, 2]
            case .mlKEM1024: nist + [4, 3]
            case .xWing: [0x2B, 0x06, 0x01, 0x04, 0x01, 0x83, 0xE6, 0x2D, 0x81, 0xC8, 0x7A]
            }
        return Self.element(0x30, Self.element(0x06, identifier))
    }

    /// PKCS #8 up to the seed.
    package var privatePrefix: [UInt8] {
        let choice = self == .xWing ? [] : Self.element(0x80, [], rest: sizes.seed)
        let key = Self.element(0x04, choice, rest: sizes.seed)
        return Self.element(0x30, Self.element(0x02, [0]) + algorithmIdentifier + key, rest: sizes.seed)
    }

    /// SubjectPublicKeyInfo up to the key.
    fileprivate var publicPrefix: [UInt8] {
        Self.element(0x30, algorithmIdentifier + Self.element(0x03, [0], rest: sizes.publicKey), rest: sizes.publicKey)
    }

    /// An element of DER without its last `rest` bytes. None here has 128 to 255 bytes.
    private static func element(_ tag: UInt8, _ content: [UInt8], rest: Int = 0) -> [UInt8] {
        let count = content.count + rest
        let length: [UInt8] = count < 128 ? [UInt8(count)] : [0x82] + [UInt8](bigEndian: UInt16(count))
        return [tag] + length + content
    }

    func generate() throws(CryptoError) -> SharedSecret {
        let prefix = privatePrefix
        return SharedSecret(
            try SecretBytes(count: prefix.count + sizes.seed) { (bytes) throws(CryptoError) in
                try SystemRandom().fill(bytes)
                bytes.copyBytes(from: prefix)
            })
    }
}

/// A seed that is expanded for each operation: the expanded key is large, and not in locked memory.
struct PostQuantumPrivateKey: PrivateKey {
    private let scheme: PostQuantumScheme
    private let material: SharedSecret

    init(_ scheme: PostQuantumScheme, material: SharedSecret) throws(CryptoError) {
        let prefix = scheme.privatePrefix
        guard material.count == prefix.count + scheme.sizes.seed, material.withUnsafeBytes({ $0.starts(with: prefix) })
        else {
            throw .invalidInput("the material is no private key of this algorithm, as PKCS #8 with the seed alone")
        }
        self.scheme = scheme
        self.material = material
    }

    private func withSeed<R>(_ body: (UnsafeRawBufferPointer) throws -> R) throws(CryptoError) -> R {
        try mapErrors(to: .libraryFailure("\(scheme)")) {
            try material.withUnsafeBytes { try body(UnsafeRawBufferPointer(rebasing: $0.suffix(scheme.sizes.seed))) }
        }
    }

    func publicKey() throws(CryptoError) -> any PublicKey {
        let raw = try withSeed { seed -> Data in
            switch scheme {
            case .mlDSA65: try MLDSA65.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey.rawRepresentation
            case .mlDSA87: try MLDSA87.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey.rawRepresentation
            case .mlKEM768:
                try MLKEM768.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey.rawRepresentation
            case .mlKEM1024:
                try MLKEM1024.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey.rawRepresentation
            case .xWing:
                try XWingMLKEM768X25519.PrivateKey(seedRepresentation: seed, publicKey: nil).publicKey.rawRepresentation
            }
        }
        return PostQuantumPublicKey(scheme: scheme, raw: Array(raw))
    }

    func sign(_ input: SignatureInput) throws(CryptoError) -> [UInt8] {
        let message = try input.wholeMessage()
        let signature = try withSeed { seed -> Data in
            switch scheme {
            case .mlDSA65: try MLDSA65.PrivateKey(seedRepresentation: seed, publicKey: nil).signature(for: message)
            case .mlDSA87: try MLDSA87.PrivateKey(seedRepresentation: seed, publicKey: nil).signature(for: message)
            case .mlKEM768, .mlKEM1024, .xWing: throw CryptoError.unfitKey
            }
        }
        return Array(signature)
    }

    func decapsulate(_ ciphertext: [UInt8]) throws(CryptoError) -> SharedSecret {
        let key = try withSeed { seed -> any KEMPrivateKey in
            switch scheme {
            case .mlKEM768: try MLKEM768.PrivateKey(seedRepresentation: seed, publicKey: nil)
            case .mlKEM1024: try MLKEM1024.PrivateKey(seedRepresentation: seed, publicKey: nil)
            case .xWing: try XWingMLKEM768X25519.PrivateKey(seedRepresentation: seed, publicKey: nil)
            case .mlDSA65, .mlDSA87: throw CryptoError.unfitKey
            }
        }
        return try mapErrors(to: .ciphertextRejected) { try key.decapsulate(Data(ciphertext)).locked() }
    }

    func decrypt(_ ciphertext: [UInt8], hash: OAEPHash) throws(CryptoError) -> SharedSecret { throw .unfitKey }

    func agree(with peer: any PublicKey) throws(CryptoError) -> SharedSecret { throw .unfitKey }
}

struct PostQuantumPublicKey: PublicKey {
    let scheme: PostQuantumScheme
    let raw: [UInt8]

    var type: KeyType { .postQuantum(scheme) }

    func encoded() -> [UInt8] { scheme.publicPrefix + raw }

    func isValid(_ signature: [UInt8], of input: SignatureInput) throws(CryptoError) -> Bool {
        let message = try input.wholeMessage()
        return try mapErrors(to: .invalidInput("the public key is not sound")) {
            switch scheme {
            case .mlDSA65: try MLDSA65.PublicKey(rawRepresentation: raw).isValidSignature(signature, for: message)
            case .mlDSA87: try MLDSA87.PublicKey(rawRepresentation: raw).isValidSignature(signature, for: message)
            case .mlKEM768, .mlKEM1024, .xWing: throw CryptoError.unfitKey
            }
        }
    }

    func encapsulate() throws(CryptoError) -> (secret: SharedSecret, ciphertext: [UInt8]) {
        try mapErrors(to: .invalidInput("the public key is not sound")) {
            let result =
                switch scheme {
                case .mlKEM768: try MLKEM768.PublicKey(rawRepresentation: raw).encapsulate()
                case .mlKEM1024: try MLKEM1024.PublicKey(rawRepresentation: raw).encapsulate()
                case .xWing: try XWingMLKEM768X25519.PublicKey(rawRepresentation: raw).encapsulate()
                case .mlDSA65, .mlDSA87: throw CryptoError.unfitKey
                }
            return (try result.sharedSecret.locked(), Array(result.encapsulated))
        }
    }

    func encrypt(_ plaintext: SharedSecret, hash: OAEPHash) throws(CryptoError) -> [UInt8] { throw .unfitKey }
}

extension PostQuantumPublicKey {
    init?(der: [UInt8]) {
        let found = PostQuantumScheme.allCases.first { der.dropLast($0.sizes.publicKey).elementsEqual($0.publicPrefix) }
        guard let found else { return nil }
        self.init(scheme: found, raw: der.suffix(found.sizes.publicKey))
    }
}

extension SymmetricKey {
    fileprivate func locked() throws -> SharedSecret {
        try withUnsafeBytes { SharedSecret(try SecretBytes(copying: $0)) }
    }
}

/// Turns the errors of swift-crypto into `failure`.
private func mapErrors<R>(to failure: CryptoError, _ body: () throws -> R) throws(CryptoError) -> R {
    do {
        return try body()
    } catch {
        throw error as? CryptoError ?? failure
    }
}
