import KeyOperations
import TTLV

/// Reads what Encrypt or Decrypt asks for. The service takes and gives a tag of GCM at the end of the ciphertext.
enum CipherRequest {
    /// The fields that Encrypt, Decrypt and Sign have in common.
    static let commonFields: [TTLVTag] = [
        .uniqueIdentifier, .cryptographicParameters, .data, .correlationValue, .initIndicator, .finalIndicator,
    ]
    private static let fields = commonFields + [.ivCounterNonce, .authenticatedEncryptionAdditionalData]
    private static let nonceLength = 12

    static func encrypt(_ payload: TTLVItem) throws -> Parameterized<ObjectCipherInput> {
        try payload.allowOnly(fields)
        return try Parameterized(payload) { parameters in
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
    }

    static func decrypt(_ payload: TTLVItem, in version: KMIPVersion) throws -> Parameterized<ObjectCipherInput> {
        try payload.allowOnly(fields + [.authenticatedEncryptionTag])
        let tag = try payload.optional(.authenticatedEncryptionTag)?.bytes()
        return try Parameterized(payload) { parameters in
            let request = try read(payload, with: parameters)
            guard case .gcm = request.cipher else {
                guard tag?.isEmpty ?? true else { throw KMIPFailure(.invalidField, "only GCM checks a tag") }
                guard case .cbc(nil) = request.cipher else { return request }
                throw KMIPFailure(.invalidMessage, "Decrypt with CBC needs the IV")
            }
            if tag == nil, version < .v14 { return request }
            // The end of Data must not make up for a short tag. The service refuses an empty ciphertext like any other
            // forgery, after it has authorized the caller.
            guard let tag, tag.count == CryptographicParameters.tagLength else {
                return ObjectCipherInput(request.cipher, data: [])
            }
            return ObjectCipherInput(request.cipher, data: request.data + tag)
        }
    }

    /// Some clients leave out a field that is empty, and others send an empty one for none.
    private static func read(_ payload: TTLVItem, with parameters: CryptographicParameters) throws -> ObjectCipherInput
    {
        let iv = try payload.optional(.ivCounterNonce)?.bytes() ?? []
        let associatedData = try payload.optional(.authenticatedEncryptionAdditionalData)?.bytes() ?? []
        return ObjectCipherInput(
            try parameters.cipher(iv: iv.isEmpty ? nil : iv, associatedData: associatedData),
            data: try payload.optional(.data)?.bytes() ?? [])
    }

    /// The fields that follow the identifier in the answer to Encrypt. The tag has its own from KMIP 1.4 on.
    static func answer(with ciphertext: ObjectCiphertext, in version: KMIPVersion) -> [TTLVItem] {
        let iv = ciphertext.drawnIV.map { [TTLVItem.bytes(.ivCounterNonce, $0)] } ?? []
        guard case .gcm = ciphertext.cipher, version >= .v14 else { return [.bytes(.data, ciphertext.bytes)] + iv }
        let body = Array(ciphertext.bytes.dropLast(CryptographicParameters.tagLength))
        let tag = Array(ciphertext.bytes.suffix(CryptographicParameters.tagLength))
        return [.bytes(.data, body)] + iv + [.bytes(.authenticatedEncryptionTag, tag)]
    }
}
