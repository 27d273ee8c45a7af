/// The key pair by which this node receives epoch keys. It is kept sealed in one file.
package final class NodeKeys: Sendable, Redacted {
    /// Inside the directory given to `init`.
    package static let fileName = "node-key.sealed"
    /// Length of a public key in bytes.
    package static let publicKeySize = RecipientKey.publicKeySize

    private static let label = "claviger/node key/1"
    private static let seedSize = RecipientKey.seedSize

    private let path: String
    private let pair: RecipientKey
    /// To be certified by the cluster's directory.
    package var publicKey: [UInt8] { pair.publicKey }

    /// Loads the pair, or makes and stores one when there is no file. Throws `sealedFileRejected` for damage or a wrong
    /// seal.
    package init(
        directory: String, seal: any Seal, random: any RandomSource = SystemRandom()
    ) throws(CryptoError) {
        let path = directory + "/" + Self.fileName
        self.path = path
        let limit = 1024 + SecretBox.overhead
        if let record = try SecretFile.read(path, limit: limit) {
            let content = try seal.unseal(record, label: Self.label, of: path)
            guard content.count == Self.seedSize + 32 else { throw .sealedFileRejected(path: path) }
            let seed = try content.withUnsafeBytes { (bytes) throws(CryptoError) in
                try SecretBytes(copying: UnsafeRawBufferPointer(rebasing: bytes[..<Self.seedSize]))
            }
            pair = try RecipientKey(seed: seed)
            let hash = try SHA256Digest.hash(pair.publicKey)
            let expected = content.withUnsafeBytes { $0[Self.seedSize...].elementsEqual(hash) }
            guard expected else { throw .sealedFileRejected(path: path) }
        } else {
            pair = try RecipientKey(random: random)
            try store(under: seal)
        }
    }

    /// Writes the file anew with the seal's present key.
    package func store(under seal: any Seal) throws(CryptoError) {
        let content = try Self.join(pair.seed, try SHA256Digest.hash(publicKey))
        try SecretFile.replaceAndOverwrite(path, with: try seal.seal(content, label: Self.label))
    }

    /// The key with which this node signs audit heads and reports. It follows from the seed, and so needs no file.
    package func signingKey() throws(CryptoError) -> HybridSigningKey { try HybridSigningKey(seed: pair.seed) }

    /// Opens an HPKE message to this node (RFC 9180, base mode), or throws `deliveryRejected`.
    package func open(
        encapsulated: [UInt8], ciphertext: [UInt8], info: [UInt8], associatedData: [UInt8]
    ) throws(CryptoError) -> SecretBytes {
        try pair.open(encapsulated: encapsulated, ciphertext: ciphertext, info: info, associatedData: associatedData)
    }

    private static func join(_ seed: borrowing SecretBytes, _ hash: [UInt8]) throws(CryptoError) -> SecretBytes {
        try seed.withUnsafeBytes { (seed) throws(CryptoError) in
            try SecretBytes(count: seed.count + hash.count) { (output) throws(CryptoError) in
                UnsafeMutableRawBufferPointer(rebasing: output[..<seed.count]).copyMemory(from: seed)
                UnsafeMutableRawBufferPointer(rebasing: output[seed.count...]).copyBytes(from: hash)
            }
        }
    }
}
