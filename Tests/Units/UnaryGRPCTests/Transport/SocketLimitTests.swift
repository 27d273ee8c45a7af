import Testing
import Transport
import UnaryGRPC

@Suite(.timeLimit(.minutes(1))) struct SocketLimitTests {
    @Test(arguments: [16, 64, 100, 512, 1000, 4000])
    func `limits are lowered until the sockets fit`(sockets: Int) {
        var configuration = UnaryServerConfiguration()
        configuration.fit(sockets: sockets)
        #expect(configuration.maximumSockets <= max(sockets, 20))
        #expect(configuration.maximumConnections >= 8 && configuration.maximumHandshakes >= 4)
        #expect(configuration.maximumConnections >= sockets * 2 / 3 || sockets < 20)
    }

    @Test func `a server with descriptors enough keeps its limits, and one with none still serves somebody`() {
        let standard = UnaryServerConfiguration()
        var configuration = standard
        configuration.fit(sockets: standard.maximumSockets)
        #expect(configuration.maximumConnections == standard.maximumConnections)
        configuration.fit(sockets: -500)
        #expect(configuration.maximumConnections == 8 && configuration.maximumHandshakes == 4)
    }

    @Test func `the soft limit of descriptors is raised to the hard one`() {
        let limit = DescriptorLimit.raise()
        #expect(limit > 0 && limit <= 65_536)
        #expect(DescriptorLimit.raise() == limit)
    }
}
