package import NIOHTTP2

/// The 17 status codes of gRPC. Source: grpc/grpc, doc/statuscodes.md.
package enum GRPCCode: Int, Sendable, CaseIterable {
    case ok = 0
    case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists, permissionDenied
    case resourceExhausted, failedPrecondition, aborted, outOfRange, unimplemented, `internal`, unavailable, dataLoss
    case unauthenticated
}

/// How a call ended, and the error that a failed one throws. `message` and `metadata` travel to the peer: nothing
/// secret in them.
package struct GRPCStatus: Error, Sendable, CustomStringConvertible {
    package var code: GRPCCode
    package var message: String
    /// Trailing metadata (ASCII, lower-case names). At most `maximumMetadataEntries` are sent or kept.
    package var metadata: [String: String]
    /// False only where the call certainly never reached a handler, so that repeating it is safe whatever it does.
    package var wasProcessed: Bool
    /// The stream was reset: nobody said how the call ended, and the code is a guess.
    package var isReset = false

    /// The trailer by which a server says that `wasProcessed` is false. gRPC has no status for that, and a reset with
    /// REFUSED_STREAM could not name the reason.
    static let unprocessedTrailer = (name: "claviger-processed", value: "no")
    /// The trailer that tells programs which meaning of a status applies.
    package static let reasonTrailer = "claviger-reason"
    /// The reason for a method that the server does not have. A compressed request gets the same status code.
    package static let unknownMethodReason = "unknownMethod"

    package static let maximumMetadataEntries = 8
    package static let maximumMetadataBytes = 4096
    package static let maximumMessageBytes = 1024

    package init(
        _ code: GRPCCode, _ message: String = "", metadata: [String: String] = [:], wasProcessed: Bool = true
    ) {
        self.code = code
        self.message = message
        self.metadata = metadata
        self.wasProcessed = wasProcessed
    }

    package var description: String { "\(code) (\(code.rawValue)): \(message)" }
}

extension GRPCStatus: Equatable {
    /// Equal codes: so that a test can name the error it expects in one word.
    package static func == (a: GRPCStatus, b: GRPCStatus) -> Bool { a.code == b.code }
}

/// What the end of a call means where nobody named a gRPC status.
extension GRPCCode {
    /// From an HTTP status, as proxies send it. Source: grpc/grpc, doc/http-grpc-status-mapping.md.
    package init(httpStatus: String) {
        switch httpStatus {
        case "400": self = .internal
        case "401": self = .unauthenticated
        case "403": self = .permissionDenied
        case "404": self = .unimplemented
        case "429", "502", "503", "504": self = .unavailable
        default: self = .unknown
        }
    }

    /// From the code of a RST_STREAM. Source: grpc/grpc, doc/PROTOCOL-HTTP2.md, "Errors".
    package init(reset code: HTTP2ErrorCode) {
        switch code {
        case .refusedStream: self = .unavailable
        case .cancel: self = .cancelled
        case .enhanceYourCalm: self = .resourceExhausted
        case .inadequateSecurity: self = .permissionDenied
        default: self = .internal
        }
    }
}

extension GRPCStatus {
    /// How a call ended whose stream the server reset. After its deadline that is the reason, whatever the code says.
    package init(reset code: HTTP2ErrorCode, isOverdue: Bool) {
        if code == .refusedStream {
            self.init(.unavailable, "the server refused the stream", wasProcessed: false)
        } else if isOverdue {
            self.init(.deadlineExceeded, "deadline exceeded")
        } else {
            self.init(GRPCCode(reset: code), "the server reset the stream: HTTP/2 error \(code.networkCode)")
        }
        isReset = true
    }
}
