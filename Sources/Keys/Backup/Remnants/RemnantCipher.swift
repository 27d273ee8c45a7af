package import KeyCrypto

/// The unsealed keys of a remnant, and the manifest that they have authenticated.
package struct RemnantCipher: Sendable {
    /// The number under which a remnant's keys have the key of its chunks. No epoch has it.
    static let chunkKeyNumber: UInt32 = 0

    package let manifest: RemnantManifest
    package let manifestFile: [UInt8]
    /// The key of the chunks and the epoch keys, by number.
    package let keys: [UInt32: SharedSecret]
    private let cipher: BackupCipher

    package init(manifest file: [UInt8], keys: [UInt32: SharedSecret]) throws(BackupError) {
        guard let chunkKey = keys[Self.chunkKeyNumber] else { throw BackupError("its keys are missing") }
        self.keys = keys
        manifestFile = file
        cipher = BackupCipher(epochKey: chunkKey)
        manifest = try RemnantManifest(file: file, authenticatedBy: cipher)
    }

    /// Those that the node had when it wrote the remnant, by number.
    package var epochKeys: [UInt32: SharedSecret] { keys.filter { $0.key != Self.chunkKeyNumber } }

    /// Throws unless these are the stored bytes of the chunk that the manifest lists under this name.
    package func plaintext(of chunk: [UInt8], named name: String) throws(BackupError) -> [UInt8] {
        guard BackupCipher.name(of: chunk) == name else { throw BackupError("chunk \(name) is damaged") }
        return try cipher.open(chunk)
    }
}
