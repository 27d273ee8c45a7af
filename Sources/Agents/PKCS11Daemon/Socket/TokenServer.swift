package import ClientAPI
import FileFollowing
package import Files
package import Logging
package import NIOCore
import Synchronization
package import Transport

/// What the hosts of one daemon may take together. A connection beyond a limit is closed, and the library then tries
/// again.
final class TokenLimits: Sendable {
    /// A number of places that connections take and give back.
    final class Places: Sendable {
        private let free: Atomic<Int>

        init(_ count: Int) { free = Atomic(count) }

        func take() -> Bool {
            if free.wrappingSubtract(1, ordering: .relaxed).newValue >= 0 { return true }
            giveBack()
            return false
        }

        func giveBack() { free.wrappingAdd(1, ordering: .relaxed) }
    }

    static let maximumConnections = 1024
    /// A longer request requires one of the places of `largeRequests`.
    static let smallRequestBytes = 66 << 10
    /// The time in which a request must arrive whole, and in which a reply must be read.
    static let transferTime = TimeAmount.seconds(10)
    /// How long running requests may take once the daemon stops.
    static let drainTime = TimeAmount.seconds(2)

    let connections: ConnectionLimit<any Channel>
    let largeRequests = Places(64)
    /// Calls to the federation for hosts without the PIN, which must not hold up the others.
    let anonymousCalls = Places(16)

    init(sockets: Int) { connections = ConnectionLimit(maximum: min(Self.maximumConnections, sockets)) }
}

/// Serves one token to the PKCS #11 library, on a Unix socket.
package final class TokenServer: Sendable {
    private static let socketCheckInterval = Duration.seconds(1)

    private let token: Token
    private let limits: TokenLimits
    private let listener: Listener
    private let socket: UnixSocketOptions

    /// `sockets` is the number of descriptors that hosts may take.
    package init(
        _ settings: TokenSettings, pin: FollowedFiles<TokenPIN>, socket: UnixSocketOptions, client: FailoverClient,
        sockets: Int,
        group: any EventLoopGroup, logger: Logger
    ) {
        token = Token(settings, pin: pin, client: client, log: TokenLog(logger))
        limits = TokenLimits(sockets: sockets)
        listener = Listener(group: group, options: ListenerOptions(backlog: 1024))
        self.socket = socket
    }

    /// Creates the socket.
    package func listen() async throws(TransportError) {
        _ = try await listener.listen(unixSocket: socket) { [token, limits] channel in
            let number = try limits.connections.admitUntilClosed(channel)
            try channel.pipeline.syncOperations.addHandler(TokenConnection(number, token: token, limits: limits))
        }
    }

    /// Creates the socket again whenever its file has been removed, until cancelled.
    package func keepListening() async {
        while (try? await Task.sleep(for: Self.socketCheckInterval)) != nil {
            guard !listener.isFound(atUnixSocket: socket.path) else { continue }
            do {
                try await listen()
                token.log.warn("the socket was created again", because: "\(socket.path) had been removed")
            } catch {
                token.log.warn("the socket is gone", because: error.message)
            }
        }
    }

    /// Follows the PIN and the identity until cancelled.
    package func followFiles() async {
        await FileLooks.run { isAsked in
            await FileLooks.offLoop { [pin = token.pin] in pin.look(isAsked: isAsked) }
            await token.client.lookAtFiles(isAsked: isAsked)
        }
    }

    /// Removes the socket, and lets running requests finish.
    package func shutdown() async { await limits.connections.drain(closing: listener) }
}
