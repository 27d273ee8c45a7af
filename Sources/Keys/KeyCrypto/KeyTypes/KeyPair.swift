/// The private half of a key pair. An operation that its type lacks throws `invalidInput`.
package protocol PrivateKey: Sendable, Redacted {
    func publicKey() throws(CryptoError) -> any PublicKey
    func sign(_ input: SignatureInput) throws(CryptoError) -> [UInt8]
    /// RSA-OAEP with this hash, also for MGF1, and no label. Every failure is `ciphertextRejected`.
    func decrypt(_ ciphertext: [UInt8], hash: OAEPHash) throws(CryptoError) -> SharedSecret
    /// The raw result of ECDH or X25519.
    func agree(with peer: any PublicKey) throws(CryptoError) -> SharedSecret
    /// A wrong ciphertext of the right length gives a wrong secret and no error (FIPS 203, implicit rejection).
    func decapsulate(_ ciphertext: [UInt8]) throws(CryptoError) -> SharedSecret
}

/// The public half of a key pair. An operation that its type lacks throws `invalidInput`.
package protocol PublicKey: Sendable {
    var type: KeyType { get }
    /// The SubjectPublicKeyInfo in DER.
    func encoded() throws(CryptoError) -> [UInt8]
    func isValid(_ signature: [UInt8], of input: SignatureInput) throws(CryptoError) -> Bool
    func encrypt(_ plaintext: SharedSecret, hash: OAEPHash) throws(CryptoError) -> [UInt8]
    func encapsulate() throws(CryptoError) -> (secret: SharedSecret, ciphertext: [UInt8])
}

extension CryptoError {
    static let unfitKey = invalidInput("a key of this algorithm has no such operation")
}
