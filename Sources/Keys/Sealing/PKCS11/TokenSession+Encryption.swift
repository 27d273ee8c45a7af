import CPKCS11
import KeyCrypto

/// One way to ask for an encryption.
private struct Method {
    /// What the token gets as the IV.
    enum InitialValue {
        case random
        /// A buffer of zeros that the token overwrites, as AWS CloudHSM requires.
        case zeros
        /// No buffer. A token that then chooses the IV appends it to its output, as Luna does in FIPS mode.
        case absent
    }

    /// The preferred way comes first.
    static let all = [
        Method(mechanism: .aesGCM, iv: .random), Method(mechanism: .aesGCM, iv: .zeros),
        Method(mechanism: .aesGCM, iv: .absent), Method(mechanism: .aesGCMLongIV, iv: .absent),
        Method(mechanism: .aesCBC, iv: .random), Method(mechanism: .oaepSHA256, iv: .absent),
        Method(mechanism: .oaepSHA1, iv: .absent),
    ]

    let mechanism: Mechanism
    let iv: InitialValue
}

extension TokenSession {
    /// Results that are about the device or the session, and say nothing about a mechanism or a key.
    private static let outages = [
        CKR_DEVICE_ERROR, CKR_DEVICE_REMOVED, CKR_TOKEN_NOT_PRESENT, CKR_SESSION_CLOSED, CKR_SESSION_HANDLE_INVALID,
        CKR_USER_NOT_LOGGED_IN,
    ]

    /// Encrypts in the first way that the token also decrypts. `preferred` is tried before all others.
    func encrypt(
        _ plaintext: [UInt8], under key: CK_OBJECT_HANDLE, of kind: TokenKeyKind, preferring preferred: Mechanism?
    ) throws(SealError) -> TokenCiphertext {
        let methods = Method.all.filter { $0.mechanism.keyKind == kind }
        var refusals: [String] = []
        for method in methods.filter({ $0.mechanism == preferred }) + methods.filter({ $0.mechanism != preferred }) {
            do throws(SealError) {
                return try firstThatOpens(encryptions(of: plaintext, under: key, by: method), key, giving: plaintext)
            } catch {
                guard error.code == .rejected else { throw error }
                if !refusals.contains(error.description) { refusals.append(error.description) }
            }
        }
        let needed = kind == .aes ? "encrypting and decrypting by AES-GCM or AES-CBC" : "decrypting by RSA-OAEP"
        throw SealError(
            .unavailable, "the token and its key must allow \(needed) (\(refusals.joined(separator: "; ")))")
    }

    /// Throws `rejected` where the key or the mechanism may be the cause.
    func decrypt(_ ciphertext: TokenCiphertext, with key: CK_OBJECT_HANDLE) throws(SealError) -> [UInt8] {
        var iv = ciphertext.iv
        let outcome = ciphertext.mechanism.with(iv: &iv) {
            transform(ciphertext.body, &$0, key, begin: functions.C_DecryptInit, finish: functions.C_Decrypt)
        }
        try Self.checkOperation(outcome.result, "C_Decrypt")
        return outcome.output
    }

    private func firstThatOpens(
        _ candidates: [TokenCiphertext], _ key: CK_OBJECT_HANDLE, giving plaintext: [UInt8]
    ) throws(SealError) -> TokenCiphertext {
        var failure = SealError(.rejected, "the token does not return the data that it encrypted")
        for candidate in candidates {
            do throws(SealError) {
                var back = try decrypt(candidate, with: key)
                defer { back.wipe() }
                if back == plaintext { return candidate }
            } catch {
                guard error.code == .rejected else { throw error }
                failure = error
            }
        }
        throw failure
    }

    /// Encrypts once, and returns each reading of the output: tokens differ in where they put an IV of their own.
    private func encryptions(
        of plaintext: [UInt8], under key: CK_OBJECT_HANDLE, by method: Method
    ) throws(SealError) -> [TokenCiphertext] {
        let mechanism = method.mechanism
        var encryptingKey = key
        if mechanism.keyKind == .rsa {
            if let publicKey = try publicKey(of: key) {
                let body = try SealError.catching {
                    try publicKey.encrypt(plaintext, digest: mechanism == .oaepSHA1 ? .sha1 : .sha256)
                }
                return [TokenCiphertext(mechanism: mechanism, iv: [], body: body)]
            }
            guard let half = try publicHalf(of: key) else {
                throw SealError(.unavailable, "the token shows no public key of RSA-2048, -3072 or -4096 for this key")
            }
            encryptingKey = half
        }
        var iv: [UInt8] = []
        switch method.iv {
        case .random: iv = try SealError.catching { try SystemRandom().bytes(mechanism.ivSize) }
        case .zeros: iv = [UInt8](repeating: 0, count: mechanism.ivSize)
        case .absent: break
        }
        let outcome = mechanism.with(iv: &iv) {
            transform(plaintext, &$0, encryptingKey, begin: functions.C_EncryptInit, finish: functions.C_Encrypt)
        }
        try Self.checkOperation(outcome.result, "C_Encrypt")
        var readings = [TokenCiphertext(mechanism: mechanism, iv: iv, body: outcome.output)]
        let bodySize = plaintext.count + Mechanism.tagSize
        for gcm in [Mechanism.aesGCM, .aesGCMLongIV] where outcome.output.count == bodySize + gcm.ivSize {
            let appended = Array(outcome.output[bodySize...])
            readings.append(TokenCiphertext(mechanism: gcm, iv: appended, body: Array(outcome.output[..<bodySize])))
        }
        // A token that used the zeros, or no IV at all, would repeat its IV at the next rotation.
        return readings.filter { $0.mechanism.keyKind == .rsa || $0.iv.contains { $0 != 0 } }
    }

    private static func checkOperation(_ result: CK_RV?, _ function: String) throws(SealError) {
        do throws(SealError) {
            try check(result, function)
        } catch {
            throw SealError(outages.contains { $0 == result } ? .unavailable : .rejected, error.description)
        }
    }

    /// One operation in a single part.
    private func transform(
        _ input: [UInt8], _ mechanism: inout CK_MECHANISM, _ key: CK_OBJECT_HANDLE, begin: CK_C_EncryptInit?,
        finish: CK_C_Encrypt?
    ) -> (result: CK_RV?, output: [UInt8]) {
        withUnsafeMutablePointer(to: &mechanism) { mechanism in
            let begun = begin?(handle, mechanism, key)
            guard begun == CKR_OK else { return (begun, []) }
            return input.withUnsafeBufferPointer { input in
                let bytes = UnsafeMutablePointer(mutating: input.baseAddress)
                let length = CK_ULONG(input.count)
                // The length is asked first: given more room, tpm2-pkcs11 does not say how much of it it has used.
                var count: CK_ULONG = 0
                let sized = finish?(handle, bytes, length, nil, &count)
                guard sized == CKR_OK else { return (sized, []) }
                var output = [UInt8](repeating: 0, count: Int(min(count, 4096)))
                defer { output.wipe() }
                count = CK_ULONG(output.count)
                let result = finish?(handle, bytes, length, &output, &count)
                return (result, output.withUnsafeBytes { [UInt8]($0.prefix(Int(clamping: count))) })
            }
        }
    }
}
