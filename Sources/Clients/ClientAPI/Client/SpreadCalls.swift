/// The calls that a client with a `Balance` spreads over holders: the uses of keys.
///
/// Reads of secrets, public keys and metadata stay with one holder. Holders apply a write one after the other, so such
/// reads would otherwise alternate between its old and new state.
enum SpreadCalls {
    /// The paths of their methods.
    static let methods: Set<String> = {
        let ciphers = [KeyMethod.encrypt, KeyMethod.decrypt, KeyMethod.encryptBatch, KeyMethod.decryptBatch]
        let others: [CryptoMethod] = [
            .sign, .verify, .generateMac, .verifyMac, .asymmetricEncrypt, .asymmetricDecrypt, .deriveSharedSecret,
            .encapsulate, .decapsulate, .generateDataKey, .generateDataKeyPair, .generateRandom, .reEncrypt,
        ]
        return Set(ciphers + others.map(\.path))
    }()
}
