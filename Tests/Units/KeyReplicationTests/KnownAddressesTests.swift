import Addressing
import KeyModel
import KeyReplication
import Peering
import Raft
import Testing

/// Node 1 of four. The directory has every node at the host `old`, and the file at `file`.
@Suite("Where a node looks for its peers")
struct KnownAddressesTests {
    private var state = DirectoryState(
        cluster: ClusterRecord(cluster: [1], operators: [], clock: 0, featureLevel: FeatureLevel.reconfiguration),
        nodes: (1...4).map { (number: UInt16) in
            DirectoryNode(
                name: "n\(number)", number: number, incarnation: 1, region: "r", storeID: [], sealingKey: [],
                peerEndpoint: "old:1", apiEndpoint: "old:2")
        })
    private var known = KnownAddresses(own: node(1, at: "file"), configured: [node(2, at: "file")])

    private static func node(_ number: UInt16, at host: String, region: String = "r") -> PeerAddress {
        PeerAddress(name: "n\(number)", region: region, number: number, host: host, port: 1)
    }

    private static func identity(_ number: UInt16) -> PeerIdentity {
        PeerIdentity(name: "n\(number)", region: "r", replica: ReplicaID(node: number))
    }

    private static func override(_ replaced: String, by assigned: String) -> EndpointOverride {
        EndpointOverride(
            assigned: EndpointPair(peer: "\(assigned):1", api: "\(assigned):2"),
            replaced: EndpointPair(peer: "\(replaced):1", api: "\(replaced):2"))
    }

    private func hosts(of number: UInt16) -> [String]? {
        known.peers(by: state).first { $0.number == number }?.places.map(\.host)
    }

    @Test mutating func `a file and a book add nodes and addresses, but change no node and bring none back`() {
        state.nodes[2].isRemoved = true
        let foreign = [1, 2, 3, 5].map { Self.node($0, at: "other", region: "x") }
        known = KnownAddresses(own: Self.node(1, at: "file"), configured: foreign)
        known.take(book: [1, 3, 4, 6].map { Self.node($0, at: "told", region: "x") }, from: ReplicaID(node: 2))
        let peers = known.peers(by: state)
        #expect(peers.map(\.number) == [2, 4, 5, 6] && peers.map(\.region) == ["r", "r", "x", "x"])
        #expect(hosts(of: 2) == ["old", "other"] && hosts(of: 4) == ["old", "told"])
    }

    @Test mutating func `a caller speaks only for itself, and adds no node`() {
        let claim = [Self.node(3, at: "forged"), Self.node(2, at: "forged", region: "x"), Self.node(2, at: "new")]
        known.take(claim: claim, from: Self.identity(2))
        known.take(claim: [Self.node(5, at: "new")], from: Self.identity(5))
        #expect(hosts(of: 2) == ["old", "file", "new"] && hosts(of: 3) == ["old"] && hosts(of: 5) == nil)
        known.take(claim: [Self.node(2, at: "newer")], from: Self.identity(2))
        #expect(hosts(of: 2) == ["old", "file", "newer"])
    }

    @Test mutating func `a claim counts while the directory is from before the upgrade, or empty`() {
        state = DirectoryState()
        known.take(claim: [Self.node(2, at: "new")], from: Self.identity(2))
        #expect(hosts(of: 2) == ["file", "new"] && known.book(by: state).isEmpty)
    }

    @Test mutating func `no peer crowds out what another one says`() {
        let flood = (0..<100).map { Self.node(4, at: "wrong\($0)") }
        known.take(book: flood, from: ReplicaID(node: 2))
        known.take(claim: flood, from: Self.identity(4))
        known.take(book: [Self.node(4, at: "new")], from: ReplicaID(node: 3))
        #expect(hosts(of: 4) == ["old", "wrong0", "wrong1", "wrong2", "new"])
    }

    @Test mutating func `a book passes on the claims of the directory's nodes, and no hearsay`() {
        state.nodes[2].isRemoved = true
        for number: UInt16 in [2, 3, 5] {
            known.take(claim: [Self.node(number, at: "new")], from: Self.identity(number))
        }
        known.take(book: [Self.node(4, at: "told")], from: ReplicaID(node: 2))
        let expected = [1, 2, 4].map { Self.node($0, at: "old") } + [Self.node(2, at: "new")]
        #expect(known.book(by: state) == expected)
    }

    @Test mutating func `a node with a quorum calls only those who have not found it, and keeps no book`() {
        let contacts = [
            KnownAddresses.Contact(replica: ReplicaID(node: 2), hasDialedBack: true),
            KnownAddresses.Contact(replica: ReplicaID(node: 3), hasDialedBack: false),
        ]
        for age: Duration? in [nil, .seconds(3)] {
            let called = known.beginRound(with: contacts, confirmedAgo: age)
            #expect(called.map(\.node) == [2, 3])
        }
        known.take(book: [Self.node(5, at: "told")], from: ReplicaID(node: 2))
        #expect(hosts(of: 5) == ["told"])
        let called = known.beginRound(with: contacts, confirmedAgo: .seconds(1))
        known.take(book: [Self.node(5, at: "told")], from: ReplicaID(node: 3))
        #expect(called.map(\.node) == [3] && hosts(of: 5) == nil)
    }

    @Test mutating func `an assigned address counts once its node has reached itself there`() {
        state.nodes[0].endpoints = EndpointPair(peer: "file:1", api: "file:2")
        state.nodes[0].override = Self.override("file", by: "assigned")
        state.nodes[2].override = Self.override("old", by: "assigned")
        #expect(known.claim(by: state).map(\.host) == ["file"] && hosts(of: 3) == ["old"])
        for place in [0, 2] { state.nodes[place].endpoints = EndpointPair(peer: "assigned:1", api: "assigned:2") }
        #expect(known.claim(by: state).map(\.host) == ["assigned", "file"] && hosts(of: 3) == ["assigned", "old"])
        // An edited file wins over the assignment.
        known = KnownAddresses(own: Self.node(1, at: "edited"), configured: [])
        #expect(known.claim(by: state).map(\.host) == ["edited"])
    }
}
