package import KeyCrypto

extension PrivateKeyInfo {
    /// Reads a key without any framing, as Go writes it: the seed and the public key of Ed25519, or the seed of a
    /// post-quantum key. Nil for other bytes and other types.
    package init?(raw bytes: [UInt8], of type: KeyType) {
        switch type {
        case .ed25519 where bytes.count == 64:
            var seed = DERElement.head(0x04, count: 32) + bytes.prefix(32)
            defer { seed.wipe() }
            guard let key = try? PrivateKeyInfo(.ed25519, key: seed[...], publicKey: bytes[32...]) else { return nil }
            self = key
        case .postQuantum(let scheme):
            guard let key = try? PrivateKeyInfo(.postQuantum(scheme), key: bytes[...]) else { return nil }
            self = key
        default:
            return nil
        }
    }
}
