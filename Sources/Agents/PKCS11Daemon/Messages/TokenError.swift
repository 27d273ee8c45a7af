import CPKCS11
import ClientAPI

/// A result of PKCS #11 other than success. Hosts see only the number, so the daemon logs the cause.
package struct TokenError: Error {
    static let unmodifiable = TokenError(
        CKR_ACTION_PROHIBITED, "the object, or one that shares its ID, was created with CKA_MODIFIABLE false")
    /// The end of a cause whose beginning names what a placement of an older release cannot do.
    static let upgradeAdvice = "requires feature level 6: finish the upgrade of the federation"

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

extension ClientError {
    /// Whether the node, or the placement's feature level, is too old for the call.
    var needsUpgrade: Bool { code == .unsupported || reason == ReasonName.upgradeRequired }
}
