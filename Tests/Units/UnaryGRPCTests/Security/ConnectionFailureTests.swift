import Foundation
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// Every way in which a client gets no connection has a cause of its own, on both sides.
@Suite(.timeLimit(.minutes(2))) struct ConnectionFailureTests {
    private let group = MultiThreadedEventLoopGroup.singleton

    /// What a client finds, and what the server tells of it.
    private struct Outcome {
        var cause: ConnectionFailure.Cause?
        var message = ""
        var told: [ConnectionFailure.Cause] = []
    }

    private func client(
        _ credentials: TLSCredentials, host: String = "127.0.0.1", port: Int,
        accepts: @escaping @Sendable (String) -> Bool = { _ in true }
    ) throws -> UnaryClient { try .calling(.tls(host: host, port: port, credentials: credentials, accepts: accepts)) }

    private func attempt(_ client: UnaryClient) async throws -> Outcome {
        let status = await client.refusal()
        let found = try await client.eventLoop.submit { client.failure }.get()
        await client.close()
        #expect(status == GRPCStatus(.unavailable) && status?.wasProcessed == false)
        if let found { #expect(status?.message.contains("\(found)") == true) }
        return Outcome(cause: found?.cause, message: found?.description ?? "")
    }

    /// One attempt at a server that shows `node`.
    private func meet(
        _ node: TLSCredentials, _ caller: TLSCredentials, accepts: @escaping @Sendable (String) -> Bool = { _ in true }
    ) async throws -> Outcome {
        let told = Told()
        let server = UnaryServer(services: [EchoService()], group: group) { told.append($0) }
        let address = try await server.listen(host: "127.0.0.1", port: 0, credentials: node)
        var outcome = try await attempt(client(caller, port: address.port ?? 0, accepts: accepts))
        _ = await eventually(within: .seconds(10)) { !told.causes.isEmpty }
        outcome.told = told.causes
        await server.shutdown()
        return outcome
    }

    private final class Told: Sendable {
        private let list = Mutex<[ConnectionFailure]>([])
        func append(_ failure: ConnectionFailure) { list.withLock { $0.append(failure) } }
        var causes: [ConnectionFailure.Cause] { list.withLock { $0.map(\.cause) } }
    }

    @Test func `a closed port and an unknown host are told apart, with the address`() async throws {
        let credentials = try TestAuthority().issue(TestServer.caller)
        let free = try await ServerBootstrap(group: group).bind(host: "127.0.0.1", port: 0).get()
        let port = free.localAddress?.port ?? 0
        try await free.close()
        let refused = try await attempt(client(credentials, port: port))
        #expect(refused.cause == .refused)
        #expect(refused.message == "127.0.0.1:\(port): nothing listens there")
        // An empty label: no name server is asked for it.
        let unknown = try await attempt(client(credentials, host: "no..host", port: port))
        #expect(unknown.cause == .hostUnknown)
    }

    @Test func `a server's certificate out of its term is named with its date on both sides`() async throws {
        let authority = try TestAuthority()
        let caller = try authority.issue(TestServer.caller)
        let old = try await meet(try authority.issue(TestServer.node, from: -7200, until: -60), caller)
        guard case .certificateEnded(let end, _)? = old.cause else { throw Unexpected(old) }
        #expect(abs(end - CertificateTerm.now + 60) < 30)
        guard case .ownCertificateEnded(let term, _)? = old.told.first else { throw Unexpected(old) }
        #expect(term.ends == end)
        let early = try await meet(try authority.issue(TestServer.node, from: 3600), caller)
        guard case .certificateNotBegun? = early.cause, case .ownCertificateNotBegun? = early.told.first else {
            throw Unexpected(early)
        }
    }

    @Test func `a caller's certificate out of its term is named with its date on both sides`() async throws {
        let authority = try TestAuthority()
        let node = try authority.issue(TestServer.node)
        let old = try await meet(node, try authority.issue(TestServer.caller, from: -7200, until: -60))
        guard case .ownCertificateEnded? = old.cause, case .certificateEnded? = old.told.first else {
            throw Unexpected(old)
        }
        let early = try await meet(node, try authority.issue(TestServer.caller, from: 3600))
        guard case .ownCertificateNotBegun? = early.cause, case .certificateNotBegun? = early.told.first else {
            throw Unexpected(early)
        }
    }

    @Test func `a server of an authority that the caller does not know is named, and told`() async throws {
        let authority = try TestAuthority()
        let caller = try Self.caller(of: authority, trusting: try TestAuthority())
        let outcome = try await meet(try authority.issue(TestServer.node), caller)
        #expect(outcome.cause == .authorityUnknown(file: "/etc/claviger/identity/ca.pem"))
        #expect(Self.isUnknownAuthority(outcome.told.first))
    }

    @Test func `a caller of an authority that the server does not know is told, and named`() async throws {
        let authority = try TestAuthority()
        let caller = try Self.caller(of: try TestAuthority(), trusting: authority)
        let outcome = try await meet(try authority.issue(TestServer.node), caller)
        #expect(Self.isUnknownAuthority(outcome.cause))
        #expect(outcome.told == [.authorityUnknown(file: "")])
    }

    /// A caller with a certificate of one authority and the roots of another.
    private static func caller(of authority: TestAuthority, trusting other: TestAuthority) throws -> TLSCredentials {
        var credentials = try authority.issue(TestServer.caller)
        credentials.trustRoots = try other.issue(TestServer.caller).trustRoots
        credentials.directory = "/etc/claviger/identity"
        return credentials
    }

    /// Whether the other side refused our certificate with `unknown_ca`, or with `decrypt_error`: both authorities bear
    /// one name here, so it may be the signature that does not fit.
    private static func isUnknownAuthority(_ cause: ConnectionFailure.Cause?) -> Bool {
        if case .ownCertificateRefused(_, let alert)? = cause { [48, 51].contains(alert) } else { false }
    }

    @Test func `a server of another name is named, and learns that the caller left`() async throws {
        let authority = try TestAuthority()
        let outcome = try await meet(
            try authority.issue(TestServer.node), try authority.issue(TestServer.caller), accepts: { _ in false })
        #expect(outcome.cause == .otherIdentity(TestServer.node))
        #expect(outcome.told == [.declined(by: TestServer.caller)])
    }

    @Test func `what speaks another protocol or nothing is named`() async throws {
        let authority = try TestAuthority()
        let caller = try authority.issue(TestServer.caller)
        let context = try authority.issue(TestServer.node).serverContext(protocols: [])
        for (expected, answer) in [
            (.notTLS, "HTTP/1.1 400 Bad Request\r\n\r\n"), (.silent, nil), (.otherProtocol, ""),
        ] as [(ConnectionFailure.Cause, String?)] {
            let listener = try await ServerBootstrap(group: group)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        guard let answer else { return }
                        if answer.isEmpty {
                            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: context))
                        } else {
                            try channel.pipeline.syncOperations.addHandler(Parrot(answer))
                        }
                    }
                }.bind(host: "127.0.0.1", port: 0).get()
            let outcome = try await attempt(client(caller, port: listener.localAddress?.port ?? 0))
            #expect(outcome.cause == expected)
            try await listener.close()
        }
    }

    @Test func `addresses with the same cause are named together`() {
        let failures = [
            ConnectionFailure(address: "a:1", cause: .refused), ConnectionFailure(address: "b:1", cause: .timedOut),
            ConnectionFailure(address: "c:1", cause: .refused), ConnectionFailure(address: "a:1", cause: .refused),
        ]
        #expect(ConnectionFailure.summary(of: failures) == "a:1, c:1: nothing listens there; b:1: no answer in time")
    }

    private struct Unexpected: Error {
        let outcome: String
        init(_ outcome: Outcome) { self.outcome = "\(outcome)" }
    }
}

/// Says the same whatever it hears.
private final class Parrot: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let answer: String

    init(_ answer: String) { self.answer = answer }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(string: answer)), promise: nil)
    }
}
