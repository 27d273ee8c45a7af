/// Answers the requests of an HTTP server. All methods run on the connection's event loop and must not block.
package protocol HTTPService: Sendable {
    /// Decides from the head of a request whether the server reads its body. By default it does.
    func screen(_ request: HTTPRequest) -> HTTPScreening

    /// Handles a complete request. The service responds at once, or keeps the exchange and responds later. A
    /// connection has one exchange at a time, so pipelined requests are handled and answered in order.
    func handle(_ exchange: HTTPExchange)

    /// Returns the response to a request that the server rejects, so that a protocol can use its own error format.
    /// Nil closes the connection without a response. The default is the rejection's `standardResponse`.
    ///
    /// - Parameter request: nil if the server has not read a valid head.
    func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse?
}

extension HTTPService {
    package func screen(_ request: HTTPRequest) -> HTTPScreening { .readBody() }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        rejection.standardResponse
    }
}

/// What a service decides when it has seen the head of a request.
package enum HTTPScreening: Sendable {
    /// The server reads the body. `maximumBytes` replaces its `maximumBodyBytes`, up to `maximumLargeBodyBytes`.
    /// `findings` come back in the request, so that the service need not parse the head twice.
    /// `isStranger` says that nothing has proved yet who the caller is. A large body then uses `strangersBodyBudget`.
    case readBody(maximumBytes: Int? = nil, isStranger: Bool = false, findings: (any Sendable)? = nil)
    /// The server sends the response instead of `100 Continue`. If the request has a body, the server discards it
    /// and closes the connection.
    case refuse(HTTPResponse)
    /// As `refuse`, but the connection stays open: the server discards the body, and then sends the response. That
    /// holds for a body of up to `maximumBodyBytes` whose client does not wait for `100 Continue`.
    case refuseAfterBody(HTTPResponse)
}
