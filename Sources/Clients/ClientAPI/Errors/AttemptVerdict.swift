import UnaryGRPC

/// What a failed attempt means for the call.
enum AttemptVerdict: Equatable {
    /// The caller gets this status, because every node would answer the same.
    case final
    /// Each other holder is asked once, because this one is stale and may not have heard of the caller's right.
    case finalUnlessAnotherAnswers
    /// Another holder is asked.
    case elsewhere
    /// Another holder is asked, and this one is avoided for a while.
    case elsewhereAndAvoid

    /// A survivor that lacks an epoch key answers a recovery with `sealed`. No other node is asked in its place, and
    /// only the operator can bring the key back.
    init(_ status: GRPCStatus, to request: CallRace.Request) {
        self.init(status)
        guard request.method == RecoveryMethod.recover.path, case .node = request.route else { return }
        if status.metadata[ErrorMetadata.code] == ClientError.Code.sealed.rawValue { self = .final }
    }

    init(_ status: GRPCStatus) {
        if let name = status.metadata[ErrorMetadata.code], let code = ClientError.Code(rawValue: name) {
            switch code {
            case .noLeader, .outcomeUnknown, .overloaded: self = .elsewhere
            case .stale, .sealed, .auditUnavailable, .unreachable: self = .elsewhereAndAvoid
            case .deadlineExceeded: self = .elsewhere
            case .permissionDenied where status.metadata[ErrorMetadata.unconfirmed] != nil:
                self = .finalUnlessAnotherAnswers
            default: self = .final
            }
            return
        }
        switch status.code {
        case .unavailable, .deadlineExceeded: self = .elsewhereAndAvoid
        // A proxy or a dying node cut the answer off.
        case .internal where status.isReset, .cancelled where status.isReset: self = .elsewhereAndAvoid
        case .resourceExhausted: self = status.wasProcessed ? .final : .elsewhere
        case .cancelled: self = status.wasProcessed ? .final : .elsewhere
        default: self = .final
        }
    }
}
