import NIOCore
import NIOEmbedded
import Synchronization
import Testing
import Transport

@Suite struct HandshakeLimitTests {
    private final class Aborts: Sendable {
        private let entries = Mutex<[String]>([])
        var all: [String] { entries.withLock { $0 } }

        func recorder(_ name: String) -> HandshakeLimit.Abort {
            { violation in self.entries.withLock { $0.append("\(name) \(violation)") } }
        }
    }

    private let limit = HandshakeLimit(maximumInbound: 1, timeout: .seconds(5))
    private let aborts = Aborts()

    @Test func `only an unfinished handshake times out`() {
        let loop = EmbeddedEventLoop()
        limit.beginInbound(on: loop, abort: aborts.recorder("finished")).finish()
        _ = limit.beginInbound(on: loop, abort: aborts.recorder("silent"))
        loop.advanceTime(by: .seconds(4))
        #expect(aborts.all.isEmpty)
        loop.advanceTime(by: .seconds(1))
        #expect(aborts.all == ["silent timedOut"])
    }

    @Test func `inbound handshakes evict each other, and outbound ones are only timed`() {
        let loop = EmbeddedEventLoop()
        _ = limit.beginOutbound(on: loop, abort: aborts.recorder("outbound"))
        let first = limit.beginInbound(on: loop, abort: aborts.recorder("first"))
        let second = limit.beginInbound(on: loop, abort: aborts.recorder("second"))
        first.finish()
        second.finish()
        loop.advanceTime(by: .seconds(5))
        #expect(aborts.all == ["first evicted", "outbound timedOut"])
    }
}
