import Crypto
import FoundationEssentials

/// A key pair that receives secrets by HPKE in base mode (RFC 9180) with X-Wing (ML-KEM-768 and X25519). The seed
/// lives in locked memory, and is expanded for each use.
package final class RecipientKey: Sendable, Redacted {
    /// The length of a public key in bytes.
    package static let publicKeySize = 1216

    static let seedSize = 32
    static let encapsulatedSize = 1120
    private static let ciphersuite = HPKE.Ciphersuite.XWingMLKEM768X25519_SHA256_AES_GCM_256

    let seed: SecretBytes
    package let publicKey: [UInt8]

    /// Draws a new pair.
    package convenience init(random: any RandomSource = SystemRandom()) throws(CryptoError) {
        try self.init(seed: random.secret(Self.seedSize))
    }

    init(seed: consuming SecretBytes) throws(CryptoError) {
        do {
            publicKey = try [UInt8](Self.privateKey(seed).publicKey.rawRepresentation)
        } catch {
            throw .libraryFailure("X-Wing key pair")
        }
        self.seed = seed
    }

    /// Encrypts a secret to a public key. Returns the encapsulated key, followed by the ciphertext.
    static func seal(
        _ secret: borrowing SecretBytes, to publicKey: [UInt8], info: [UInt8], associatedData: [UInt8]
    ) throws(CryptoError) -> [UInt8] {
        guard publicKey.count == publicKeySize,
            let recipient = try? XWingMLKEM768X25519.PublicKey(rawRepresentation: publicKey),
            var sender = try? HPKE.Sender(recipientKey: recipient, ciphersuite: ciphersuite, info: Data(info))
        else { throw .invalidInput("receiver public key") }
        do {
            let ciphertext = try secret.withUnsafeBytes { bytes in
                try sender.seal(bytes.bindMemory(to: UInt8.self), authenticating: associatedData)
            }
            return [UInt8](sender.encapsulatedKey) + [UInt8](ciphertext)
        } catch {
            throw .libraryFailure("HPKE")
        }
    }

    /// Opens a message to this key, or throws `deliveryRejected`.
    func open(
        encapsulated: [UInt8], ciphertext: [UInt8], info: [UInt8], associatedData: [UInt8]
    ) throws(CryptoError) -> SecretBytes {
        do {
            var recipient = try HPKE.Recipient(
                privateKey: Self.privateKey(seed), ciphersuite: Self.ciphersuite, info: Data(info),
                encapsulatedKey: Data(encapsulated))
            var opened = try recipient.open(ciphertext, authenticating: associatedData)
            defer { opened.resetBytes(in: opened.startIndex..<opened.endIndex) }
            return try SecretBytes(count: opened.count) { $0.copyBytes(from: opened) }
        } catch {
            throw .deliveryRejected
        }
    }

    private static func privateKey(_ seed: borrowing SecretBytes) throws -> XWingMLKEM768X25519.PrivateKey {
        try seed.withUnsafeBytes { bytes in
            try XWingMLKEM768X25519.PrivateKey(seedRepresentation: bytes.bindMemory(to: UInt8.self), publicKey: nil)
        }
    }
}
