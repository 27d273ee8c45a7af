import HTTPServer
import NIOCore
import NIOHTTP1
import Synchronization
import TestSupport
import Testing
import Transport

@Suite(.timeLimit(.minutes(2))) struct TLSTests {
    private struct Admission: ConnectionAdmission {
        func admit(_ connection: SecuredConnection) throws(AdmissionRefusal) -> String? {
            guard connection.uri != "spiffe://test/revoked" else { throw AdmissionRefusal("revoked", isFinal: true) }
            return "EU"
        }
    }

    private let authority: TestAuthority
    private let serverCredentials: TLSCredentials
    private let anonymous: TLSCredentials
    private let request = get("/caller", headers: closeHeader)

    init() throws {
        authority = try TestAuthority()
        var credentials = try authority.issue("spiffe://test/server")
        credentials.admitsAnonymous = true
        credentials.admission = Admission()
        serverCredentials = credentials
        anonymous = try TLSCredentials(anonymousTrusting: Array(authority.pem([]).ca.utf8))
    }

    @Test func `the service sees a client's certificate, and that there is none`() async throws {
        let test = try await TestServer(credentials: serverCredentials)
        let known = try await test.exchange(request, tls: authority.issue("spiffe://test/alice"))
        #expect(known.hasSuffix("true spiffe://test/alice EU"))
        #expect(try await test.exchange(request, tls: anonymous).hasSuffix("true anonymous -"))
    }

    @Test func `a certificate that is not admitted gets the reason and never reaches the service`() async throws {
        let test = try await TestServer(credentials: serverCredentials)
        let text = try await test.exchange(request, tls: authority.issue("spiffe://test/revoked"))
        #expect(text.statusCodes == [403] && text.hasSuffix("revoked\n"))
        #expect(test.service.handled == 0)
    }

    @Test func `a certificate of another authority is refused and not taken for an anonymous caller`() async throws {
        let causes = Mutex<[ConnectionFailure.Cause]>([])
        let test = try await TestServer(
            credentials: serverCredentials, onRefusal: { failure in causes.withLock { $0.append(failure.cause) } })
        var foreign = try TestAuthority().issue("spiffe://test/alice")
        foreign.trustRoots = anonymous.trustRoots
        #expect(try await test.exchange(request, tls: foreign) == "")
        #expect(await eventually { causes.withLock { $0 } == [.authorityUnknown(file: "")] })
    }

    @Test func `a server can require a certificate`() async throws {
        let test = try await TestServer(credentials: authority.issue("spiffe://test/server"))
        #expect(try await test.exchange(request, tls: anonymous) == "")
    }

    @Test func `replaced credentials apply to new connections only`() async throws {
        let test = try await TestServer(credentials: serverCredentials)
        let earlier = try await test.connect(tls: anonymous)
        earlier.send(get("/a"))
        try await earlier.receive(until: "GET /a []")
        let next = try TestAuthority()
        try test.server.replaceCredentials(next.issue("spiffe://test/server"))
        #expect(try await test.exchange(request, tls: next.issue("spiffe://test/bob")).statusCodes == [200])
        earlier.send(get("/b"))
        try await earlier.receive(until: "GET /b []")
    }

    @Test func `a handshake that takes too long is aborted`() async throws {
        let test = try await TestServer(
            credentials: serverCredentials, configure: { $0.handshakeTimeout = .milliseconds(100) })
        #expect(try await test.connect().receiveUntilClosed() == "")
    }

    @Test func `one handshake too many aborts the oldest`() async throws {
        let test = try await TestServer(credentials: serverCredentials, configure: { $0.maximumHandshakes = 2 })
        let oldest = try await test.connect()
        let newer = try await test.connect()
        #expect(try await test.exchange(request, tls: anonymous).statusCodes == [200])
        #expect(try await oldest.receiveUntilClosed() == "")
        #expect(newer.isOpen)
        newer.close()
    }

    @Test func `a connection whose certificate loses its trust is drained`() async throws {
        let test = try await TestServer(credentials: serverCredentials)
        let connection = try await test.connect(tls: authority.issue("spiffe://test/alice"))
        connection.send(get("/hold"))
        let exchange = try await test.service.nextHeld()
        try #require(exchange.request.caller.certificate).drain()
        exchange.respond(HTTPResponse(status: .ok, text: "done"))
        #expect(try await connection.receiveUntilClosed().hasSuffix("Connection: close\r\n\r\ndone"))
    }
}
