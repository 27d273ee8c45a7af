import KeyCrypto
import KeyModel

/// One of the two keys that the wrap of a version leads to.
package enum VersionPart: Hashable, Sendable {
    case material
    /// The key of the transit engine's HMACs, which every version has.
    case macKey

    func extract(from opened: SharedSecret, _ version: KeyVersion, of key: Key) throws(KMSError) -> SharedSecret {
        do throws(CryptoError) {
            if version.isFromVault {
                let parts = try VaultMaterial.split(opened)
                return self == .material ? parts.material : parts.macKey
            }
            if self == .material || key.purpose == .mac { return opened }
            return try VaultMaterial.derivedMACKey(from: opened)
        } catch {
            throw KMSError(.corruption, "the key's material cannot be opened", cause: error)
        }
    }
}
