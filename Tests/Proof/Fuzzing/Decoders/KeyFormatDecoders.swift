import Foundation
import KeyCrypto
import KeyFormats
import TextArmor

/// Keys as people bring them. What is read must be read again, unchanged, in the form that nodes store.
enum KeyFormatDecoders {
    static let all = [keyFile, printed]

    private static let keyFile = FuzzedDecoder(
        "key-file", from: "an operator's file, or a caller's wrap", hasFixedSeeds: false,
        seeds: {
            let types: [KeyType] = [.ellipticCurve(.p256), .ed25519, .postQuantum(.mlKEM768)]
            let keys = try types.map { try $0.generate().revealed() }
            let pem = "-----BEGIN PRIVATE KEY-----\n\(Data(keys[0]).base64EncodedString())\n-----END PRIVATE KEY-----\n"
            return keys + [Array(pem.utf8)]
        },
        examine: { input in
            let file = KeyFile(input, path: "key")
            if let key = try? file.privateKey() {
                let again = try? KeyFile.privateKey(wrapped: key.material)
                guard again?.type == key.type, again?.material.revealed() == key.material.revealed() else {
                    throw FuzzFinding("a private key changes when it is read again")
                }
                return .accepted
            }
            guard let key = try? file.publicKey() else { return .refused }
            guard try KeyFile(key.der, path: "key").publicKey() == key else {
                throw FuzzFinding("a public key changes when it is read again")
            }
            return .accepted
        })

    private static let printed = FuzzedDecoder(
        "printed-bytes", from: "an operator's file",
        seeds: {
            ["00ff10\r\n", "-_8Q\n", "version 2\nciphertext AP8Q\n", #"{"ciphertext": "AP8Q", "version": 2}"#]
                .map { Array($0.utf8) }
        },
        examine: { input in
            for encoding in [nil] + SymmetricMaterial.Encoding.allCases.map(Optional.some) {
                let material = try? SymmetricMaterial(input, path: "key", encoding: encoding, isAES: false)
                if encoding == nil, material?.bytes != input { throw FuzzFinding("a secret was decoded unasked") }
            }
            guard let printed = PrintedBytes.decode(input, fields: ["ciphertext"]) else { return .refused }
            guard Base64.decode(Data(printed.bytes).base64EncodedString()) == printed.bytes else {
                throw FuzzFinding("other bytes come back from base64")
            }
            return .accepted
        })
}
