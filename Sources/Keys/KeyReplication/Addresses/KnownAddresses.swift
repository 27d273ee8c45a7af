import Addressing
package import KeyModel
package import Peering
package import Raft

/// Where one node looks for its peers, and what it tells them.
///
/// A node sends only over connections that it has dialed, so two nodes must each find the other. It is enough that one
/// does: **a node that reaches a peer tells it where it is, and hears where the others are.** Nothing that is told is
/// believed. It adds an address to try, and the certificate shows who answers there.
package struct KnownAddresses: Sendable {
    /// A connected peer.
    package struct Contact: Sendable {
        package var replica: ReplicaID
        /// Whether it has a connection of its own to this node.
        package var hasDialedBack: Bool

        package init(replica: ReplicaID, hasDialedBack: Bool) {
            self.replica = replica
            self.hasDialedBack = hasDialedBack
        }
    }

    /// The time between two rounds of calls.
    package static let pause = Duration.seconds(1)
    /// A directory that no quorum has confirmed for this long may have missed a move.
    private static let patience = Duration.seconds(3)
    /// A node listens at the address in its file, and at one that an operator has assigned.
    private static let maximumClaimed = 2
    /// A book has a node's address in the directory, and its claim. So no peer can crowd out what another one says.
    private static let maximumInBook = 1 + maximumClaimed

    private let own: PeerAddress
    private let configured: [PeerAddress]
    /// By peer: where it last said that it is.
    private var claims: [UInt16: [PeerAddress]] = [:]
    /// By peer: where it last said that the nodes are. Empty while a quorum confirms this node's directory.
    private var books: [UInt16: [PeerAddress]] = [:]
    /// Whether a quorum had confirmed this node's directory when the last round began.
    package private(set) var isConfirmed = false

    /// `own` and `configured` are the nodes of the topology file.
    package init(own: PeerAddress, configured: [PeerAddress]) {
        self.own = own
        self.configured = configured
    }

    // MARK: Dialing

    /// One entry for each other node. The first source that knows a node says who it is, and later ones add where else
    /// it may be. A claim adds no node, and nothing brings a removed one back.
    package func peers(by state: DirectoryState) -> [PeerAddress] {
        let listed = Self.registered(in: state) + configured
        let heard = Self.inOrder(books)
        var peers: [PeerAddress] = []
        for peer in listed + heard where peer.number != own.number && peer.name != own.name {
            let isTaken = peers.contains { $0.number == peer.number || $0.name == peer.name }
            if !isTaken, state.node(peer.number)?.isRemoved != true { peers.append(peer) }
        }
        for other in listed + Self.inOrder(claims) + Self.replaced(in: state) + heard {
            guard let place = peers.firstIndex(where: other.isSameNode), !peers[place].places.contains(other.place)
            else { continue }
            peers[place].alternatives.append(other.place)
        }
        return peers
    }

    // MARK: Calling

    /// Returns the peers to call: all of them while this node's directory may be behind, and otherwise those that have
    /// not found this node. `age` is that of the directory's last confirmation by a quorum.
    package mutating func beginRound(with contacts: [Contact], confirmedAgo age: Duration?) -> [ReplicaID] {
        isConfirmed = age.map { $0 < Self.patience } ?? false
        if isConfirmed { books = [:] }
        return contacts.filter { !isConfirmed || !$0.hasDialedBack }.map(\.replica)
    }

    /// What a call says: where this node is. Nodes of 0.2 and 0.3 read only the first address.
    package func claim(by state: DirectoryState) -> [PeerAddress] {
        guard let entry = state.node(own.number), let replaced = entry.override?.replaced,
            entry.address(at: replaced)?.place == own.place, let assigned = entry.address(at: entry.endpoints),
            assigned.place != own.place
        else { return [own] }
        return [assigned, own]
    }

    /// Takes in the answer to a call.
    package mutating func take(book: [PeerAddress], from peer: ReplicaID) {
        guard !isConfirmed else { return }
        var counts: [UInt16: Int] = [:]
        books[peer.node] = book.filter { entry in
            counts[entry.number, default: 0] += 1
            return counts[entry.number, default: 0] <= Self.maximumInBook
        }
    }

    // MARK: Answering

    /// Takes in what a call says. A caller speaks only for the node that its certificate names.
    package mutating func take(claim: [PeerAddress], from peer: PeerIdentity) {
        let ofCaller = claim.filter { ($0.number, $0.name, $0.region) == (peer.replica.node, peer.name, peer.region) }
        if !ofCaller.isEmpty { claims[peer.replica.node] = Array(ofCaller.prefix(Self.maximumClaimed)) }
    }

    /// The answer to a call: the nodes of the directory, at their addresses there and at those that they have claimed.
    /// Without a quorum, the directory cannot take in a move.
    package func book(by state: DirectoryState) -> [PeerAddress] {
        let registered = Self.registered(in: state)
        let claimed = Self.inOrder(claims).filter { claim in
            registered.contains { $0.isSameNode(as: claim) && $0.place != claim.place }
        }
        return registered + claimed
    }

    // MARK: Sources

    /// Below the feature level of reconfigurations, the files say who the nodes are.
    private static func registered(in state: DirectoryState) -> [PeerAddress] {
        guard state.canReconfigure else { return [] }
        return state.nodes.filter { !$0.isRemoved }.compactMap { $0.address(at: $0.endpoints) }
    }

    /// A node that starts again listens only where its file says, until its directory shows the assigned endpoints.
    private static func replaced(in state: DirectoryState) -> [PeerAddress] {
        state.nodes.compactMap { node in node.override.flatMap { node.address(at: $0.replaced) } }
    }

    private static func inOrder(_ byPeer: [UInt16: [PeerAddress]]) -> [PeerAddress] {
        byPeer.sorted { $0.key < $1.key }.flatMap(\.value)
    }
}

extension DirectoryNode {
    fileprivate func address(at endpoints: EndpointPair) -> PeerAddress? {
        guard let place = try? HostPort(parsing: endpoints.peer) else { return nil }
        return PeerAddress(name: name, region: region, number: number, host: place.host, port: place.port)
    }
}

extension PeerAddress {
    fileprivate func isSameNode(as other: PeerAddress) -> Bool { number == other.number && name == other.name }
}
