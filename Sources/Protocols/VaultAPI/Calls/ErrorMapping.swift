import Bytes
package import HTTPFormats
package import KeyModel
import NIOHTTP1

/// An error of a service that a route answers in Vault's words. Records and metrics keep the cause.
struct VaultFailure: Error {
    let answer: VaultError
    let cause: KMSError

    init(_ answer: VaultError, cause: KMSError) {
        self.answer = answer
        self.cause = cause
    }
}

extension VaultError {
    /// One answer for a token that is missing, unknown, expired or revoked.
    static let invalidToken = VaultError.denied("invalid token")

    /// Vault's tokens have at least this many characters, and so have secret ids.
    private static let shortestCredential = 24

    /// Older clients put tokens and secret ids into paths below `auth/` and `sys/`, so long segments are left out.
    static func noRoute(_ path: String) -> VaultError {
        var segments = path.split(separator: "/", omittingEmptySubsequences: false)
        if segments.first == "auth" || segments.first == "sys" {
            segments = segments.map { $0.count < shortestCredential ? $0 : "[omitted]" }
        }
        return VaultError(.notFound, "no handler for route \"\(segments.joined(separator: "/"))\"")
    }

    /// The answer to an error of a service, as far as it does not depend on the route.
    package init(_ error: KMSError, answering method: VaultMethod) {
        switch error.reason {
        case .approvalPending(let requests):
            let ids = requests.map { Hexadecimal.encode($0.id) }.joined(separator: ", ")
            self = .denied("the change waits for the approval of request \(ids); repeat the call when it is approved")
        case .accessDenied(let principal, let action, _):
            // The answer is the same for every path, so nobody can take a difference for a sign of what exists.
            let other =
                switch action {
                case .encrypt, .decrypt: ", or for an RSA key the asymmetric one"
                case .createSecret: ", or for a secret that has a version updateSecret"
                default: ""
                }
            self = .denied("\(principal) lacks the right \(action.rawValue)\(other); see `claviger policy explain`")
        case .rateLimited(_, let milliseconds):
            self.init(.tooManyRequests, error.message)
            retryAfter = max(1, (milliseconds + 999) / 1000)
        case .placementNotOpen, .operatorsOnly: self = .unavailable(error.message)
        case .refused(let refusal) where refusal.isAboutRestore: self = .unavailable(error.message)
        default: self.init(error.code, error.message, answering: method)
        }
    }

    private init(_ code: KMSError.Code, _ message: String, answering method: VaultMethod) {
        switch code {
        case .invalidRequest, .ciphertextRejected, .alreadyExists, .invalidKeyState, .quotaExceeded, .unsupported:
            self = .invalid(message)
        case .keyNotFound: self = method == .read || method == .list ? .notFound : .invalid(message)
        case .unauthenticated, .permissionDenied, .sovereigntyViolation, .approvalRequired: self = .denied(message)
        case .overloaded: self.init(.tooManyRequests, message)
        case .generationConflict, .noLeader, .stale, .sealed, .auditUnavailable, .outcomeUnknown, .deadlineExceeded:
            self = .unavailable(message)
        case .corruption, .internalError: self.init(.internalServerError, message)
        }
    }
}

extension Refusal {
    fileprivate var isAboutRestore: Bool {
        switch reason {
        case .placementBeingRestored, .placementAwaitsRedo, .placementHeld, .placementBeingDiscarded: true
        default: false
        }
    }
}

extension KMSError {
    /// What audit records and metrics make of an error that the protocol has found.
    init(_ error: VaultError) {
        let message = error.messages.joined(separator: ": ")
        switch error.status {
        case .forbidden: self.init(.permissionDenied, message)
        case .notFound: self.init(reason: .notFound(.key), message)
        case .tooManyRequests: self.init(.overloaded, message)
        case .serviceUnavailable: self.init(.stale, message)
        case .internalServerError: self.init(.internalError, message)
        default: self.init(.invalidRequest, message)
        }
    }
}
