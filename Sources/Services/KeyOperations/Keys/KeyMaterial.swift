import Audit
import Bytes
package import KeyCrypto
package import KeyModel
import KeyReplication
import ServiceCore
import Synchronization

/// Makes the material of new keys and versions.
package enum KeyMaterial {
    /// RSA keys that were finished after their caller had left, and that nobody has seen. The next call takes one: a
    /// client whose attempts are shorter than the search would otherwise never get a key.
    private static let spares = Mutex<[KeyType: SharedSecret]>([:])

    /// New material for a key with these settings.
    package static func generate(_ algorithm: Algorithm, for name: KeyName, settings: TransitSettings)
        async throws(KMSError) -> SharedSecret
    {
        guard settings.macKeySize != 0 else { return try await generate(algorithm, for: name) }
        return try mapCryptoErrors { SharedSecret(try SystemRandom().secret(Int(settings.macKeySize))) }
    }

    /// New material, made in the turn of the key's tenant.
    static func generate(_ algorithm: Algorithm, for name: KeyName) async throws(KMSError) -> SharedSecret {
        let type = algorithm.keyType
        if type.isSymmetric { return try mapCryptoErrors { try type.generate() } }
        guard case .rsa = type else {
            return try await WorkerPool.operations.run(for: name, cost: type.cost) { _ in try type.generate() }
        }
        return try await WorkerPool.primes.run(for: name, cost: type.cost) { caller in
            let material = try Self.spares.withLock { $0.removeValue(forKey: type) } ?? type.generate()
            guard caller.isCancelled else { return material }
            Self.spares.withLock { $0[type] = material }
            throw KMSError.abandoned
        }
    }

}

extension Algorithm {
    /// How the material of this algorithm is stored and used.
    package var keyType: KeyType {
        switch self {
        case .aes256: .aes256
        case .hmacSHA256: .hmac(.sha256)
        case .hmacSHA384: .hmac(.sha384)
        case .hmacSHA512: .hmac(.sha512)
        case .rsa2048: .rsa(bits: 2048)
        case .rsa3072: .rsa(bits: 3072)
        case .rsa4096: .rsa(bits: 4096)
        case .ecdsaP256, .ecdhP256: .ellipticCurve(.p256)
        case .ecdsaP384, .ecdhP384: .ellipticCurve(.p384)
        case .ecdsaP521, .ecdhP521: .ellipticCurve(.p521)
        case .ecdsaSecp256k1: .ellipticCurve(.secp256k1)
        case .ed25519: .ed25519
        case .x25519: .x25519
        case .mlDSA65: .postQuantum(.mlDSA65)
        case .mlDSA87: .postQuantum(.mlDSA87)
        case .mlKEM768: .postQuantum(.mlKEM768)
        case .mlKEM1024: .postQuantum(.mlKEM1024)
        case .xWing: .postQuantum(.xWing)
        case .rawAES128: .rawAES(bits: 128)
        case .rawAES192: .rawAES(bits: 192)
        case .rawAES256: .rawAES(bits: 256)
        case .secret: .secret
        }
    }
}

extension KeyType {
    /// An operation's weight in the fair queue: roughly its time in tenths of a millisecond.
    var cost: Int {
        switch self {
        case .aes256, .hmac, .ed25519, .x25519, .ellipticCurve(.p256), .rawAES, .secret: 1
        case .ellipticCurve, .postQuantum: 8
        case .rsa(let bits): (bits / 1024) * (bits / 1024) * (bits / 1024)
        }
    }

    /// The weight of an operation that also hashes so many bytes.
    package func cost(forBytes bytes: Int) -> Int { cost + bytes / 32_768 }
}
