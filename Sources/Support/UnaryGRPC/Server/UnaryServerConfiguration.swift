package import NIOCore
package import Transport

/// Limits and times of a server. The defaults suit a node's API port.
package struct UnaryServerConfiguration: Sendable {
    /// Streams a client may have open on one connection.
    package var maximumStreams = 1024
    package var maximumConnections = 4096
    /// TLS handshakes under way; one more ends the oldest of them.
    package var maximumHandshakes = 256
    /// Largest request message in bytes, without its prefix.
    package var maximumMessageBytes = 1 << 20
    /// The methods, by their full paths, whose requests may be larger, with their limits in bytes.
    package var largerMessageBytes: [String: Int] = [:]
    /// Largest reply; gRPC clients refuse more by default.
    package var maximumReplyBytes = 4 << 20
    /// Incomplete request bytes held for one connection.
    package var maximumBufferedBytes = 16 << 20
    /// Bounds those bytes over all connections, for a server with little memory.
    package var bufferBudget: ByteBudget?
    /// Metadata of one call, as HTTP/2 counts it. A call with more fails alone.
    package var maximumHeaderListBytes = 16 << 10
    package var heldReplies = HeldReplyLimits()
    /// Calls of one connection that a service still works on though their callers gave them up. Streams beyond are
    /// refused, so that opening and resetting them gets no more work done than keeping them open.
    package var maximumAbandonedCalls = 4096
    /// PING, SETTINGS and PRIORITY frames, and errors of single streams, in `rateWindow` and without a reply between
    /// them.
    package var maximumControlFrames = 10_000
    package var rateWindow = TimeAmount.seconds(30)
    /// From accept to the client's SETTINGS, TLS included.
    package var handshakeTimeout = TimeAmount.seconds(10)
    /// From the headers of a request to the end of its body.
    package var requestTimeout = TimeAmount.seconds(30)
    /// A connection without calls is closed after this. Nil: never.
    package var idleTimeout: TimeAmount? = .minutes(30)
    /// A silent connection is asked with a PING after this, and closed if it stays silent for `keepaliveTimeout`. Nil:
    /// never.
    package var keepaliveInterval: TimeAmount? = .seconds(60)
    package var keepaliveTimeout = TimeAmount.seconds(20)
    /// A connection is drained at this age, give or take a tenth, so that load spreads anew. Nil: never.
    package var maximumAge: TimeAmount? = nil
    /// How long running calls may go on after a drain began.
    package var drainGrace = TimeAmount.seconds(10)
    /// While it lasts, the server completes TLS to learn who calls. It then answers only callers that the silence
    /// hears, and only their calls of `methodsDuringSilence`.
    package var silence: Silence?
    /// Full paths.
    package var methodsDuringSilence: Set<String> = []
    /// Verifies callers while the server knows other trust domains.
    package var verifier: (any ChainVerifier)?

    package init() {}

    /// Sockets that a server with these limits has open at most: connections, handshakes, and some on their way out.
    package var maximumSockets: Int {
        ListenerOptions.socketsNeeded(connections: maximumConnections, handshakes: maximumHandshakes)
    }

    /// Lowers the limits until the server has at most so many sockets open; a few remain in any case.
    package mutating func fit(sockets: Int) {
        guard sockets < maximumSockets else { return }
        maximumHandshakes = min(maximumHandshakes, max(4, sockets / 8))
        maximumConnections = min(maximumConnections, max(8, (sockets - maximumHandshakes) / 9 * 8))
    }

    /// Metadata above this ends the connection: it would have to be buffered to keep the header table in step.
    var headerFloodBytes: Int { max(8 * maximumHeaderListBytes, maximumMessageBytes) }

    /// Window of one stream: the largest message fits, with the padding that is not given back yet. So a stream without
    /// padding needs no update.
    var streamWindow: Int {
        max(65_535, largerMessageBytes.values.reduce(maximumMessageBytes, max) + 2 * ServerStream.paddingStep)
    }
    var connectionWindow: Int { max(4 << 20, streamWindow) }
}
