import ClientAPI

extension UpstreamError {
    /// What a client's error means for the plugin. The text is the node's own, which holds no secret.
    init(_ error: ClientError) {
        let text = error.failures.isEmpty ? error.description : error.message
        self.init(Self.kind(of: error.code), text + Self.advice(for: error.code))
        reason = error.reason
    }

    /// The same for an encryption with a pinned version: the state that does not allow it is first of all the
    /// version's.
    init(ofEncrypt error: ClientError) {
        self.init(error)
        if error.code == .invalidKeyState { kind = .versionRetired }
    }

    /// A placement that awaits its restore has neither policies nor keys. Its nodes answer as they do after a revoked
    /// right or for a misspelled key, so the plugin names both causes.
    private static func advice(for code: ClientError.Code) -> String {
        guard code == .permissionDenied || code == .keyNotFound else { return "" }
        return "; a placement that was set up anew and awaits its restore also answers this way: if so, keep the API "
            + "servers running and run `claviger restore`; otherwise check the plugin's `key` and its policy"
    }

    private static func kind(of code: ClientError.Code) -> Kind {
        switch code {
        case .permissionDenied, .sovereigntyViolation, .approvalRequired: .refused
        case .keyNotFound: .notFound
        case .invalidKeyState: .disabled
        case .ciphertextRejected: .rejectedCiphertext
        case .deadlineExceeded: .deadline
        case .invalidRequest, .alreadyExists, .generationConflict, .unsupported: .invalid
        // A certificate that a node does not take may be about to be renewed; nothing is known of the key.
        case .unauthenticated: .unavailable
        case .unreachable: .unreachable
        case .noLeader, .stale, .sealed, .overloaded, .quotaExceeded, .auditUnavailable, .outcomeUnknown,
            .corruption, .internalError, .cancelled:
            .unavailable
        }
    }
}
