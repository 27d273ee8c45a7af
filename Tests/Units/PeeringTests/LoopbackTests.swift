import Peering
import Raft
import TestSupport
import Testing
import Wire

/// What only the loopback hub can do to a connection.
@Suite("Broken links", .timeLimit(.minutes(1)))
struct LoopbackTests {
    @Test("A silent link is found by probes on both sides, closed and, once healed, opened again")
    func partition() async throws {
        let federation = try TestFederation(.loopback)
        let (a, b) = try await federation.pair { configuration in
            configuration.timing.silence = .seconds(2)
            configuration.timing.handshake = .seconds(2)
        }
        await federation.hub.partition("node-1", "node-2")
        for node in [a, b] {
            await node.recorder.wait(until: { !$0.disconnected.isEmpty })
            #expect(node.recorder.record.disconnected == [.closed])
        }
        await federation.hub.heal("node-1", "node-2")
        await a.recorder.wait(until: { $0.connected.count >= 2 })
        await federation.stop(a, b)
    }

    @Test("An idle link stays open by its probes")
    func idle() async throws {
        let federation = try TestFederation(.loopback)
        let silence = Duration.seconds(3)
        let (a, b) = try await federation.pair { $0.timing.silence = silence }
        try await Task.sleep(for: silence + .seconds(1))
        // Nothing else is sent, so these bytes can only be probes.
        let before = a.network.statistics.bytesReceived
        try await eventually("the bytes arrive") { a.network.statistics.bytesReceived > before + 200 }
        #expect(a.recorder.record.disconnected.isEmpty && b.recorder.record.disconnected.isEmpty)
        await federation.stop(a, b)
    }

    @Test("While frames arrive both ways no connection is probed, the bulk connection neither")
    func noProbes() async throws {
        let federation = try TestFederation(.loopback)
        let (a, b) = try await federation.pair { $0.timing.probe = .seconds(1) }
        b.network.serve(PeerService(rawValue: 1)) { _, body in body }
        _ = try await a.network.call(PeerService(rawValue: 1), on: b.replica, body: [], timeout: .seconds(30))
        try await eventually("all connections are open") { a.network.statistics.connectionsOpened == 3 }
        let before = a.network.statistics.bytesReceived
        let frame = b.frame(to: a, index: 1)
        let end = ContinuousClock.now + .milliseconds(2500)
        var count = 0
        while ContinuousClock.now < end {
            a.network.send([a.frame(to: b, index: 1)], to: b.replica)
            b.network.send([frame], to: a.replica)
            count += 1
            try await Task.sleep(for: .milliseconds(20))
        }
        await a.recorder.wait(until: { [count] in $0.frames.count == count })
        // A machine that stands still for a second may cause a probe and its answer; the other connections would
        // cause four times as many.
        let others = Int(a.network.statistics.bytesReceived - before) - count * (4 + (try frame.wireBytes().count))
        #expect(others <= 14)
        await federation.stop(a, b)
    }

    @Test("A cut is a reset for both ends and hits only the pair")
    func cut() async throws {
        let federation = try TestFederation(.loopback)
        let nodes = [try federation.node(1), try federation.node(2), try federation.node(3)]
        try await federation.start(nodes)
        for node in nodes { await node.recorder.wait(until: { $0.connected.count == 2 }) }
        await federation.hub.cut("node-1", "node-2")
        for node in nodes[..<2] {
            await node.recorder.wait(until: { !$0.disconnected.isEmpty })
            #expect(node.recorder.record.disconnected.first == .reset)
        }
        #expect(nodes[2].recorder.record.disconnected.isEmpty)
        for node in nodes { await node.network.shutdown(goodbye: true) }
    }
}
