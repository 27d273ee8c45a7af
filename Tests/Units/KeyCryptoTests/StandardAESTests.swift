import Bytes
import KeyCrypto
import Testing

@Suite("Standard modes of AES")
struct StandardAESTests {
    private static func bytes(_ text: String) throws -> [UInt8] { try #require(Hexadecimal.decode(text)) }

    /// The first blocks of NIST SP 800-38A, F.2.1, F.2.3 and F.2.5.
    @Test(arguments: [
        ("2b7e151628aed2a6abf7158809cf4f3c", "7649abac8119b246cee98e9b12e9197d"),
        ("8e73b0f7da0e6452c810f32b809079e562f8ead2522c6b7b", "4f021db243bc633d7178183a9fa071e8"),
        ("603deb1015ca71be2b73aef0857d77811f352c073b6108d72d9810a30914dff4", "f58c4c04d6e5f1ba779eabfb5f7bfbd6"),
    ])
    func `CBC gives the published answers`(key: String, block: String) throws {
        let ciphertext = try StandardAES.cbc.encrypt(
            Self.bytes("6bc1bee22e409f96e93d7e117393172a"), key: SharedSecret(copying: Self.bytes(key)),
            iv: Array(0..<16))
        #expect(ciphertext.count == 32 && Hexadecimal.encode(Array(ciphertext.prefix(16))) == block)
    }

    @Test(arguments: KnownAnswerTests.sealed)
    func `GCM gives the published answers, and refuses each changed byte`(known: KnownAnswerTests.Sealed) throws {
        let mode = StandardAES.gcm(associatedData: try Self.bytes(known.authenticated))
        let key = try SharedSecret(copying: Self.bytes(known.key))
        let iv = try Self.bytes(known.nonce)
        let ciphertext = try mode.encrypt(Self.bytes(known.plaintext), key: key, iv: iv)
        #expect(Hexadecimal.encode(ciphertext) == known.ciphertext + known.tag)
        for place in ciphertext.indices {
            var changed = ciphertext
            changed[place] ^= 1
            #expect(throws: CryptoError.ciphertextRejected) { try mode.decrypt(changed, key: key, iv: iv) }
        }
    }

    @Test(arguments: [128, 192, 256], [StandardAES.cbc, .gcm(associatedData: [1])])
    func `every length comes back, and a cut ciphertext or IV is rejected`(bits: Int, mode: StandardAES) throws {
        let key = try KeyType.rawAES(bits: bits).generate()
        let iv = [UInt8](repeating: 7, count: mode.ivSize)
        for count in [0, 1, 15, 16, 17, StandardAES.maximumBytes] {
            let plaintext = [UInt8](repeating: 9, count: count)
            let ciphertext = try mode.encrypt(plaintext, key: key, iv: iv)
            let opened = try mode.decrypt(ciphertext, key: key, iv: iv)
            #expect(opened == plaintext)
            for (body, vector) in [(Array(ciphertext.dropLast()), iv), (ciphertext, []), ([], iv)] {
                #expect(throws: CryptoError.ciphertextRejected) { try mode.decrypt(body, key: key, iv: vector) }
            }
        }
        #expect(throws: CryptoError.invalidInput("the IV must have \(iv.count) bytes")) {
            try mode.encrypt([1], key: key, iv: iv + [0])
        }
    }
}
