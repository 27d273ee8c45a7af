import Bytes
import KeyCrypto
import Testing

/// The expected bytes were computed with Python's `cryptography`.
@Suite("Vault's formats")
struct VaultFormatTests {
    private let key: SharedSecret

    init() throws { key = try shared([UInt8](repeating: 7, count: 32)) }

    private func open(_ ciphertext: [UInt8], context: String? = nil, data: String = "") throws -> [UInt8] {
        try VaultCipher.decrypt(
            ciphertext, key: key, context: context.map { Array($0.utf8) }, associatedData: Array(data.utf8))
    }

    @Test func `a ciphertext opens only whole and with its associated data`() throws {
        let sealed = try #require(Hexadecimal.decode("010101010101010101010101198ded3ca11e09cbbca3093aeafde009aa4576"))
        #expect(try open(sealed, data: "row") == Array("old".utf8))
        #expect(throws: CryptoError.ciphertextRejected) { try open(sealed) }
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect((try? open(changed, data: "row")) == nil)
            #expect((try? open(Array(sealed[..<place]), data: "row")) == nil)
        }
    }

    @Test func `an empty plaintext of a derived key opens only with its context`() throws {
        let sealed = try #require(Hexadecimal.decode("0101010101010101010101019d1e7e65470c6bc2ea2b817214da1e61"))
        #expect(try open(sealed, context: "tenant") == [])
        #expect((try? open(sealed, context: "other")) == nil)
        #expect((try? open(sealed)) == nil)
    }

    @Test func `a version and its HMAC key part as they were joined`() throws {
        let joined = try VaultMaterial.join(shared([1, 2]), macKey: shared([3]))
        #expect(joined.revealed() == [1, 0, 2, 1, 2, 3])
        let parts = try VaultMaterial.split(joined)
        #expect(parts.material.revealed() == [1, 2] && parts.macKey.revealed() == [3])
        #expect(try VaultMaterial.split(VaultMaterial.join(key, macKey: nil)).macKey.revealed() == key.revealed())
        #expect(throws: CryptoError.wrapRejected) { try VaultMaterial.split(shared([1, 0, 3, 1, 2])) }
    }

    @Test func `the derived HMAC key never changes`() throws {
        let expected = "1ad16b349a09940e488c6deaa9136fa46cbda16a310b28654b580144b4329470"
        #expect(Hexadecimal.encode(try VaultMaterial.derivedMACKey(from: key).revealed()) == expected)
    }
}
