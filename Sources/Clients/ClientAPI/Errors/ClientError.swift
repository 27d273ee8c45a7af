package import Transport
package import UnaryGRPC

/// Why a call failed.
public struct ClientError: Error, Sendable, CustomStringConvertible {
    /// The stable names of errors. Nodes send all but the last two.
    public enum Code: String, Sendable, CaseIterable {
        /// Something in the call is malformed; the message says what.
        case invalidRequest
        /// Not a ciphertext of this service, a damaged one, or not with this context.
        case ciphertextRejected
        case unauthenticated
        /// No policy allows it to this identity.
        case permissionDenied
        /// The node is outside the key's placement; `endpoints` are inside.
        case sovereigntyViolation
        case keyNotFound, alreadyExists
        /// The key is disabled, or has no version that can do this.
        case invalidKeyState
        /// Somebody else has changed the key since the generation that was expected.
        case generationConflict
        /// A rate limit let no call through in time, or there are too many of something.
        case quotaExceeded
        /// The change waits for approvers. Repeat the call when the request that the message names is approved.
        case approvalRequired
        /// No node could serve the call in time; a later one may succeed.
        case overloaded, noLeader, sealed, auditUnavailable, stale
        /// Nobody said in time whether the change was made.
        case outcomeUnknown
        case deadlineExceeded
        case corruption, unsupported, internalError
        /// No node that may serve the call answered.
        case unreachable
        case cancelled
    }

    public var code: Code
    /// Which meaning of the code applies, such as `keyDisabled` or `notFound.version`. It is nil where the code says it
    /// all, and mostly nil from a node before 0.4. Later releases add names: see docs/reference/error-codes.md.
    public var reason: String?
    /// One sentence for people. It may change between releases; `code` and `reason` do not.
    public var message: String
    /// Where the call is allowed, for a sovereignty refusal: `host:port` each.
    public var endpoints: [String]
    /// The request that has to be approved before the call is repeated.
    package var approval: AwaitedApproval?
    /// Set if the node has refused by a replica that may be outdated.
    var unconfirmed: UnconfirmedMark?
    /// Why nodes that were tried could not be reached, if that is all that went wrong.
    package var failures: [ConnectionFailure] = []
    /// Why nodes that were tried could not be reached, whatever else went wrong.
    package var unreached: [ConnectionFailure] = []

    package init(_ code: Code, _ message: String, reason: String? = nil, endpoints: [String] = []) {
        self.code = code
        self.reason = reason
        self.message = message
        self.endpoints = endpoints
    }

    /// An error whose message names every address that was tried, and why no node was reached there.
    package init(unreached failures: [ConnectionFailure]) {
        self.init(.unreachable, ConnectionFailure.summary(of: failures))
        self.failures = failures
        unreached = failures
    }

    /// An error that says in its own words why no node was reached, and keeps the failed connections of its cause.
    init(unreachable message: String, after cause: ClientError?) {
        self.init(.unreachable, message)
        unreached = cause?.unreached ?? []
    }

    /// One line, whatever a node has put into its message.
    public var description: String {
        let allowed = endpoints.isEmpty ? "" : " (allowed: \(endpoints.joined(separator: ", ")))"
        return "\(code.rawValue): \(message)\(allowed)".unicodeScalars.map { $0 == "\n" ? "\\n" : String($0) }.joined()
    }
}

extension ClientError: Equatable {
    /// Whether the codes are equal, so that a test can name the error it expects.
    public static func == (a: ClientError, b: ClientError) -> Bool { a.code == b.code }
}

/// Names of the trailing metadata that carry an error's stable parts.
package enum ErrorMetadata {
    package static let code = "claviger-code"
    package static let reason = GRPCStatus.reasonTrailer
    package static let endpoints = "claviger-endpoints"
    /// The text of an `AwaitedApproval`.
    package static let approval = "claviger-approval"
    /// The text of an `UnconfirmedMark`.
    package static let unconfirmed = "claviger-unconfirmed"
    /// Milliseconds until a rate limit lets a call through again.
    package static let retryAfter = "claviger-retry-after-ms"
}

extension ClientError {
    /// The error behind a status: the one that a node names, or else the one that the gRPC code stands for.
    package init(_ status: GRPCStatus) {
        let endpoints = (status.metadata[ErrorMetadata.endpoints] ?? "").split(separator: ",").map(String.init)
        let code = status.metadata[ErrorMetadata.code].flatMap(Code.init(rawValue:)) ?? Self.code(for: status.code)
        self.init(code, status.message, reason: status.metadata[ErrorMetadata.reason], endpoints: endpoints)
        approval = status.metadata[ErrorMetadata.approval].flatMap(AwaitedApproval.init(trailer:))
        unconfirmed = status.metadata[ErrorMetadata.unconfirmed].map(UnconfirmedMark.init(text:))
        if reason == nil { readReleasedMessage() }
    }

    private static func code(for code: GRPCCode) -> Code {
        switch code {
        case .cancelled: .cancelled
        case .invalidArgument, .outOfRange: .invalidRequest
        case .deadlineExceeded: .deadlineExceeded
        case .notFound: .keyNotFound
        case .alreadyExists: .alreadyExists
        case .permissionDenied: .permissionDenied
        case .resourceExhausted: .overloaded
        case .failedPrecondition: .invalidKeyState
        case .aborted: .generationConflict
        case .unimplemented: .unsupported
        case .unavailable: .unreachable
        case .dataLoss: .corruption
        case .unauthenticated: .unauthenticated
        case .ok, .unknown, .internal: .internalError
        }
    }
}
