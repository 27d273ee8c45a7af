package import NIOCore
package import Transport

/// The limits of an HTTP server. The defaults suit an API port that callers reach without a certificate.
package struct HTTPServerConfiguration: Sendable {
    /// The number of open connections. One more evicts a connection; see `protectsBusyConnections`.
    package var maximumConnections = 1024
    /// If true, a connection is not evicted while the service works on its request. The connection that has waited
    /// longest for a request is evicted, and a new one is refused if all are busy. If false, the oldest is evicted.
    package var protectsBusyConnections = true
    /// If true, a client that has closed its output still gets its responses, as `nc -N` expects. If false, that counts
    /// as leaving, and cancels the request.
    package var answersAfterEndOfInput = false
    /// The number of pending TLS handshakes. One more aborts the oldest.
    package var maximumHandshakes = 256
    /// The number of connections that may wait in the kernel to be accepted.
    package var backlog: Int32 = 1024

    /// The bytes of a request's target, header names and header values together. Trailers count too.
    package var maximumHeadBytes = 32 << 10
    /// The bytes of the target, or of one header name or value.
    package var maximumFieldBytes = 32 << 10
    package var maximumHeaderCount = 256
    /// The bytes of a request's body, after chunked coding is removed. A service can set another limit for a request.
    package var maximumBodyBytes = 128 << 10
    /// The highest limit that a service can set. A body is large if it exceeds `maximumBodyBytes`.
    package var maximumLargeBodyBytes = 2 << 20
    /// The bytes of all large bodies together, until their services have let go of them. A further one waits for room,
    /// and a small one never waits. So the bodies of all requests take at most the two budgets, and `maximumBodyBytes`
    /// for each connection.
    package var largeBodyBudget = 64 << 20
    /// The same for callers whom the service does not know, so that they cannot keep the others waiting.
    package var strangersBodyBudget = 8 << 20
    /// The size of one read. It bounds the pipelined requests that are held, because a connection reads again only
    /// when it has begun to process all that it has read.
    package var bytesPerRead = 16 << 10

    /// The time from accepting a socket to the end of its TLS handshake.
    package var handshakeTimeout = TimeAmount.seconds(10)
    /// The time from the first byte of a request to the end of its body. It begins anew after a wait for room.
    package var requestTimeout = TimeAmount.seconds(30)
    /// The time that the service has to respond.
    package var responseTimeout = TimeAmount.seconds(90)
    /// The time that a client has to read the last response and begin its next request. It exceeds the 90 seconds of
    /// Go's client, so that clients close first and send no request into a closing connection.
    package var idleTimeout = TimeAmount.seconds(120)
    /// How long a closing connection waits for the client to close, after the last response was sent.
    package var lingerTimeout = TimeAmount.seconds(2)
    /// How long requests may continue after a drain began.
    package var drainGrace = TimeAmount.seconds(10)
    /// While it lasts, the server answers nobody.
    package var silence: Silence?

    package init() {}

    /// The sockets that a server with TLS can have open.
    package var maximumSockets: Int {
        ListenerOptions.socketsNeeded(connections: maximumConnections, handshakes: maximumHandshakes)
    }

    /// Lowers the limits until about so many sockets suffice.
    package mutating func fit(sockets: Int) {
        guard sockets < maximumSockets else { return }
        maximumHandshakes = min(maximumHandshakes, max(4, sockets / 8))
        maximumConnections = min(maximumConnections, max(8, (sockets - maximumHandshakes) / 9 * 8))
    }
}
