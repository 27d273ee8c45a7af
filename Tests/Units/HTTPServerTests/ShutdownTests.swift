import HTTPServer
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(2))) struct ShutdownTests {
    @Test func `a shutdown closes idle connections and finishes the requests that have begun`() async throws {
        let test = try await TestServer()
        let idle = try await test.connect()
        let uploading = try await test.connect()
        uploading.send(post("/a", headers: "expect: 100-continue\r\ncontent-length: 2\r\n"))
        try await uploading.receive(until: "Continue\r\n\r\n")
        let busy = try await test.connect()
        busy.send(get("/hold") + get("/never"))
        let exchange = try await test.service.nextHeld()

        let shutdown = Task { await test.server.shutdown() }
        #expect(try await idle.receiveUntilClosed() == "")
        #expect(await eventually { (try? await test.connect()) == nil })
        uploading.send("ab")
        exchange.respond(HTTPResponse(status: .ok, text: "done"))
        #expect(try await uploading.receiveUntilClosed().hasSuffix("Connection: close\r\n\r\nPOST /a [ab]"))
        #expect(try await busy.receiveUntilClosed().hasSuffix("Connection: close\r\n\r\ndone"))
        await shutdown.value
        #expect(test.service.handled == 2)
    }

    @Test func `a shutdown ends what still runs after the grace period`() async throws {
        let test = try await TestServer { $0.drainGrace = .milliseconds(100) }
        let stalled = try await test.connect()
        stalled.send(post("/a", headers: "expect: 100-continue\r\ncontent-length: 2\r\n"))
        try await stalled.receive(until: "Continue\r\n\r\n")
        let busy = try await test.connect()
        busy.send(get("/hold"))
        _ = try await test.service.nextHeld()
        await test.server.shutdown()
        #expect(try await busy.receiveUntilClosed().statusCodes == [503])
        #expect(try await stalled.receiveUntilClosed().statusCodes == [100])
        #expect(test.service.cancelled == 1)
    }
}
