import ClientAPI
package import KeyModel
import Serving
package import UnaryGRPC

extension KMSError {
    /// The status that a gRPC caller sees: code, safe message, the stable name of the error, and where the call is
    /// allowed.
    package var grpcStatus: GRPCStatus {
        var metadata = [ErrorMetadata.code: code.rawValue]
        switch reason {
        case .servedAt(let endpoints), .movedTo(let endpoints):
            if !endpoints.isEmpty { metadata[ErrorMetadata.endpoints] = endpoints.joined(separator: ",") }
        case .rateLimited(_, let milliseconds): metadata[ErrorMetadata.retryAfter] = "\(milliseconds)"
        default: break
        }
        return GRPCStatus(code.grpcCode, nativeMessage, metadata: metadata)
    }
}

extension CallFailure {
    /// A status that says that the call has not run lets clients go on to another node.
    var grpcStatus: GRPCStatus {
        switch self {
        case .error(let error): return error.grpcStatus
        case .drill: return GRPCStatus(.unavailable, "this node is out of service for a drill", wasProcessed: false)
        case .tooManyCalls: return GRPCStatus(.resourceExhausted, "too many calls at a time", wasProcessed: false)
        case .fenced(let error):
            var status = error.grpcStatus
            status.wasProcessed = false
            return status
        }
    }
}

extension KMSError.Code {
    package var grpcCode: GRPCCode {
        switch self {
        case .invalidRequest, .ciphertextRejected: .invalidArgument
        case .unauthenticated: .unauthenticated
        case .permissionDenied, .sovereigntyViolation: .permissionDenied
        case .keyNotFound: .notFound
        case .alreadyExists: .alreadyExists
        case .invalidKeyState, .approvalRequired: .failedPrecondition
        case .generationConflict: .aborted
        case .quotaExceeded: .resourceExhausted
        case .overloaded, .noLeader, .sealed, .auditUnavailable, .stale: .unavailable
        case .outcomeUnknown, .deadlineExceeded: .deadlineExceeded
        case .unsupported: .unimplemented
        case .corruption: .dataLoss
        case .internalError: .internal
        }
    }
}
