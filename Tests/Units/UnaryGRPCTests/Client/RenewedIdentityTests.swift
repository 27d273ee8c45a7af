import Files
import Foundation
import NIOCore
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// Clients whose identity is on disk, while it changes there.
@Suite(.timeLimit(.minutes(2))) struct RenewedIdentityTests {
    private let folder: TemporaryFolder

    init() throws { folder = try TemporaryFolder() }

    private func write(_ pem: (ca: String, certificate: String, key: String)) throws {
        for (name, text) in [("ca", pem.ca), ("cert", pem.certificate), ("key", pem.key)] {
            try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(name).pem"), options: .atomic)
        }
    }

    private func followed() throws -> TLSCredentials {
        TLSCredentials(following: try TLSCredentials.follow(folder.path, report: { _ in }))
    }

    private func who(_ client: UnaryClient) async throws -> String {
        String(buffer: try await client.echo("Who", within: .seconds(60)))
    }

    /// Ends the client's connections, so that it makes another one.
    private func disconnect(_ test: TestServer) async throws -> TestServer {
        await test.server.shutdown()
        return try await TestServer(authority: test.authority, port: test.port)
    }

    @Test func `the next connection shows the renewed certificate, and a broken renewal changes nothing`() async throws
    {
        var test = try await TestServer()
        try write(try test.authority.pem(["spiffe://claviger.local/workload/old"]))
        let client = try test.client(as: try followed()) { $0.waitsForReady = true }
        #expect(try await who(client) == "spiffe://claviger.local/workload/old")

        let broken = try test.authority.pem(["spiffe://claviger.local/workload/broken"])
        let other = try test.authority.pem(["spiffe://claviger.local/workload/other"])
        for pem in [(broken.ca, broken.certificate, other.key), (broken.ca, "garbage", broken.key)] {
            try write(pem)
            test = try await disconnect(test)
            #expect(try await who(client) == "spiffe://claviger.local/workload/old")
        }

        try write(try test.authority.pem(["spiffe://claviger.local/workload/new"]))
        test = try await disconnect(test)
        #expect(try await who(client) == "spiffe://claviger.local/workload/new")
    }

    @Test func `an open connection serves until the server has accepted its successor`() async throws {
        let test = try await TestServer()
        try write(try test.authority.pem(["spiffe://claviger.local/workload/old"]))
        let credentials = try followed()
        let client = try test.client(as: credentials)
        #expect(try await who(client) == "spiffe://claviger.local/workload/old")

        let stranger = try TestAuthority().pem(["spiffe://claviger.local/workload/stranger"])
        try write((try test.authority.pem([]).ca, stranger.certificate, stranger.key))
        #expect(credentials.files?.look() == .taken)
        for _ in 0..<20 {
            client.eventLoop.execute { client.renewConnection() }
            #expect(try await who(client) == "spiffe://claviger.local/workload/old")
            try await Task.sleep(for: .milliseconds(10))
        }

        try write(try test.authority.pem(["spiffe://claviger.local/workload/new"]))
        #expect(credentials.files?.look() == .taken)
        // No call fails on the way.
        while try await who(client) != "spiffe://claviger.local/workload/new" {
            client.eventLoop.execute { client.renewConnection() }
        }
    }

    @Test func `a renewed authority is trusted by the next connection`() async throws {
        let first = try await TestServer()
        try write(try first.authority.pem([TestServer.caller]))
        let client = try first.client(as: try followed()) { $0.waitsForReady = true }
        #expect(try await who(client) == TestServer.caller)
        await first.server.shutdown()

        let second = try await TestServer(port: first.port)
        try write(try second.authority.pem([TestServer.caller]))
        #expect(try await who(client) == TestServer.caller)
    }
}
