import Addressing
import Glibc
import NIOCore
import NIOPosix
import Synchronization
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(2))) struct ListenerTests {
    private let group = MultiThreadedEventLoopGroup.singleton
    private let anyPort = HostPort(host: "127.0.0.1", port: 0)

    private func connect(to address: SocketAddress) async throws -> any Channel {
        try await ClientBootstrap(group: group).connect(to: address).get()
    }

    @Test func `a socket that the protocol refuses is closed`() async throws {
        let listener = Listener(group: group, options: ListenerOptions(backlog: 8))
        let address = try await listener.listen(at: anyPort) { _ in throw TransportError("not served here") }
        let client = try await connect(to: address)
        #expect(await eventually { !client.isActive })
        await listener.close()
    }

    @Test func `a socket beyond the limit never reaches the protocol`() async throws {
        var options = ListenerOptions(backlog: 8)
        options.maximumSockets = 2
        let listener = Listener(group: group.next(), options: options)
        let accepted = Mutex<[any Channel]>([])
        let address = try await listener.listen(at: anyPort) { channel in accepted.withLock { $0.append(channel) } }
        var clients: [any Channel] = []
        for _ in 0..<3 { clients.append(try await connect(to: address)) }
        try await clients[2].closeFuture.get()
        #expect(accepted.withLock { $0.count } == 2)

        try await clients[0].close()
        try await accepted.withLock { $0[0] }.closeFuture.get()
        clients.append(try await connect(to: address))
        #expect(await eventually { accepted.withLock { $0.count } == 3 })
        for client in clients { client.close(promise: nil) }
        await listener.close()
    }

    @Test func `a port that is in use is reported with its error number`() async throws {
        let listener = Listener(group: group, options: ListenerOptions(backlog: 8))
        let port = try #require(try await listener.listen(at: anyPort) { _ in }.port)
        let taken = HostPort(host: "127.0.0.1", port: port)
        await #expect(throws: ListenError(taken, code: EADDRINUSE)) { try await listener.listen(at: taken) { _ in } }
        await listener.close()
    }

    @Test func `a closed listener does not listen again`() async throws {
        let listener = Listener(group: group, options: ListenerOptions(backlog: 8))
        await listener.close()
        await #expect(throws: TransportError.self) { try await listener.listen(at: anyPort) { _ in } }
    }
}
