import CPKCS11
import KeyModel

/// The algorithms that the token shows, in the standard's terms.
struct PairKind: Hashable {
    static let all = [
        PairKind(.rsa2048, CKK_RSA, blockSize: 256),
        PairKind(.rsa3072, CKK_RSA, blockSize: 384),
        PairKind(.rsa4096, CKK_RSA, blockSize: 512),
        PairKind(.ecdsaP256, CKK_EC, blockSize: 64, curves: [oid(0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07)]),
        PairKind(.ecdsaP384, CKK_EC, blockSize: 96, curves: [oid(0x2B, 0x81, 0x04, 0x00, 0x22)]),
        PairKind(.ecdsaP521, CKK_EC, blockSize: 132, curves: [oid(0x2B, 0x81, 0x04, 0x00, 0x23)]),
        // A PrintableString, the OID of RFC 8410, and the older OID of GnuPG, which pkcs11-tool sends.
        PairKind(
            .ed25519, CKK_EC_EDWARDS, blockSize: 64,
            curves: [
                [0x13, 12] + Array("edwards25519".utf8), oid(0x2B, 0x65, 0x70),
                oid(0x2B, 0x06, 0x01, 0x04, 0x01, 0xDA, 0x47, 0x0F, 0x01),
            ]),
    ]

    let algorithm: Algorithm
    let keyType: UInt
    /// The length of a signature, and for RSA also of a ciphertext, in bytes.
    let blockSize: Int
    /// The values of CKA_EC_PARAMS that name the curve. Objects have the first.
    let curves: [[UInt8]]

    private init(_ algorithm: Algorithm, _ keyType: UInt, blockSize: Int, curves: [[UInt8]] = []) {
        self.algorithm = algorithm
        self.keyType = keyType
        self.blockSize = blockSize
        self.curves = curves
    }

    /// The mechanism that makes such a pair.
    var generation: UInt {
        switch keyType {
        case CKK_RSA: CKM_RSA_PKCS_KEY_PAIR_GEN
        case CKK_EC: CKM_EC_KEY_PAIR_GEN
        default: CKM_EC_EDWARDS_KEY_PAIR_GEN
        }
    }

    private static func oid(_ content: UInt8...) -> [UInt8] { [0x06, UInt8(content.count)] + content }
}
