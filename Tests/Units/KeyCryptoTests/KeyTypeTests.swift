import Foundation
import KeyCrypto
import TestSupport
import Testing

@Suite struct KeyTypeTests {
    static let classic: [KeyType] = [.ed25519, .rsa(bits: 2048)] + NamedCurve.allCases.map(KeyType.ellipticCurve)

    /// The bytes with one wrong bit in each of them in turn, one byte short, one long, and none. Of the long
    /// post-quantum values the quick build damages every 17th byte.
    private func damaged(_ bytes: [UInt8]) -> [[UInt8]] {
        let step = bytes.count > 1024 ? cases(1, quick: 17) : 1
        return stride(from: 0, to: bytes.count, by: step).map { index in
            var copy = bytes
            copy[index] ^= 1 << (index % 8)
            return copy
        } + [bytes.dropLast(), bytes + [0], []]
    }

    @Test(
        "A wrong bit in any byte does not verify",
        arguments: classic + [.postQuantum(.mlDSA65), .postQuantum(.mlDSA87)])
    func signatures(type: KeyType) throws {
        let (key, message) = (try type.privateKey(type.generate()), SignatureInput(Array("order 7".utf8)))
        let (verifier, signature) = (try KeyType.publicKey(parsing: key.publicKey().encoded()), try key.sign(message))
        #expect(try verifier.isValid(signature, of: message))
        #expect(try !damaged(signature).contains { try verifier.isValid($0, of: message) })
        #expect(try !damaged(message.bytes).contains { try verifier.isValid(signature, of: SignatureInput($0)) })
    }

    @Test(
        "A damaged wrap has one error",
        arguments: [KeyType.rsa(bits: 2048), .postQuantum(.mlKEM768), .postQuantum(.xWing)])
    func transport(type: KeyType) throws {
        let (key, material) = (try type.generate(), try SharedSecret(copying: Array(1...37)))
        let wrapped = try KeyTransport.wrap(material, to: type.privateKey(key).publicKey())
        #expect(try KeyTransport.unwrap(wrapped, with: key, of: type).revealed() == material.revealed())
        for wrong in damaged(wrapped) {
            #expect(throws: CryptoError.ciphertextRejected) { try KeyTransport.unwrap(wrong, with: key, of: type) }
        }
    }

    @Test("Material is valid for its own type only") func validation() throws {
        let types = Self.classic + [.x25519, .aes256] + PostQuantumScheme.allCases.map(KeyType.postQuantum)
        for type in types {
            let material = try type.generate()
            #expect(types.filter { (try? $0.validated(material)) != nil } == [type])
            #expect(throws: CryptoError.self) { try type.validated(SharedSecret(copying: material.revealed() + [0])) }
        }
    }

    @Test("A key whose halves do not fit is refused", arguments: [KeyType.rsa(bits: 2048), .ellipticCurve(.p256)])
    func halves(type: KeyType) throws {
        var bytes = try type.generate().revealed()
        bytes[50] ^= 1
        #expect(throws: CryptoError.invalidInput("the numbers of the private key do not fit each other")) {
            try type.validated(SharedSecret(copying: bytes))
        }
    }

    @Test("X-Wing has the encodings of its draft's example") func xWing() throws {
        let der = try #require(
            Data(base64Encoded: "MDQCAQAwDQYLKwYBBAGD5i2ByHoEIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"))
        let key = try KeyType.postQuantum(.xWing).privateKey(SharedSecret(copying: Array(der)))
        let text = Data(try key.publicKey().encoded()).base64EncodedString()
        #expect(text.hasPrefix("MIIE1DANBgsrBgEEAYPmLYHIegOCBMEAb1QJigoOZBFGYUtpYLpg2GA9YvRH+atJ"))
    }

    @Test("A parsed key lives as long as its material") func lifetime() throws {
        weak var parsed: AnyObject?
        do {
            let material = try KeyType.ed25519.generate()
            parsed = try KeyType.ed25519.privateKey(material) as AnyObject
            withExtendedLifetime(material) { #expect(parsed != nil) }
        }
        #expect(parsed == nil)
    }
}
