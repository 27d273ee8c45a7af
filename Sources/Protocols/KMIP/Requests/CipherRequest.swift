import KeyOperations
import TTLV

/// What Encrypt or Decrypt asks for. The service takes and gives a tag of GCM at the end of the ciphertext.
struct CipherRequest: Sendable {
    /// The fields that Encrypt, Decrypt and Sign have in common.
    static let commonFields: [TTLVTag] = [
        .uniqueIdentifier, .cryptographicParameters, .data, .correlationValue, .initIndicator, .finalIndicator,
    ]
    private static let fields = commonFields + [.ivCounterNonce, .authenticatedEncryptionAdditionalData]
    private static let nonceLength = 12

    let cipher: ObjectCipher
    let data: [UInt8]

    static func encrypt(_ payload: TTLVItem) throws -> Self {
        try payload.allowOnly(fields)
        let parameters = try CryptographicParameters(of: payload)
        let request = try read(payload, with: parameters)
        switch request.cipher {
        case .gcm(let iv?, _) where iv.count != nonceLength:
            throw KMIPFailure.unsupported("GCM with this length of IV", instead: "use \(nonceLength) bytes")
        case .cbc(.some), .gcm(.some, _):
            guard try !parameters.wantsRandomIV() else {
                throw KMIPFailure(.invalidField, "the request has both Random IV and an IV: leave out one of them")
            }
        default: break
        }
        return request
    }

    static func decrypt(_ payload: TTLVItem, in version: KMIPVersion) throws -> Self {
        try payload.allowOnly(fields + [.authenticatedEncryptionTag])
        let request = try read(payload, with: CryptographicParameters(of: payload))
        let tag = try payload.optional(.authenticatedEncryptionTag)?.bytes()
        guard case .gcm = request.cipher else {
            guard tag?.isEmpty ?? true else { throw KMIPFailure(.invalidField, "only GCM checks a tag") }
            if case .cbc(nil) = request.cipher { throw KMIPFailure(.invalidMessage, "Decrypt with CBC needs the IV") }
            return request
        }
        if tag == nil, version < .v14 { return request }
        // The end of Data must not make up for a short tag. The service refuses an empty ciphertext like any other
        // forgery, after it has authorized the caller.
        guard let tag, tag.count == CryptographicParameters.tagLength else {
            return Self(cipher: request.cipher, data: [])
        }
        return Self(cipher: request.cipher, data: request.data + tag)
    }

    /// Some clients leave out a field that is empty, and others send an empty one for none.
    private static func read(_ payload: TTLVItem, with parameters: CryptographicParameters) throws -> Self {
        let iv = try payload.optional(.ivCounterNonce)?.bytes() ?? []
        let associatedData = try payload.optional(.authenticatedEncryptionAdditionalData)?.bytes() ?? []
        return Self(
            cipher: try parameters.cipher(iv: iv.isEmpty ? nil : iv, associatedData: associatedData),
            data: try payload.optional(.data)?.bytes() ?? [])
    }

    /// The fields that follow the identifier in the answer to Encrypt. The tag has its own from KMIP 1.4 on.
    func answer(with ciphertext: ObjectCiphertext, in version: KMIPVersion) -> [TTLVItem] {
        let iv = ciphertext.drawnIV.map { [TTLVItem.bytes(.ivCounterNonce, $0)] } ?? []
        guard case .gcm = cipher, version >= .v14 else { return [.bytes(.data, ciphertext.bytes)] + iv }
        let body = Array(ciphertext.bytes.dropLast(CryptographicParameters.tagLength))
        let tag = Array(ciphertext.bytes.suffix(CryptographicParameters.tagLength))
        return [.bytes(.data, body)] + iv + [.bytes(.authenticatedEncryptionTag, tag)]
    }
}
