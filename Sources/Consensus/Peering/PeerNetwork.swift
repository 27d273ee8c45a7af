package import Raft
package import Wire

/// Who is at the other end, as its certificate says.
package struct PeerIdentity: Hashable, Sendable {
    /// The node's name, from `spiffe://DOMAIN/region/REGION/node/NAME`.
    package var name: String
    package var region: String
    /// What the peer said in its hello and the certificate does not contradict.
    package var replica: ReplicaID

    package init(name: String, region: String, replica: ReplicaID) {
        self.name = name
        self.region = region
        self.replica = replica
    }
}

/// Why a connection ended. A reset means that the peer's process died: its followers need not wait for a timeout.
package enum PeerDisconnect: Hashable, Sendable { case closed, reset, refused(String) }

/// Called on the network's own threads; must return at once.
package protocol PeerNetworkDelegate: AnyObject, Sendable {
    /// A peer's hello has been checked by the network (chain, region, node, cluster). Return a reason to refuse the
    /// peer.
    func peerWillConnect(_ peer: PeerIdentity, hello: PeerHello) -> String?
    func peerDidConnect(_ peer: PeerIdentity, hello: PeerHello)
    func peerDidDisconnect(_ peer: PeerIdentity, because reason: PeerDisconnect)
    /// Frames in the order sent, batched by what arrived in one read.
    func peer(_ peer: PeerIdentity, sent frames: [PeerFrame])
    /// A peer that we dialed refused us, in its words. The network goes on trying.
    func peerDidRefuse(_ peer: PeerAddress, because reason: String)
    /// Whether a node of this name has been removed from the federation.
    func isFormerNode(_ name: String) -> Bool
    /// What a node is told whose name or number is not in the address book; nil if it never was a member.
    func reasonToRefuse(formerNode hello: PeerHello) -> String?
    /// What this node's next hello says.
    var lineage: DirectoryLineage? { get }
}

extension PeerNetworkDelegate {
    package func peerDidRefuse(_ peer: PeerAddress, because reason: String) {}
    package func isFormerNode(_ name: String) -> Bool { false }
    package func reasonToRefuse(formerNode hello: PeerHello) -> String? { nil }
    package var lineage: DirectoryLineage? { nil }
}

/// A request from one node to another outside of consensus: epoch keys, inventories, snapshot chunks.
package struct PeerService: RawRepresentable, Hashable, Sendable {
    package var rawValue: UInt16
    package init(rawValue: UInt16) { self.rawValue = rawValue }
}

/// The connections to the other nodes: `TLSPeerNetwork`, or `LoopbackPeerNetwork` in tests.
package protocol PeerNetwork: AnyObject, Sendable {
    /// Queues frames for a connected peer; frames for another incarnation than the connected one are dropped. Never
    /// blocks; drops what exceeds the peer's bounded queue (consensus repeats it).
    func send(_ frames: [PeerFrame], to peer: ReplicaID)
    func isConnected(to peer: ReplicaID) -> Bool
    /// Whether the peer has opened the connection over which it sends. It cannot while it has a wrong address.
    func isDialed(by peer: ReplicaID) -> Bool
    /// Asks the delegate about every connected peer again, and disconnects those that it refuses now.
    func reconsiderPeers()
    /// Calls a service of a peer on the bulk connection, apart from consensus traffic.
    func call(_ service: PeerService, on peer: ReplicaID, body: [UInt8], timeout: Duration) async throws(PeeringError)
        -> [UInt8]
    /// Answers calls of a service. Set before the network starts.
    func serve(_ service: PeerService, _ handler: @escaping @Sendable (PeerIdentity, [UInt8]) async throws -> [UInt8])
}

/// What can go wrong between nodes.
package enum PeeringError: Error, Hashable, Sendable, CustomStringConvertible {
    case notConnected
    case timedOut
    /// The other side refused or failed; its words.
    case refused(String)
    case invalidConfiguration(String)
    case tooLarge(bytes: Int, limit: Int)

    package var description: String {
        switch self {
        case .notConnected: "no connection to the peer"
        case .timedOut: "the peer did not answer in time"
        case .refused(let text): "the peer refused: \(text)"
        case .invalidConfiguration(let text): "peer network: \(text)"
        case .tooLarge(let bytes, let limit): "\(bytes) bytes exceed the limit of \(limit)"
        }
    }
}
