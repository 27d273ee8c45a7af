package import HTTPServer
package import NIOHTTP1
import StrictJSON
import Transport

/// An error in the form of Vault's API. Clients decide by the status whether they retry, and search the messages.
package struct VaultError: Error, Hashable, Sendable {
    /// The answer for something that is not there. Clients recognize it by its empty list.
    package static let notFound = VaultError(.notFound, messages: [])

    package var status: HTTPResponseStatus
    /// They never quote a request's body, which may hold a secret.
    package var messages: [String]
    /// Seconds. Every answer with status 429 has the header.
    package var retryAfter: UInt64?
    /// Whether every holder would fail in the same way, so that a proxy must not try the next one.
    package var isFinal = false

    package init(_ status: HTTPResponseStatus, messages: [String]) {
        self.status = status
        self.messages = messages
        retryAfter = status == .tooManyRequests ? 1 : nil
    }

    package init(_ status: HTTPResponseStatus, _ message: String) { self.init(status, messages: [message]) }

    /// The answer to a request that the server itself has ended.
    package init(_ rejection: HTTPRejection) {
        switch rejection {
        case .malformed: self = .invalid("the request is not valid HTTP/1.1")
        case .unknownMethod: self = .unsupportedMethod
        case .headTooLarge: self.init(.requestHeaderFieldsTooLarge, "the request's headers are too large")
        case .bodyTooLarge(let maximumBytes):
            self.init(.payloadTooLarge, "the request's body exceeds \(maximumBytes) bytes")
        case .requestTimedOut: self.init(.requestTimeout, "the request did not arrive in time")
        case .overloaded: self.init(.tooManyRequests, "too many large requests are arriving; try again later")
        case .responseTimedOut: self = .unavailable("the request was not completed in time, and may still take effect")
        case .shuttingDown: self = .unavailable("the server is shutting down, and the request may still take effect")
        case .certificateRefused(let refusal):
            self = refusal.isFinal ? .denied(refusal.reason) : .unavailable(refusal.reason)
        }
    }

    package static let unsupportedMethod = VaultError(.methodNotAllowed, "unsupported operation")

    /// Wrong input, which clients do not send again.
    package static func invalid(_ message: String) -> VaultError { VaultError(.badRequest, message) }

    /// Clients search for the first message, so the reason is a second one.
    package static func denied(_ reason: String) -> VaultError {
        VaultError(.forbidden, messages: ["permission denied", reason])
    }

    /// The answer to a request that comes through the proxy of one placement, and is for another.
    package static func outsideProxy(of placement: String) -> VaultError {
        .denied("this proxy serves placement \(placement) only; call the proxy or a holder of the other placement")
    }

    /// A failure that passes, or that another holder does not have. Clients retry.
    package static func unavailable(_ message: String) -> VaultError { VaultError(.serviceUnavailable, message) }

    package func response() -> HTTPResponse {
        let errors = messages.map { JSON.string(Self.withoutTokens($0)) }
        var response = VaultWire.response(JSON(["errors": .array(errors)]), status: status)
        if isFinal { response.headers.add(name: VaultWire.finalHeader, value: "true") }
        if let retryAfter { response.headers.add(name: "Retry-After", value: "\(retryAfter)") }
        return response
    }

    /// Messages quote names from the path, where a client may have put a token. Clients write messages to their logs.
    private static func withoutTokens(_ message: String) -> String {
        let prefix = "clv."
        let longestHarmlessRest = 32
        guard message.contains(prefix) else { return message }
        let pieces = message.split(separator: prefix, omittingEmptySubsequences: false)
        var text = String(pieces[0])
        for piece in pieces.dropFirst() {
            let word = piece.prefix { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "." }
            text += word.count > longestHarmlessRest ? "[omitted]\(piece[word.endIndex...])" : "\(prefix)\(piece)"
        }
        return text
    }
}
