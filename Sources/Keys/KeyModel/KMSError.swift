/// The error of every service. `message` is safe to show to the caller, and names no command-line flag. `cause` goes to
/// the log and never to a caller. Code decides by `code` and `reason`, never by the message.
package struct KMSError: Error, Sendable, CustomStringConvertible {
    /// Each code has a row in every protocol's mapping; a test holds that.
    package enum Code: String, Sendable, CaseIterable {
        case invalidRequest, ciphertextRejected, unauthenticated, permissionDenied, sovereigntyViolation
        case keyNotFound, alreadyExists, invalidKeyState, generationConflict, quotaExceeded
        case overloaded, noLeader, sealed, auditUnavailable
        /// This node holds the key, but its state was confirmed too long ago to answer from.
        case stale
        /// Proposed, and not known whether committed: repeat with the same idempotency key.
        case outcomeUnknown
        case deadlineExceeded, corruption, unsupported, internalError
        /// A request for approval is open: repeat the call when it is approved.
        case approvalRequired
    }

    package let code: Code
    /// Which meaning of the code applies. It is nil where the code says it all, and for a rejection that was stored as
    /// a sentence, below feature level `codedRefusals`.
    package let reason: Reason?
    package var message: String
    package var cause: (any Error)?

    /// An error without a reason. A rule of TidyTests keeps the services from making `invalidKeyState`, `keyNotFound`
    /// and `approvalRequired` this way.
    package init(_ code: Code, _ message: String, cause: (any Error)? = nil) {
        self.code = code
        self.reason = nil
        self.message = message
        self.cause = cause
    }

    /// An error whose code follows from its reason.
    package init(reason: Reason, _ message: String, cause: (any Error)? = nil) {
        self.code = reason.code
        self.reason = reason
        self.message = message
        self.cause = cause
    }

    package var description: String { "\(code.rawValue): \(message)" }
}

extension KMSError: Equatable {
    /// Equal codes: so that a test can name the error it expects in one word.
    package static func == (a: KMSError, b: KMSError) -> Bool { a.code == b.code }
}
