import HTTPServer
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2))) struct RequestTests {
    @Test func `a response has exactly the service's headers, its length and its body`() async throws {
        let text = try await TestServer().exchange(get("/a", headers: closeHeader))
        let head = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 9\r\nConnection: close\r\n\r\n"
        #expect(text == head + "GET /a []")
    }

    @Test func `the service sees the raw target, repeated headers and the decoded body`() async throws {
        let test = try await TestServer()
        let connection = try await test.connect()
        connection.send(post("/hold?a=%2F..?b", headers: "X-A: 1\r\nx-a: 2,  3\r\ntransfer-encoding: chunked\r\n"))
        connection.send("2\r\nab\r\n1\r\nc\r\n0\r\nx-trailer: 1\r\n\r\n")
        let request = try await test.service.nextHeld().request
        #expect(request.target == "/hold?a=%2F..?b")
        #expect(request.query == "a=%2F..?b")
        #expect(request.headers["x-a"] == ["1", "2,  3"])
        #expect(!request.headers.contains(name: "x-trailer"))
        #expect(String(buffer: request.body) == "abc")
        #expect(request.caller.address == connection.channel.localAddress)
        #expect(!request.caller.isEncrypted)
        connection.close()
    }

    @Test func `a connection serves one request after another`() async throws {
        let connection = try await TestServer().connect()
        connection.send(post("/first", headers: "content-length: 2\r\n") + "ab")
        try await connection.receive(until: "POST /first [ab]")
        connection.send(get("/second"))
        try await connection.receive(until: "GET /second []")
        #expect(connection.isOpen)
    }

    @Test func `an HTTP 1_0 connection stays open only on request`() async throws {
        let text = try await TestServer().exchange(
            "GET /a HTTP/1.0\r\nconnection: keep-alive\r\n\r\nGET /b HTTP/1.0\r\n\r\n")
        #expect(text.contains("Connection: keep-alive\r\n\r\nGET /a []HTTP/1.0 200"))
        #expect(text.hasSuffix("Connection: close\r\n\r\nGET /b []"))
    }

    @Test func `a response to HEAD has no body, and a 204 no length either`() async throws {
        let text = try await TestServer().exchange(
            "HEAD /a HTTP/1.1\r\n\r\n" + get("/no-content", headers: closeHeader))
        #expect(text.contains("Content-Length: 10\r\n\r\nHTTP/1.1 204 "))
        #expect(text.hasSuffix("204 No Content\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"))
    }

    @Test func `pipelined requests are answered in order, also before a malformed one`() async throws {
        let text = try await TestServer().exchange(get("/sleep?50") + get("/a") + get("/b") + "GET /\u{1} HTTP/1.1\r\n")
        #expect(text.statusCodes == [200, 200, 200, 400])
        #expect(text.matches(of: /slept|GET \/\w/).map { String($0.0) } == ["slept", "GET /a", "GET /b"])
    }

    @Test func `only the first response of an exchange is sent`() async throws {
        let test = try await TestServer()
        let connection = try await test.connect()
        connection.send(get("/hold") + get("/a", headers: closeHeader))
        let exchange = try await test.service.nextHeld()
        exchange.respond(HTTPResponse(status: .created))
        exchange.respond(HTTPResponse(status: .conflict))
        #expect(try await connection.receiveUntilClosed().statusCodes == [201, 200])
    }

    @Test func `a client that expects 100 Continue gets it before it sends its body`() async throws {
        let connection = try await TestServer().connect()
        connection.send(post("/a", headers: "expect: 100-Continue\r\ncontent-length: 2\r\n"))
        try await connection.receive(until: "HTTP/1.1 100 Continue\r\n\r\n")
        connection.send("ab")
        try await connection.receive(until: "POST /a [ab]")
    }

    @Test func `a request that is refused by its head gets no 100 Continue and is not handled`() async throws {
        let test = try await TestServer()
        let text = try await test.exchange(post("/elsewhere", headers: "expect: 100-continue\r\ncontent-length: 2\r\n"))
        #expect(text.statusCodes == [421])
        #expect(test.service.handled == 0)
    }

    @Test func `a refusal ends the connection only if the request has a body`() async throws {
        let test = try await TestServer()
        let empty = post("/elsewhere", headers: "content-length: 0\r\n")
        let chunked = post("/elsewhere", headers: "transfer-encoding: chunked\r\n") + "0\r\n\r\n"
        let text = try await test.exchange(get("/elsewhere") + empty + get("/a") + chunked + get("/b"))
        #expect(text.statusCodes == [421, 421, 200, 421])
        #expect(test.service.handled == 1)
    }

    @Test func `a refusal after the body keeps the connection, and the body is no request`() async throws {
        let test = try await TestServer()
        let body = get("/hidden")
        let refused = post("/patient", headers: "content-length: \(body.utf8.count)\r\n") + body
        let text = try await test.exchange(refused + get("/a", headers: closeHeader))
        #expect(text.statusCodes == [421, 200])
        #expect(text.hasSuffix("GET /a []"))
    }

    @Test(arguments: [
        "content-length: 11\r\n", "transfer-encoding: chunked\r\n", "expect: 100-continue\r\ncontent-length: 2\r\n",
    ])
    func `no refusal waits for a body that is large or may never come`(headers: String) async throws {
        let test = try await TestServer { $0.maximumBodyBytes = 10 }
        #expect(try await test.exchange(post("/patient", headers: headers)).statusCodes == [421])
    }

    @Test func `the task of a request is cancelled when its client disconnects`() async throws {
        let test = try await TestServer()
        let connection = try await test.connect()
        connection.send(get("/sleep?3600000"))
        #expect(await eventually { test.service.handled == 1 })
        connection.close()
        #expect(await eventually { test.service.cancelled == 1 && test.server.connectionCount == 0 })
    }

    @Test func `a request for another protocol is answered in HTTP and ends the connection`() async throws {
        let text = try await TestServer().exchange(get("/a", headers: "connection: upgrade\r\nupgrade: h2c\r\n"))
        #expect(text.hasSuffix("Connection: close\r\n\r\nGET /a []"))
    }

    @Test(arguments: [
        (request: "BREW / HTTP/1.1\r\n\r\n", status: 501),
        (request: "GET / HTTP/2.0\r\n\r\n", status: 400),
        (request: post("/a", headers: "content-length: 1\r\ncontent-length: 2\r\n") + "ab", status: 400),
        (request: post("/a", headers: "content-length: 3\r\ntransfer-encoding: chunked\r\n"), status: 400),
        (request: post("/a", headers: "transfer-encoding: chunked\r\n") + "x\r\n", status: 400),
    ])
    func `an invalid request is rejected and ends the connection`(request: String, status: Int) async throws {
        let test = try await TestServer()
        #expect(try await test.exchange(request + get("/next")).statusCodes == [status])
        #expect(test.service.handled == 0)
    }

    @Test func `a response header with a line break is never sent`() async throws {
        #expect(try await TestServer().exchange(get("/broken-header")) == "")
    }
}
