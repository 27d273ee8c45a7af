import NIOCore
import NIOHPACK
import Synchronization
import TestSupport
import Testing
import UnaryGRPC

@Suite(.timeLimit(.minutes(2))) struct CallTests {
    private let test: TestServer
    private let client: UnaryClient

    init() async throws {
        test = try await TestServer()
        client = try test.client()
    }

    @Test(arguments: [0, 1, 32, 16_384, 70_000, 1 << 20])
    func `a message comes back as it was sent`(size: Int) async throws {
        let message = ByteBuffer(bytes: (0..<size).map { UInt8(truncatingIfNeeded: $0) })
        #expect(try await client.echo("Echo", message) == message)
        #expect(try await client.echo("Later", message) == message)
        #expect(test.echo.ticks.load(ordering: .relaxed) > 0)
    }

    @Test func `the handler knows the caller by its certificate`() async throws {
        #expect(String(buffer: try await client.echo("Who")) == TestServer.caller)
    }

    @Test func `new connections see new credentials and the open ones go on`() async throws {
        try await client.echo()
        let next = try TestAuthority()
        try test.server.replaceCredentials(try next.issue(TestServer.node))
        try await client.echo()
        try await test.client(as: try next.issue(TestServer.caller)).echo()
        #expect(try await test.client().refusal(within: .seconds(1)) != nil)
    }

    @Test func `a failure carries code, message and metadata`() async throws {
        let status = await client.refusal(of: "Fail")
        #expect(status == GRPCStatus(.failedPrecondition))
        #expect(status?.message == "nö: 100%")
        #expect(status?.metadata["claviger-code"] == "stale")
    }

    @Test func `an unknown method is unimplemented`() async throws {
        #expect(await client.refusal(of: "Nope") == GRPCStatus(.unimplemented))
    }

    @Test func `a message above the limit is refused and the connection lives on`() async throws {
        let test = try await TestServer { $0.maximumMessageBytes = 1000 }
        let client = try test.client()
        let status = await client.refusal(of: "Echo", ByteBuffer(repeating: 1, count: 1001))
        #expect(status == GRPCStatus(.resourceExhausted))
        let fits = ByteBuffer(repeating: 1, count: 1000)
        #expect(try await client.echo("Echo", fits) == fits)
    }

    @Test func `a deadline ends the call at both ends`() async throws {
        // The call must reach the service before its deadline, so the handshake comes first.
        try await client.echo()
        #expect(await client.refusal(of: "Hold", within: .seconds(2)) == GRPCStatus(.deadlineExceeded))
        #expect(await eventually { test.echo.cancelled.load(ordering: .relaxed) == 1 })
    }

    @Test func `cancelling the task resets the stream`() async throws {
        let task = Task { await client.refusal(of: "Hold") }
        #expect(await eventually { test.echo.held.load(ordering: .relaxed) == 1 })
        task.cancel()
        #expect(await task.value == GRPCStatus(.cancelled))
        #expect(await eventually { test.echo.cancelled.load(ordering: .relaxed) == 1 })
    }

    /// Whether each of many calls at a time gets its own message back. Runs `body` meanwhile.
    private func callMany(
        _ count: Int, _ method: String, on client: UnaryClient, _ body: () async -> Void = {}
    ) async -> Bool {
        await withTaskGroup(of: Bool.self) { group in
            for number in 0..<count {
                group.addTask {
                    let message = ByteBuffer(integer: number)
                    return (try? await client.echo(method, message, within: .seconds(60))) == message
                }
            }
            await body()
            return await group.reduce(true) { $0 && $1 }
        }
    }

    @Test func `a thousand calls are open on one connection at a time`() async throws {
        let areRight = await callMany(1000, "Hold", on: client) {
            #expect(await eventually { test.echo.held.load(ordering: .relaxed) == 1000 })
            #expect(test.server.connectionCount == 1)
            test.echo.releaseAll()
        }
        #expect(areRight)
    }

    @Test func `more calls than the server allows wait their turn`() async throws {
        let test = try await TestServer { $0.maximumStreams = 4 }
        #expect(await callMany(200, "Echo", on: try test.client()))
    }

    @Test func `sixty-four connections are served`() async throws {
        let credentials = try test.authority.issue(TestServer.caller)
        let clients = try (0..<64).map { _ in try test.client(as: credentials) { $0.connectTimeout = .seconds(30) } }
        await withTaskGroup(of: GRPCStatus?.self) { group in
            for client in clients { group.addTask { await client.refusal(within: .seconds(60)) } }
            for await refusal in group { #expect(refusal == nil) }
        }
        #expect(test.server.connectionCount == 64)
    }

    @Test func `a drain lets running calls finish and the next call finds a new server`() async throws {
        let task = Task { try await client.echo("Hold", ByteBuffer(string: "held")) }
        #expect(await eventually { test.echo.held.load(ordering: .relaxed) == 1 })
        let shutdown = Task { await test.server.shutdown() }
        #expect(await eventually { await client.refusal(within: .seconds(1))?.wasProcessed == false })
        test.echo.releaseAll()
        #expect(try await task.value == ByteBuffer(string: "held"))
        await shutdown.value
    }

    @Test func `a call's own name arrives, and a call without one has none`() async throws {
        for (name, expected) in [("a-1.B_:9", "a-1.B_:9"), (nil, "none")] {
            let reply = try await client.call("/test.Echo/RequestID", ByteBuffer(), deadline: soon(), requestID: name)
            #expect(String(buffer: reply) == expected)
        }
    }

    @Test(arguments: ["", "a b", "a\r\nx: y", "é", "a/b", String(repeating: "a", count: 65)])
    func `a name that may not be written down is not sent`(name: String) async throws {
        #expect(!RequestID.isValid(name))
        let reply = try await client.call("/test.Echo/RequestID", ByteBuffer(), deadline: soon(), requestID: name)
        #expect(String(buffer: reply) == "none")
    }

    private func head(_ ids: [String]) throws -> RequestHead {
        try RequestHead(
            HPACKHeaders(
                [(":method", "POST"), (":path", "/a/b"), ("content-type", "application/grpc"), ("te", "trailers")]
                    + ids.map { (RequestID.header, $0) }))
    }

    @Test func `a bad name, or two, are ignored and never an error`() throws {
        #expect(try head(["c12.1"]).requestID == "c12.1")
        #expect(try head([String(repeating: "a", count: 64)]).requestID?.count == 64)
        // The last two look like the ids that nodes choose.
        for ids in [
            [], [""], ["a b"], [String(repeating: "a", count: 65)], ["a", "b"], ["a", "a"], ["a", "b", "c"], ["#7-1z"],
            ["#"],
        ] {
            #expect(try head(ids).requestID == nil)
            #expect(try head(ids).path == "/a/b")
        }
    }
}
