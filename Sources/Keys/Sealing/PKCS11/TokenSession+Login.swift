import CPKCS11
import Glibc
import KeyCrypto

extension TokenSession {
    /// Throws `wrongPIN` only where the token may have counted the attempt, since the node does not retry those.
    ///
    /// - Parameter wasRefused: whether the token has refused this PIN before.
    func logIn(pin: [UInt8], wasRefused: Bool) throws(SealError) {
        let before = flags
        if wasRefused, before & CKF_USER_PIN_FINAL_TRY != 0 {
            throw SealError(
                .refused,
                "the token locks after one more wrong PIN, so the refused PIN is not sent again; write the correct PIN "
                    + "into the PIN file")
        }
        var result: CK_RV?
        var log = Self.standardError {
            result = pin.withUnsafeBufferPointer {
                functions.C_Login?(
                    handle, CKU_USER, UnsafeMutablePointer(mutating: $0.baseAddress), CK_ULONG($0.count))
            }
        }
        defer { log.wipe() }
        guard result != CKR_OK, result != CKR_USER_ALREADY_LOGGED_IN else { return }
        let answer = TPMAnswer(log: log)
        let call = Self.describe(result, "C_Login")
        let warnings = CKF_USER_PIN_COUNT_LOW | CKF_USER_PIN_FINAL_TRY | CKF_USER_PIN_LOCKED
        let wasCounted = answer == .wrongAuthorization || flags & ~before & warnings != 0
        if wasCounted { throw SealError(.wrongPIN, call) }
        if answer == .lockout {
            throw SealError(
                .unavailable,
                "the TPM is in lockout after power cuts or wrong PINs, and has not checked this PIN; the node keeps "
                    + "retrying until the lockout ends")
        }
        if result == CKR_PIN_LOCKED || before & CKF_USER_PIN_LOCKED != 0 {
            throw SealError(
                .unavailable, "the token has locked its PIN (\(call)); the node keeps retrying until it is unlocked")
        }
        if answer == .notServed {
            throw SealError(.unavailable, "the TPM did not check the PIN; the node keeps retrying")
        }
        let isAboutPIN = [CKR_PIN_INCORRECT, CKR_PIN_INVALID, CKR_PIN_LEN_RANGE].contains { $0 == result }
        throw SealError(isAboutPIN ? .wrongPIN : .unavailable, call)
    }

    /// The token's flags, or none if it does not answer.
    private var flags: CK_FLAGS {
        var information = CK_TOKEN_INFO()
        return functions.C_GetTokenInfo?(slot, &information) == CKR_OK ? information.flags : 0
    }

    /// The first 64 KiB that the module writes to standard error during `body`. They may hold secrets.
    private static func standardError(during body: () -> Void) -> [UInt8] {
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else {
            body()
            return []
        }
        // A module that writes more than the pipe holds must not block.
        for end in ends { _ = fcntl(end, F_SETFL, O_NONBLOCK) }
        let former = dup(STDERR_FILENO)
        defer { for descriptor in ends + [former] { Glibc.close(descriptor) } }
        dup2(ends[1], STDERR_FILENO)
        body()
        dup2(former, STDERR_FILENO)
        var bytes = [UInt8](repeating: 0, count: 64 << 10)
        let count = bytes.withUnsafeMutableBytes { read(ends[0], $0.baseAddress, $0.count) }
        bytes.removeLast(bytes.count - max(0, count))
        return bytes
    }
}

/// What a TPM answered to a login. tpm2-pkcs11 returns one result for a lockout and for a wrong PIN, and sets no flag
/// of the token. Only its log has the TPM's response, as the TSS libraries spell it.
private enum TPMAnswer {
    /// TPM_RC_AUTH_FAIL, which counts toward the lockout.
    case wrongAuthorization
    /// TPM_RC_LOCKOUT. The TPM neither checks nor counts an attempt meanwhile.
    case lockout
    /// Another warning of the TPM, or a lost connection to it.
    case notServed

    /// Nil for any other module, and for a log that does not tell.
    init?(log: [UInt8]) {
        func has(_ texts: String...) -> Bool { texts.contains { log.firstRange(of: $0.utf8) != nil } }
        if has("DA counter incremented", "ErrorCode (0x0000098e)") {
            self = .wrongAuthorization
        } else if has("TPM is in DA lockout mode", "ErrorCode (0x00000921)") {
            self = .lockout
        } else if has("Esys_Unseal: tpm:warn", "Esys_Unseal: tcti:") {
            self = .notServed
        } else {
            return nil
        }
    }
}
