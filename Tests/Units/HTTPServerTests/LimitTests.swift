import HTTPServer
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2))) struct LimitTests {
    private func filler(_ count: Int) -> String { String(repeating: "x", count: count) }

    // MARK: - Sizes

    @Test func `a head is limited in its total size`() async throws {
        let test = try await TestServer { $0.maximumHeadBytes = 100 }
        // The target, the header names and the other values have 23 bytes.
        let fitting = get("/a", headers: closeHeader + "x: \(filler(77))\r\n")
        #expect(try await test.exchange(fitting).statusCodes == [200])
        let exceeding = get("/a", headers: closeHeader + "x: \(filler(78))\r\n")
        #expect(try await test.exchange(exceeding).statusCodes == [431])
    }

    @Test func `a single field is limited in its size`() async throws {
        let test = try await TestServer { $0.maximumFieldBytes = 20 }
        #expect(try await test.exchange(get("/" + filler(19), headers: closeHeader)).statusCodes == [200])
        #expect(try await test.exchange(get("/" + filler(20), headers: closeHeader)).statusCodes == [431])
    }

    @Test func `headers are limited in their number`() async throws {
        let test = try await TestServer { $0.maximumHeaderCount = 3 }
        #expect(try await test.exchange(get("/", headers: closeHeader + "a: 1\r\n")).statusCodes == [200])
        #expect(try await test.exchange(get("/", headers: closeHeader + "a: 1\r\nb: 2\r\n")).statusCodes == [431])
    }

    @Test func `whitespace after a header's name is not buffered without limit`() async throws {
        let text = try await TestServer().exchange("GET / HTTP/1.1\r\nx:" + String(repeating: " ", count: 100_000))
        #expect(text.statusCodes == [431])
    }

    @Test func `a body is limited by its announced length, before it is sent`() async throws {
        let test = try await TestServer { $0.maximumBodyBytes = 10 }
        let fitting = post("/a", headers: closeHeader + "content-length: 10\r\n") + filler(10)
        #expect(try await test.exchange(fitting).statusCodes == [200])
        let exceeding = post("/a", headers: "expect: 100-continue\r\ncontent-length: 11\r\n")
        #expect(try await test.exchange(exceeding).statusCodes == [413])
    }

    @Test func `a chunked body is limited as it arrives`() async throws {
        let test = try await TestServer { $0.maximumBodyBytes = 10 }
        let start = post("/a", headers: closeHeader + "transfer-encoding: chunked\r\n") + "a\r\n\(filler(10))\r\n"
        #expect(try await test.exchange(start + "0\r\n\r\n").statusCodes == [200])
        #expect(try await test.exchange(start + "1\r\nx\r\n").statusCodes == [413])
    }

    @Test func `a service can lower the limit of a body`() async throws {
        let text = try await TestServer().exchange(post("/small", headers: "content-length: 5\r\n") + filler(5))
        #expect(text.hasSuffix("the request's body exceeds 4 bytes\n"))
    }

    @Test func `a client that sends a rejected body to its end still gets the response`() async throws {
        let connection = try await RawConnection(to: TestServer(), reads: false, staysOpen: true)
        let size = 16 << 20
        connection.send(post("/a", headers: "content-length: \(size)\r\n"))
        try await connection.channel.writeAndFlush(ByteBuffer(repeating: 0x78, count: size))
        try await connection.startReading()
        try await connection.receive(until: "exceeds 131072 bytes\n")
        connection.close()
    }

    // MARK: - Times

    @Test func `a head that arrives byte by byte does not extend the time for a request`() async throws {
        let connection = try await TestServer { $0.requestTimeout = .milliseconds(200) }.connect()
        connection.send("GET /")
        try await eventually("the server closes the connection") {
            connection.send("x")
            return !connection.isOpen
        }
        #expect(connection.text == "")
    }

    @Test func `a body that does not arrive in time is rejected`() async throws {
        let test = try await TestServer { $0.requestTimeout = .milliseconds(200) }
        #expect(try await test.exchange(post("/a", headers: "content-length: 2\r\n") + "a").statusCodes == [408])
    }

    @Test func `the time for a request does not run while a connection is idle or its service works`() async throws {
        let connection = try await TestServer { $0.requestTimeout = .milliseconds(100) }.connect()
        connection.send(get("/sleep?300"))
        try await connection.receive(until: "slept")
        try await Task.sleep(for: .milliseconds(300))
        connection.send(get("/a"))
        try await connection.receive(until: "GET /a []")
    }

    @Test func `an idle connection is closed, before its first request and after a response`() async throws {
        let test = try await TestServer { $0.idleTimeout = .seconds(1) }
        let silent = try await test.connect()
        #expect(try await test.exchange(get("/sleep?1500")).statusCodes == [200])
        #expect(try await silent.receiveUntilClosed() == "")
    }

    @Test func `a service that does not respond in time is cancelled`() async throws {
        let test = try await TestServer { $0.responseTimeout = .milliseconds(100) }
        #expect(try await test.exchange(get("/hold")).statusCodes == [503])
        #expect(test.service.cancelled == 1)
    }

    @Test func `a rejected client that does not close is closed after the linger time`() async throws {
        let test = try await TestServer { $0.lingerTimeout = .milliseconds(100) }
        let connection = try await RawConnection(to: test, staysOpen: true)
        connection.send(post("/elsewhere", headers: "content-length: 1\r\n"))
        try await connection.receive(until: "elsewhere")
        #expect(await eventually { test.server.connectionCount == 0 })
        connection.close()
    }

    // MARK: - Pipelining

    @Test func `the socket is not read while pipelined requests wait for the service`() async throws {
        let test = try await TestServer()
        let connection = try await test.connect()
        connection.send(get("/hold"))
        let exchange = try await test.service.nextHeld()
        // This is more than the kernel's buffers hold.
        let request = post("/no-content", headers: "content-length: 65536\r\n") + filler(65_536)
        connection.send(String(repeating: request, count: 400))
        try await Task.sleep(for: .milliseconds(500))
        #expect(connection.isOpen && !connection.channel.isWritable)
        exchange.respond(HTTPResponse(status: .ok))
        #expect(await eventually { test.service.handled == 401 })
    }

    @Test func `requests are not handled while the client does not read the responses`() async throws {
        let test = try await TestServer()
        let connection = try await RawConnection(to: test, reads: false)
        connection.send(String(repeating: get("/large"), count: 200))
        #expect(await eventually { test.service.handled > 0 })
        try await Task.sleep(for: .milliseconds(500))
        #expect(test.service.handled < 100)
        try await connection.startReading()
        #expect(await eventually { connection.byteCount > 200 * TestService.largeBodyBytes })
    }

    @Test func `a client that never reads its responses is closed after the idle time`() async throws {
        let test = try await TestServer { $0.idleTimeout = .seconds(1) }
        let connection = try await RawConnection(to: test, reads: false)
        connection.send(String(repeating: get("/large"), count: 200))
        #expect(await eventually { test.service.handled > 0 && test.server.connectionCount == 0 })
        connection.close()
    }

    // MARK: - Connections

    @Test func `one connection too many evicts the one that has been idle longest`() async throws {
        let test = try await TestServer { $0.maximumConnections = 2 }
        let active = try await test.connect()
        let idle = try await test.connect()
        #expect(await eventually { test.server.connectionCount == 2 })
        active.send(get("/a"))
        try await active.receive(until: "GET /a []")
        #expect(try await test.exchange(get("/b", headers: closeHeader)).statusCodes == [200])
        #expect(try await idle.receiveUntilClosed() == "")
        #expect(active.isOpen)
    }

    @Test func `a new connection is refused while all others are busy`() async throws {
        let test = try await TestServer { $0.maximumConnections = 1 }
        let busy = try await test.connect()
        busy.send(get("/hold"))
        let exchange = try await test.service.nextHeld()
        #expect(try await test.exchange(get("/a")) == "")
        exchange.respond(HTTPResponse(status: .ok, text: "done"))
        try await busy.receive(until: "done")
    }

    @Test func `a busy connection is evicted if it is not protected`() async throws {
        let test = try await TestServer {
            $0.maximumConnections = 1
            $0.protectsBusyConnections = false
        }
        let busy = try await test.connect()
        busy.send(get("/hold"))
        _ = try await test.service.nextHeld()
        #expect(try await test.exchange(get("/a", headers: closeHeader)).statusCodes == [200])
        #expect(try await busy.receiveUntilClosed() == "")
        #expect(test.service.cancelled == 1)
    }
}
