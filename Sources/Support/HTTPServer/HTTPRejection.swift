import NIOCore
import NIOHTTP1
package import Transport

/// Why the server itself ends a request. The connection closes afterwards.
package enum HTTPRejection: Hashable, Sendable {
    /// The bytes are not a valid HTTP/1 request.
    case malformed
    /// The method is neither LIST nor one that NIO knows. If it is in capitals, the service gets the request too.
    case unknownMethod
    case headTooLarge
    case bodyTooLarge(maximumBytes: Int)
    /// The body did not arrive within `requestTimeout`.
    case requestTimedOut
    /// Other large bodies took all of `largeBodyBudget` for the time of `requestTimeout`.
    case overloaded
    /// The service did not respond within `responseTimeout`. It may still carry out the request.
    case responseTimedOut
    /// The service did not respond within `drainGrace`. It may still carry out the request.
    case shuttingDown
    /// The server's admission refuses the client's certificate.
    case certificateRefused(AdmissionRefusal)

    /// Returns nil for an error that does not come from the decoder, such as a failure of the socket.
    init?(decoderError error: any Error) {
        switch error {
        case HTTPParserError.headerOverflow, is ByteToMessageDecoderError.PayloadTooLargeError: self = .headTooLarge
        case HTTPParserError.invalidMethod: self = .unknownMethod
        case is HTTPParserError: self = .malformed
        default: return nil
        }
    }

    /// The response in plain text. It quotes nothing of the request.
    package var standardResponse: HTTPResponse {
        switch self {
        case .malformed:
            HTTPResponse(status: .badRequest, text: "the request is not valid HTTP/1.1\n")
        case .unknownMethod:
            HTTPResponse(status: .notImplemented, text: "the request's method is unknown\n")
        case .headTooLarge:
            HTTPResponse(status: .requestHeaderFieldsTooLarge, text: "the request's headers are too large\n")
        case .bodyTooLarge(let maximumBytes):
            HTTPResponse(status: .payloadTooLarge, text: "the request's body exceeds \(maximumBytes) bytes\n")
        case .requestTimedOut:
            HTTPResponse(status: .requestTimeout, text: "the request did not arrive in time\n")
        case .overloaded:
            HTTPResponse(status: .tooManyRequests, text: "too many large requests are arriving; try again later\n")
        case .responseTimedOut:
            HTTPResponse(status: .serviceUnavailable, text: "the request was not completed in time\n")
        case .shuttingDown:
            HTTPResponse(status: .serviceUnavailable, text: "the server is shutting down\n")
        case .certificateRefused(let refusal):
            HTTPResponse(status: refusal.isFinal ? .forbidden : .serviceUnavailable, text: "\(refusal.reason)\n")
        }
    }
}
