import FederationHarness
import Foundation
import NIOPosix
import Synchronization
import Testing
import Transport
import UnaryGRPC

@Suite(.timeLimit(.minutes(2))) struct StormTests {
    @Test func `each API server has each seed opened once, and what was not opened counts`() async throws {
        let path = NSTemporaryDirectory() + "/storm-\(UInt32.random(in: 0 ... .max)).sock"
        let plugin = MemoryPlugin()
        let server = UnaryServer(services: [plugin], group: MultiThreadedEventLoopGroup.singleton)
        try await server.listen(unixSocket: UnixSocketOptions(path: path))
        let environment = try await MemoryFederation(plugin: path)
        let runner = LoadRunner(loads: [], environment: environment, recorder: HistoryRecorder(), seed: 11)
        try await runner.prepareStorm(placement: "eu", seeds: 40)

        let storm = await runner.storm(placement: "eu", clusters: 5, seeds: 40)
        #expect(storm.calls == 200 && storm.errors == 0)
        #expect(storm.longestCall > 0 && storm.took >= storm.longestCall)
        let opened = plugin.state.withLock { $0.opened }
        #expect(Set(opened.map(\.uid)).count == 200)
        let clusters = Dictionary(grouping: opened) { $0.uid.prefix { $0 != "." } }
        #expect(clusters.count == 5)
        #expect(clusters.values.allSatisfy { Set($0.map(\.ciphertext)).count == 40 })

        plugin.state.withLock { $0.lies = 7 }
        let lied = await runner.storm(placement: "eu", clusters: 5, seeds: 40)
        #expect(lied.calls == 200 && lied.errors == 7)

        await server.shutdown()
        let alone = await runner.storm(placement: "eu", clusters: 5, seeds: 40)
        #expect(alone.calls == 200 && alone.errors == 200)
        await runner.close()
        try await environment.stop()
    }
}
