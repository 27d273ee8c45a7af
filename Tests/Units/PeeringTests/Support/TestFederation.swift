import Logging
import Peering
import Raft
import TestSupport
import Wire

/// The two implementations that one suite is run on.
enum TransportKind: String, CaseIterable, Sendable { case tls, loopback }

/// One node of a test.
struct TestNode: Sendable {
    let network: EnginePeerNetwork
    let recorder = Recorder()
    let replica: ReplicaID
    let name: String
    let region: String
    var number: UInt16 { replica.node }

    var address: PeerAddress {
        PeerAddress(name: name, region: region, number: number, host: "127.0.0.1", port: network.localPort ?? 0)
    }

    func start() async throws { try await network.start(delegate: recorder) }

    func frame(to other: TestNode, index: UInt64, payload: Int = 0) -> PeerFrame {
        .message(
            group: GroupID(1),
            Message(
                kind: .propose, to: other.replica, from: replica, index: LogIndex(index),
                entries: [LogEntry(payload: Array(repeating: 7, count: payload))]))
    }
}

/// Networks of one kind that know each other.
struct TestFederation: Sendable {
    let kind: TransportKind
    let hub = LoopbackHub()
    let issuer: TestAuthority

    init(_ kind: TransportKind) throws {
        self.kind = kind
        issuer = try TestAuthority()
    }

    /// No deadline passes within a test's time limit, so a busy machine breaks no connection. A test of a deadline sets
    /// that one itself.
    static func configuration(_ number: UInt64, incarnation: UInt64 = 1) -> PeeringConfiguration {
        var timing = PeeringTiming()
        timing.handshake = .seconds(120)
        timing.probe = .milliseconds(50)
        timing.silence = .seconds(120)
        timing.lastRetry = .milliseconds(100)
        return PeeringConfiguration(
            trustDomain: "claviger.test",
            hello: PeerHello(
                cluster: [1, 2, 3], replica: ReplicaID(node: number, incarnation: incarnation),
                store: Array(repeating: UInt8(number), count: 16), node: "node-\(number)", region: "region-\(number)"),
            host: "127.0.0.1", port: 0, timing: timing)
    }

    static func uri(_ number: UInt64) -> String { "spiffe://claviger.test/region/region-\(number)/node/node-\(number)" }

    /// Makes a node; `uris` are the names in its certificate.
    func node(
        _ number: UInt64, incarnation: UInt64 = 1, uris: [String]? = nil, port: Int = 0,
        adjust: (inout PeeringConfiguration) -> Void = { _ in }
    ) throws -> TestNode {
        var configuration = Self.configuration(number, incarnation: incarnation)
        configuration.port = port
        adjust(&configuration)
        let uris = uris ?? [Self.uri(number)]
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let network: EnginePeerNetwork =
            switch kind {
            case .tls:
                try TLSPeerNetwork(
                    configuration: configuration, identity: try issuer.identity(uris), peers: [], logger: logger)
            case .loopback:
                try LoopbackPeerNetwork(
                    hub: hub, configuration: configuration, uris: uris, peers: [], logger: logger)
            }
        return TestNode(
            network: network, replica: configuration.hello.replica, name: "node-\(number)", region: "region-\(number)")
    }

    /// Starts nodes and gives each the addresses of the others.
    func start(_ nodes: [TestNode]) async throws {
        for node in nodes { try await node.start() }
        try introduce(nodes)
    }

    func introduce(_ nodes: [TestNode]) throws {
        for node in nodes {
            try node.network.update(peers: nodes.filter { $0.name != node.name }.map(\.address))
        }
    }

    /// Two nodes whose connections are open in both directions. A handshake that is still under way could end after
    /// the test has stopped the peer, and would then count as one more session.
    func pair(
        adjust: (inout PeeringConfiguration) -> Void = { _ in }
    ) async throws -> (TestNode, TestNode) {
        let (a, b) = (try node(1, adjust: adjust), try node(2, adjust: adjust))
        try await start([a, b])
        for node in [a, b] {
            await node.recorder.wait(until: { !$0.connected.isEmpty })
            try await eventually("\(node.name) has both connections") { node.network.statistics.connectionsOpened >= 2 }
        }
        return (a, b)
    }

    func stop(_ nodes: TestNode...) async {
        for node in nodes { await node.network.shutdown(goodbye: true) }
    }
}

extension TestAuthority {
    /// - Parameter end: when the certificate runs out, in seconds from now.
    func identity(_ uris: [String], until end: Double = 3600) throws -> TLSIdentity {
        let pem = try pem(uris, until: end)
        return try TLSIdentity(
            authorities: Array(pem.ca.utf8), certificates: Array(pem.certificate.utf8), privateKey: Array(pem.key.utf8))
    }
}
