import CPKCS11
import ClientAPI

/// A result of PKCS #11 other than success. Hosts see only the number, so the daemon logs the cause.
package struct TokenError: Error {
    let code: UInt
    let cause: String

    init(_ code: UInt, _ cause: String) {
        self.code = code
        self.cause = cause
    }

    /// `invalidInput` is the code for a request whose values a node refuses.
    init(_ error: ClientError, invalidInput: UInt = CKR_DEVICE_ERROR) {
        cause = "\(error)"
        switch error.code {
        case .permissionDenied, .sovereigntyViolation, .invalidKeyState, .keyNotFound, .approvalRequired:
            code = CKR_KEY_FUNCTION_NOT_PERMITTED
        case .invalidRequest, .ciphertextRejected, .alreadyExists:
            code = invalidInput
        case .unauthenticated, .generationConflict, .quotaExceeded, .overloaded, .noLeader, .sealed, .auditUnavailable,
            .stale, .outcomeUnknown, .deadlineExceeded, .corruption, .unsupported, .internalError, .unreachable,
            .cancelled:
            code = CKR_DEVICE_ERROR
        }
    }
}
