/// The algorithm of a key or of an operation.
package enum KMIPAlgorithm: UInt32, KMIPEnumeration {
    case des = 0x01
    case tripleDES, aes, rsa, dsa, ecdsa, hmacSHA1, hmacSHA224, hmacSHA256, hmacSHA384, hmacSHA512, hmacMD5, dh, ecdh
    case ecmqv
    case blowfish = 0x10
    case camellia, cast5, idea, mars, rc2, rc4, rc5, skipjack, twofish, ec, oneTimePad, chacha20, poly1305
    case chacha20Poly1305, sha3Size224
    case sha3Size256 = 0x20
    case sha3Size384, sha3Size512, hmacSHA3Size224, hmacSHA3Size256, hmacSHA3Size384, hmacSHA3Size512, shake128,
        shake256, aria, seed, sm2
    case sm3, sm4, gostR34102012, gostR34112012
    case gostR34132015 = 0x30
    case gost2814789, xmss, sphincs256, mceliece, mceliece6960119, mceliece8192128, ed25519, ed448

    package static let tag = TTLVTag.cryptographicAlgorithm

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x19: .v10
        case 0x1A: .v12
        case 0x1B: .v13
        case ...0x28: .v14
        default: .v20
        }
    }
}

/// The mode of a block cipher.
package enum KMIPBlockCipherMode: UInt32, KMIPEnumeration {
    case cbc = 0x01
    case ecb, pcbc, cfb, ofb, ctr, cmac, ccm, gcm, cbcMAC, xts, aesKeyWrapPadding, nistKeyWrap, x9102Aeskw, x9102Tdkw
    case x9102Akw1 = 0x10
    case x9102Akw2, aead

    package static let tag = TTLVTag.blockCipherMode

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x11: .v10
        default: .v14
        }
    }
}

/// The padding of a block cipher or of RSA.
package enum KMIPPadding: UInt32, KMIPEnumeration {
    case noPadding = 0x01
    case oaep, pkcs5, ssl3, zeros, ansiX923, iso10126, pkcs1v15, x931, pss

    package static let tag = TTLVTag.paddingMethod
}

/// A hash function.
package enum KMIPHashingAlgorithm: UInt32, KMIPEnumeration {
    case md2 = 0x01
    case md4, md5, sha1, sha224, sha256, sha384, sha512, ripemd160, tiger, whirlpool, sha512Size224, sha512Size256,
        sha3Size224
    case sha3Size256
    case sha3Size384 = 0x10
    case sha3Size512

    package static let tag = TTLVTag.hashingAlgorithm

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x0B: .v10
        case ...0x0D: .v12
        default: .v14
        }
    }
}

/// A signature scheme together with its hash function.
package enum KMIPSignatureAlgorithm: UInt32, KMIPEnumeration {
    case md2WithRSAEncryption = 0x01
    case md5WithRSAEncryption, sha1WithRSAEncryption, sha224WithRSAEncryption, sha256WithRSAEncryption
    case sha384WithRSAEncryption, sha512WithRSAEncryption, rsassaPSS, dsaWithSHA1, dsaWithSHA224, dsaWithSHA256
    case ecdsaWithSHA1, ecdsaWithSHA224, ecdsaWithSHA256, ecdsaWithSHA384
    case ecdsaWithSHA512 = 0x10
    case sha3Size256WithRSAEncryption, sha3Size384WithRSAEncryption, sha3Size512WithRSAEncryption

    package static let tag = TTLVTag.digitalSignatureAlgorithm

    package var introduced: KMIPVersion {
        switch rawValue {
        case ...0x10: .v11
        default: .v14
        }
    }
}

/// The bits of a Cryptographic Usage Mask that every version has. Other bits are kept.
package struct KMIPUsageMask: OptionSet, Hashable, Sendable {
    package let rawValue: Int32

    package init(rawValue: Int32) { self.rawValue = rawValue }

    package static let sign = Self(rawValue: 0x0001)
    package static let verify = Self(rawValue: 0x0002)
    package static let encrypt = Self(rawValue: 0x0004)
    package static let decrypt = Self(rawValue: 0x0008)
    package static let wrapKey = Self(rawValue: 0x0010)
    package static let unwrapKey = Self(rawValue: 0x0020)
    package static let export = Self(rawValue: 0x0040)
    package static let macGenerate = Self(rawValue: 0x0080)
    package static let macVerify = Self(rawValue: 0x0100)
    package static let deriveKey = Self(rawValue: 0x0200)
    package static let contentCommitment = Self(rawValue: 0x0400)
    package static let keyAgreement = Self(rawValue: 0x0800)
    package static let certificateSign = Self(rawValue: 0x1000)
    package static let crlSign = Self(rawValue: 0x2000)
}
