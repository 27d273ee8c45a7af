import HTTPServer
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

/// In these servers a body of more than 10 bytes is large, and there is room for one of 100 bytes.
@Suite(.timeLimit(.minutes(2))) struct LargeBodyTests {
    private func makeServer(requestTimeout: TimeAmount = .hours(1)) async throws -> TestServer {
        try await TestServer {
            $0.maximumBodyBytes = 10
            $0.maximumLargeBodyBytes = 100
            $0.largeBodyBudget = 150
            $0.requestTimeout = requestTimeout
        }
    }

    private func upload(_ target: String = "/upload", announcing size: Int = 100, sending count: Int = 100) -> String {
        post(target, headers: closeHeader + "content-length: \(size)\r\n") + String(repeating: "x", count: count)
    }

    /// Returns when the service has a body of 100 bytes, and keeps it.
    private func fillBudget(of test: TestServer) async throws -> RawConnection {
        let connection = try await test.connect()
        connection.send(upload("/hold"))
        try await eventually("the service has the request") { test.service.handled == 1 }
        return connection
    }

    @Test func `only a service raises the limit, and only up to the server's`() async throws {
        let test = try await makeServer()
        #expect(try await test.exchange(upload()).statusCodes == [200])
        #expect(try await test.exchange(upload(announcing: 101, sending: 0)).hasSuffix("exceeds 100 bytes\n"))
        #expect(try await test.exchange(upload("/a")).hasSuffix("exceeds 10 bytes\n"))
    }

    @Test(arguments: [false, true])
    func `a large body waits until the service lets go of another, and a small one does not`(isChunked: Bool)
        async throws
    {
        let test = try await makeServer()
        let first = try await fillBudget(of: test)
        let second = try await test.connect()
        let body = String(repeating: "x", count: 100)
        let chunked =
            post("/upload", headers: closeHeader + "transfer-encoding: chunked\r\n") + "64\r\n\(body)\r\n0\r\n\r\n"
        second.send(isChunked ? chunked : upload())
        #expect(try await test.exchange(upload(announcing: 10, sending: 10)).statusCodes == [200])
        first.close()
        #expect(await eventually { test.service.cancelled == 1 })
        #expect(test.service.handled == 2)
        _ = try await test.service.nextHeld()
        #expect(try await second.receiveUntilClosed().hasSuffix("[\(body)]"))
    }

    @Test func `a body that gets no room in time is told to try again, and leaves no claim`() async throws {
        let test = try await makeServer(requestTimeout: .seconds(1))
        let first = try await fillBudget(of: test)
        #expect(try await test.exchange(upload()).statusCodes == [429])
        #expect(try await test.exchange(upload(announcing: 50, sending: 50)).statusCodes == [200])
        first.close()
    }

    @Test func `bytes that are only announced take no room, and a client that leaves gives its room back`() async throws
    {
        let test = try await makeServer()
        let silent = try await test.connect()
        silent.send(upload(sending: 10))
        #expect(try await test.exchange(upload()).statusCodes == [200])
        silent.send("x")
        #expect(try await test.exchange(upload(announcing: 1, sending: 1)).statusCodes == [200])
        silent.close()
        #expect(try await test.exchange(upload()).statusCodes == [200])
    }

    @Test func `strangers have a budget of their own`() async throws {
        let test = try await makeServer()
        let first = try await fillBudget(of: test)
        #expect(try await test.exchange(upload("/stranger")).statusCodes == [200])
        first.close()
    }

    @Test func `more uploads than the budget holds all arrive`() async throws {
        let test = try await TestServer { $0.largeBodyBudget = 2 << 20 }
        let size = 2 << 20
        let request = upload("/count", announcing: size, sending: size)
        var connections: [RawConnection] = []
        for _ in 0..<6 { connections.append(try await test.connect()) }
        for connection in connections { connection.send(request) }
        for connection in connections { #expect(try await connection.receiveUntilClosed().hasSuffix("\(size) bytes")) }
    }
}
