import Bytes
import ClientAPI
package import KeyModel
import Serving
import Sovereignty
package import UnaryGRPC

extension KMSError {
    /// The status that a gRPC caller sees: code, safe message, the stable names of the error and of its reason, and
    /// what the caller needs to go on.
    package var grpcStatus: GRPCStatus {
        var metadata = [ErrorMetadata.code: code.rawValue]
        metadata[ErrorMetadata.reason] = reason?.nameForCallers
        switch reason {
        case .servedAt(let endpoints), .plaintextServedAt(let endpoints), .movedTo(let endpoints):
            if !endpoints.isEmpty { metadata[ErrorMetadata.endpoints] = endpoints.joined(separator: ",") }
        case .rateLimited(_, let milliseconds): metadata[ErrorMetadata.retryAfter] = "\(milliseconds)"
        case .approvalPending(let requests):
            // One request always fits into the trailers. The message names all of them.
            let first = requests.first.map {
                AwaitedApproval(placement: $0.placement.rawValue, request: Hexadecimal.encode($0.id))
            }
            metadata[ErrorMetadata.approval] = first?.trailer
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
