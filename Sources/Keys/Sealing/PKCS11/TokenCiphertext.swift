import Bytes
import CPKCS11

/// The keys that can be a seal, the preferred kind first.
enum TokenKeyKind: UInt8, CaseIterable {
    case aes = 1
    case rsa
}

/// How a root key is encrypted under a token's key. The keyring authenticates the result, so a mechanism need not. The
/// numbers are stored.
enum Mechanism: UInt8, CaseIterable {
    case aesGCM = 1
    case aesCBC, oaepSHA256, oaepSHA1
    /// GCM with an IV of 16 bytes, which only a token chooses. Version 0.2 does not know it.
    case aesGCMLongIV

    /// Length of GCM's tag in bytes.
    static let tagSize = 16

    var keyKind: TokenKeyKind { ivSize > 0 ? .aes : .rsa }

    var ivSize: Int {
        switch self {
        case .aesGCM: 12
        case .aesCBC, .aesGCMLongIV: 16
        case .oaepSHA256, .oaepSHA1: 0
        }
    }

    /// Lends the mechanism with its parameters. A token may overwrite `iv`. An empty one has GCM choose the IV.
    func with<Value>(iv: inout [UInt8], _ body: (inout CK_MECHANISM) -> Value) -> Value {
        func lend(_ type: CK_MECHANISM_TYPE, _ bytes: UnsafeMutableRawBufferPointer) -> Value {
            var mechanism = CK_MECHANISM(
                mechanism: type, pParameter: bytes.baseAddress, ulParameterLen: CK_ULONG(bytes.count))
            return body(&mechanism)
        }
        return iv.withUnsafeMutableBufferPointer { iv in
            switch self {
            case .aesCBC: return lend(CKM_AES_CBC, UnsafeMutableRawBufferPointer(iv))
            case .aesGCM, .aesGCMLongIV:
                // Luna makes 16 bytes if no length is asked for, and only newer firmware accepts a length.
                let leavesLengthOpen = iv.isEmpty && self == .aesGCMLongIV
                var parameters = CK_GCM_PARAMS(
                    pIv: iv.isEmpty ? nil : iv.baseAddress, ulIvLen: CK_ULONG(iv.count),
                    ulIvBits: leavesLengthOpen ? 0 : CK_ULONG(ivSize * 8), pAAD: nil, ulAADLen: 0,
                    ulTagBits: CK_ULONG(Self.tagSize * 8))
                return withUnsafeMutableBytes(of: &parameters) { lend(CKM_AES_GCM, $0) }
            case .oaepSHA256, .oaepSHA1:
                var parameters = CK_RSA_PKCS_OAEP_PARAMS(
                    hashAlg: self == .oaepSHA1 ? CKM_SHA_1 : CKM_SHA256,
                    mgf: self == .oaepSHA1 ? CKG_MGF1_SHA1 : CKG_MGF1_SHA256, source: CKZ_DATA_SPECIFIED,
                    pSourceData: nil, ulSourceDataLen: 0)
                return withUnsafeMutableBytes(of: &parameters) { lend(CKM_RSA_PKCS_OAEP, $0) }
            }
        }
    }
}

/// A root key under a token's key, as a slot of the keyring has it. Layout: `docs/reference/formats.md`.
struct TokenCiphertext {
    let mechanism: Mechanism
    let iv: [UInt8]
    let body: [UInt8]

    var encoded: [UInt8] { [mechanism.rawValue] + iv + body }
}

extension TokenCiphertext {
    init(parsing bytes: [UInt8]) throws(SealError) {
        var reader = ByteReader(bytes)
        guard let mechanism = reader.integer(UInt8.self).flatMap(Mechanism.init),
            let iv = reader.take(mechanism.ivSize), let body = reader.take(reader.remaining)
        else { throw SealError(.refused, "the root key was wrapped in a way that this release does not support") }
        self.init(mechanism: mechanism, iv: iv, body: body)
    }
}
