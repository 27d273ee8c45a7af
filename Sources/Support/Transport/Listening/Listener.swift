package import Addressing
package import NIOCore
import NIOPosix
import Synchronization

/// Listens at TCP addresses and Unix sockets, and hands each accepted socket to a protocol.
///
/// Every accepted socket stops reading while its output waits to be sent. Responses therefore cannot pile up for a
/// caller that does not read them.
package final class Listener: Sendable {
    /// Adds a protocol's handlers to an accepted channel, on the channel's event loop. If it throws, the socket is
    /// closed before any byte is read or written.
    package typealias Accept = @Sendable (any Channel) throws -> Void

    private struct Endpoint {
        var channel: any Channel
        /// Nil for a TCP address.
        var unixSocket: UnixSocket?
    }

    private struct State {
        var endpoints: [Endpoint] = []
        var isClosed = false
    }

    private let group: any EventLoopGroup
    private let options: ListenerOptions
    private let state = Mutex(State())
    private let openSockets = Atomic<Int>(0)

    package init(group: any EventLoopGroup, options: ListenerOptions) {
        self.group = group
        self.options = options
    }

    /// Listens at a TCP address, and returns the bound address. Port 0 selects a free port.
    ///
    /// Throws `ListenError` if the address cannot be bound, and `TransportError` after `close`.
    package func listen(at address: HostPort, accept: @escaping Accept) async throws -> SocketAddress {
        let channel: any Channel
        do {
            channel = try await bootstrap(accept)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .bind(host: address.host, port: address.port).get()
        } catch {
            throw ListenError(address, code: (error as? IOError)?.errnoCode)
        }
        return try await register(Endpoint(channel: channel))
    }

    /// Listens on a Unix socket, whose owner and mode decide who may connect. If this listener had a socket at the same
    /// path whose file is gone, that socket is closed and its connections stay open.
    package func listen(
        unixSocket socketOptions: UnixSocketOptions, accept: @escaping Accept
    ) async throws(TransportError) -> SocketAddress {
        let socket = try UnixSocket(listening: socketOptions)
        let replaced = state.withLock { state in state.endpoints.filter { $0.unixSocket?.path == socket.path } }
        let address: SocketAddress
        do {
            let channel = try await bootstrap(accept).withBoundSocket(socket.descriptor).get()
            address = try await register(Endpoint(channel: channel, unixSocket: socket))
        } catch {
            socket.remove()
            throw error as? TransportError ?? TransportError("cannot listen on \(socket.path): \(error)")
        }
        for endpoint in replaced {
            state.withLock { state in state.endpoints.removeAll { $0.channel === endpoint.channel } }
            try? await endpoint.channel.close().get()
        }
        return address
    }

    /// Whether clients reach this listener at a path. The socket's file may have been removed or replaced.
    package func isFound(atUnixSocket path: String) -> Bool {
        let sockets = state.withLock { $0.endpoints.compactMap(\.unixSocket) }
        return sockets.contains { $0.path == path && $0.isInPlace }
    }

    /// Stops listening for good, and removes the files of Unix sockets. Accepted connections stay open.
    package func close() async {
        let endpoints = state.withLock { state in
            state.isClosed = true
            return exchange(&state.endpoints, with: [])
        }
        // The files go first: while a socket still listens, no other process takes its file for a stale one.
        for endpoint in endpoints { endpoint.unixSocket?.remove() }
        for endpoint in endpoints { try? await endpoint.channel.close().get() }
    }

    /// Keeps a bound channel until `close`, or closes it if `close` was called while it was being bound.
    private func register(_ endpoint: Endpoint) async throws(TransportError) -> SocketAddress {
        let isRegistered = state.withLock { state in
            guard !state.isClosed else { return false }
            state.endpoints.append(endpoint)
            return true
        }
        guard isRegistered, let address = endpoint.channel.localAddress else {
            try? await endpoint.channel.close().get()
            throw .shutDown
        }
        return address
    }

    private func bootstrap(_ accept: @escaping Accept) -> ServerBootstrap {
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: options.backlog)
            .childChannelOption(.maxMessagesPerRead, value: options.readsPerWakeup)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try self.options.silence?.cover(channel)
                    try self.countSocket(of: channel)
                    try channel.pipeline.syncOperations.addHandler(BackPressureHandler())
                    try accept(channel)
                }
            }
        guard let capacity = options.bytesPerRead else { return bootstrap }
        return bootstrap.childChannelOption(.recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: capacity))
    }

    /// Counts a socket until it closes. A socket beyond the limit is refused before TLS starts, because a TLS shutdown
    /// would keep its descriptor open while the other side stays silent.
    private func countSocket(of channel: any Channel) throws(TransportError) {
        guard let maximum = options.maximumSockets else { return }
        let count = openSockets.wrappingAdd(1, ordering: .relaxed).newValue
        guard count <= maximum else {
            openSockets.wrappingSubtract(1, ordering: .relaxed)
            throw TransportError("no more sockets")
        }
        channel.closeFuture.whenComplete { _ in self.openSockets.wrappingSubtract(1, ordering: .relaxed) }
    }
}
