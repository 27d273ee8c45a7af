import NIOCore
import Synchronization
import TestSupport
import Testing
import UnaryGRPC

/// How connections end: what a GOAWAY says, and what becomes of calls that cross it.
@Suite(.timeLimit(.minutes(2))) struct DrainTests {
    private static let ping = RawFrames.frame(.ping, [UInt8](repeating: 0, count: 8))

    @Test func `calls that cross the GOAWAY are answered, and later ones refused`() async throws {
        let test = try await SocketServer()
        let peer = try await RawPeer(test.path)
        peer.send(RawFrames.call("/test.Echo/Hold", stream: 1))
        #expect(await eventually { test.echo.held.load(ordering: .relaxed) == 1 })
        let shutdown = Task { await test.server.shutdown() }
        #expect(await eventually { !peer.goAways.isEmpty })
        #expect(peer.goAways == [.goAway(0x7FFF_FFFF, 0)])

        let crossing = (0..<20).map { UInt32(2 * $0 + 3) }
        peer.send(crossing.flatMap { RawFrames.call("/test.Echo/Echo", stream: $0) })
        #expect(await eventually { peer.answered == crossing })
        let ping = try #require(peer.frames.first { $0.kind == RawFrames.Kind.ping.rawValue && $0.flags == 0 })
        peer.send(RawFrames.frame(.ping, flags: 1, ping.payload))
        #expect(await eventually { peer.goAways.count == 2 })
        #expect(peer.goAways.last == .goAway(41, 0))

        peer.send(RawFrames.call("/test.Echo/Echo", stream: 43))
        #expect(await eventually { peer.frames.contains(.reset(43, 7)) })
        test.echo.releaseAll()
        #expect(await eventually { peer.answered == [1] + crossing })
        await peer.close()
        await shutdown.value
    }

    @Test func `restarts fail no call of our own client`() async throws {
        let test = try await SocketServer()
        let client = try test.client { $0.waitsForReady = true }
        let end = ContinuousClock.now + .seconds(3)
        let load = Task {
            await withTaskGroup(of: [GRPCStatus].self) { group in
                for _ in 0..<20 {
                    group.addTask {
                        var failures: [GRPCStatus] = []
                        while ContinuousClock.now < end {
                            if let status = await client.refusal(of: "Later") { failures.append(status) }
                        }
                        return failures
                    }
                }
                return await group.reduce(into: []) { $0 += $1 }
            }
        }
        for _ in 0..<10 {
            try await Task.sleep(for: .milliseconds(200))
            try await test.restart()
        }
        let failures = await load.value
        #expect(failures.isEmpty, "\(failures.count) calls failed, the first: \(failures.first?.description ?? "")")
    }

    @Test func `calls that outlast the grace are told so`() async throws {
        let test = try await SocketServer { $0.drainGrace = .milliseconds(200) }
        let client = try test.client()
        let call = Task { await client.refusal(of: "Hold") }
        #expect(await eventually { test.echo.held.load(ordering: .relaxed) == 1 })
        await test.server.shutdown()
        let status = await call.value
        #expect(status == GRPCStatus(.unavailable))
        #expect(status?.message == "the server is shutting down")
        #expect(test.echo.cancelled.load(ordering: .relaxed) == 1)
    }

    /// What ends a connection, and the code that its GOAWAY bears.
    struct Ending: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var bytes: [UInt8]
        var code: UInt32
    }

    static let endings = [
        Ending(testDescription: "too many PINGs", bytes: (0..<600).flatMap { _ in ping }, code: 11),
        Ending(
            testDescription: "DATA for a stream that never was", bytes: RawFrames.frame(.data, stream: 99, [0]), code: 1
        ),
        Ending(
            testDescription: "a frame above the limit",
            bytes: RawFrames.frame(.ping, [UInt8](repeating: 0, count: 20_000)), code: 6),
    ]

    @Test(arguments: endings)
    func `a GOAWAY names the last call that was taken`(ending: Ending) async throws {
        let test = try await SocketServer { $0.maximumControlFrames = 500 }
        let peer = try await RawPeer(test.path)
        peer.send([1, 3, 5].flatMap { RawFrames.call("/test.Echo/Echo", stream: $0) })
        #expect(await eventually { peer.answered == [1, 3, 5] })
        peer.send(ending.bytes + RawFrames.call("/test.Echo/Echo", stream: 7))
        #expect(await eventually { !peer.isOpen })
        #expect(peer.goAways == [.goAway(5, ending.code)])
        #expect(test.echo.calls.load(ordering: .relaxed) == 3)
    }

    @Test func `a reply pays for the PINGs before it`() async throws {
        let test = try await SocketServer { $0.maximumControlFrames = 10 }
        let peer = try await RawPeer(test.path)
        for index in 0..<100 {
            let call = RawFrames.call("/test.Echo/Echo", stream: UInt32(2 * index + 1))
            peer.send((0..<5).flatMap { _ in Self.ping } + call)
        }
        #expect(await eventually { peer.answered.count == 100 })
        #expect(peer.isOpen)
    }

    @Test func `a deadline that passes while the answer waits is answered as one`() async throws {
        let test = try await SocketServer()
        let peer = try await RawPeer(test.path)
        let head = RawFrames.request("/test.Echo/Overdue") + RawFrames.literal("grpc-timeout", "20m")
        peer.send(
            RawFrames.frame(.headers, flags: RawFrames.endHeaders, stream: 1, head)
                + RawFrames.frame(.data, flags: RawFrames.endStream, stream: 1, [0, 0, 0, 0, 0]))
        #expect(await eventually { peer.frames.contains { $0.stream == 1 } })
        let reply = try #require(peer.frames.first { $0.stream == 1 })
        #expect(reply.kind == RawFrames.Kind.headers.rawValue)
        #expect(reply.flags == RawFrames.endStream | RawFrames.endHeaders)
    }

    @Test func `requests that never end do not count for ever`() async throws {
        let test = try await SocketServer { $0.maximumBufferedBytes = 10_000 }
        let peer = try await RawPeer(test.path)
        // A tenth of the room each, and more of them in all than there is room for.
        let head = RawFrames.request("/test.Echo/Echo") + RawFrames.literal("grpc-timeout", "10m")
        for index in 0..<30 {
            let stream = UInt32(2 * index + 1)
            peer.send(
                RawFrames.frame(.headers, flags: RawFrames.endHeaders, stream: stream, head)
                    + RawFrames.frame(.data, stream: stream, [0, 0, 0, 16, 0] + [UInt8](repeating: 1, count: 995)))
            #expect(await eventually { peer.frames.contains { $0.stream == stream } })
        }
        peer.send(
            RawFrames.frame(.headers, flags: RawFrames.endHeaders, stream: 101, RawFrames.request("/test.Echo/Echo"))
                + RawFrames.frame(.data, stream: 101, [0, 0, 0, 0, 10, 1, 2, 3, 4, 5]))
        peer.send(RawFrames.frame(.data, flags: RawFrames.endStream, stream: 101, [6, 7, 8, 9, 10]))
        #expect(await eventually { peer.answered == [101] })
    }

    @Test func `unfinished requests share one budget, and a closed connection gives its part back`() async throws {
        let budget = ByteBudget(limit: 1500)
        let test = try await SocketServer { $0.bufferBudget = budget }
        let head = RawFrames.request("/test.Echo/Echo")
        let prefix: [UInt8] = [0, 0, 0, 16, 0]
        let opening = RawFrames.frame(.headers, flags: RawFrames.endHeaders, stream: 1, head)
        let unfinished = opening + RawFrames.frame(.data, stream: 1, prefix + [UInt8](repeating: 1, count: 995))
        let first = try await RawPeer(test.path)
        first.send(unfinished + RawFrames.call("/test.Echo/Echo", stream: 3))
        try await eventually("the first request is held") { first.answered == [3] }

        let second = try await RawPeer(test.path)
        second.send(unfinished + RawFrames.call("/test.Echo/Echo", stream: 3))
        try await eventually("a whole request is served") { second.answered == [3] }
        let isFirstRefused = first.frames.contains { $0.stream == 1 }
        let isSecondRefused = second.frames.contains { $0.stream == 1 }
        #expect(!isFirstRefused && isSecondRefused)

        await first.close()
        try await eventually("the whole budget is free") { budget.reserve(1500) }
    }
}
