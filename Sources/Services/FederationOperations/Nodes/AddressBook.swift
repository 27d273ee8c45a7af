import Addressing
import Cluster
package import KeyModel
import KeyReplication
package import Peering
import Raft
package import ServiceCore
import Sovereignty
import Synchronization

extension PeerService {
    /// Tells a node where the caller is, and asks where the others are and whether the federation has been founded.
    package static let addressBook = PeerService(rawValue: 22)
}

/// Keeps the network's list of peers up to date: by the directory, and where that is silent or behind by this node's
/// topology file and by what peers say. So a node finds a leader that joined or moved while it was away.
package final class AddressBook: Sendable {
    /// What a peer says. It only adds addresses to try: who answers there is told by the certificate.
    package struct Hint: Hashable, Sendable {
        /// Whether the directory's members may be others than a topology file names. A node with an empty disk then
        /// waits for a snapshot instead of founding the group.
        package var isFounded: Bool
        package var peers: [PeerAddress]

        package init(isFounded: Bool, peers: [PeerAddress]) {
            self.isFounded = isFounded
            self.peers = peers
        }
    }

    private let core: NodeCore
    private let own: PeerAddress
    private let configured: [PeerAddress]
    private let update: @Sendable ([PeerAddress]) -> Void
    private let hinted = Mutex<[PeerAddress]>([])
    /// By number: where peers say that they are. One that moved hears no leader until it is dialed there.
    private let claimed = Mutex<[UInt16: PeerAddress]>([:])
    /// Fires when a source of the list has changed.
    private let trigger = Trigger()

    /// `own` and `configured` are the nodes of the topology file; `update` gives the network another list.
    package init(
        core: NodeCore, own: PeerAddress, configured: [PeerAddress],
        update: @escaping @Sendable ([PeerAddress]) -> Void
    ) {
        self.core = core
        self.own = own
        self.configured = configured
        self.update = update
        update(peers)
        core.cluster.network.serve(.addressBook) { [weak self] peer, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            let core = self.core
            if let claim = try Hint(decoding: body).peers.first,
                (claim.number, claim.name, claim.region) == (peer.replica.node, peer.name, peer.region)
            {
                claimed.withLock { $0[claim.number] = claim }
                trigger.fire()
            }
            let state = core.directory.state
            if state.canReconfigure { return Hint(isFounded: true, peers: Self.registered(in: state)).encoded }
            let own = await core.cluster.statuses().first { $0.group == GroupID.directory }
            return Hint(isFounded: own?.membership.contains(peer.replica) == false, peers: []).encoded
        }
    }

    private var peers: [PeerAddress] {
        let state = core.directory.state
        let claims = state.canReconfigure ? claimed.withLock { $0.values.sorted { $0.number < $1.number } } : []
        return Self.merge(state, with: claims + hinted.withLock { $0 }, configured: configured)
            .filter { $0.number != own.number && $0.name != own.name }
    }

    /// Works until cancelled.
    package func run() async {
        async let asking: Void = askWhileUnconfirmed()
        var known: [PeerAddress] = []
        await core.cluster.watchDirectory(trigger).run(pause: .milliseconds(250)) { _ in
            let present = peers
            if present != known { update(present) }
            known = present
            return .settled
        }
        await asking
    }

    /// Asks the peers once a second while no quorum confirms the directory here.
    private func askWhileUnconfirmed() async {
        let cluster = core.cluster
        let group = GroupID.directory
        var changedAt = monotonicNow()
        await cluster.watchDirectory(andPeers: true).run(pause: .seconds(1), resync: .seconds(10)) { hasFired in
            if hasFired { changedAt = monotonicNow() }
            guard let age = cluster.freshness(of: group), age < .seconds(3) else {
                _ = await askPeers()
                return .soon
            }
            if !hinted.withLock({ exchange(&$0, with: []) }).isEmpty { trigger.fire() }
            // A confirmation from before the change says nothing about it.
            return cluster.publishedStatus(of: group)?.freshAt ?? 0 > changedAt ? .settled : .soon
        }
    }

    /// The hints of all connected peers that answer.
    package func askPeers() async -> [Hint] {
        let network = core.cluster.network
        let body = Hint(isFounded: false, peers: [own]).encoded
        let hints = await withTaskGroup(of: Hint?.self) { tasks in
            for peer in core.cluster.diskAcceptance.accepted where network.isConnected(to: peer) {
                tasks.addTask {
                    do {
                        return try Hint(
                            decoding: await network.call(.addressBook, on: peer, body: body, timeout: .seconds(2)))
                    } catch PeeringError.refused where network.isConnected(to: peer) {
                        // A program without this service knows no other members than the founders.
                        return Hint(isFounded: false, peers: [])
                    } catch {
                        return nil
                    }
                }
            }
            var hints: [Hint] = []
            for await hint in tasks { if let hint { hints.append(hint) } }
            return hints
        }
        let peers = Set(hints.flatMap(\.peers)).sorted { ($0.number, $0.host, $0.port) < ($1.number, $1.host, $1.port) }
        if !peers.isEmpty, hinted.withLock({ exchange(&$0, with: peers) }) != peers { trigger.fire() }
        return hints
    }

    private static func registered(in state: DirectoryState) -> [PeerAddress] {
        state.nodes.compactMap { node in
            guard !node.isRemoved, let place = try? HostPort(parsing: node.peerEndpoint) else { return nil }
            return PeerAddress(
                name: node.name, region: node.region, number: node.number, host: place.host, port: place.port)
        }
    }

    /// One entry for each node. The first source that knows it says who it is; later ones add where else it may be.
    package static func merge(_ state: DirectoryState, with hinted: [PeerAddress], configured: [PeerAddress])
        -> [PeerAddress]
    {
        var peers = state.canReconfigure ? registered(in: state) : []
        for peer in configured + hinted where state.node(peer.number)?.isRemoved != true {
            guard let place = peers.firstIndex(where: { $0.number == peer.number || $0.name == peer.name }) else {
                peers.append(peer)
                continue
            }
            let known = peers[place]
            let address = HostPort(host: peer.host, port: peer.port)
            guard known.name == peer.name, known.number == peer.number, known.alternatives.count < 3,
                !(known.alternatives + [HostPort(host: known.host, port: known.port)]).contains(address)
            else { continue }
            peers[place].alternatives.append(address)
        }
        return peers
    }
}

extension AddressBook.Hint {
    package var encoded: [UInt8] {
        var body = PeerBodyWriter(numbers: [isFounded ? 1 : 0, UInt64(peers.count)])
        for peer in peers {
            body.number(UInt64(peer.number))
            for text in [peer.name, peer.region, "\(HostPort(host: peer.host, port: peer.port))"] {
                body.field(text.utf8)
            }
        }
        return body.bytes
    }

    package init(decoding bytes: [UInt8]) throws(KMSError) {
        var reader = try PeerBodyReader(bytes)
        self.init(isFounded: try reader.number() != 0, peers: [])
        let count = try reader.number()
        guard count <= 1024 else { throw PeerBodyReader.malformed }
        for _ in 0..<count {
            let number = UInt16(exactly: try reader.number())
            let name = try reader.text(limit: 63)
            let region = try reader.text(limit: 63)
            let text = try reader.text(limit: 300)
            guard let number, number > 0, NameRules.isName(name), NameRules.isName(region),
                let place = try? HostPort(parsing: text), HostPort.isHost(place.host)
            else { throw PeerBodyReader.malformed }
            peers.append(PeerAddress(name: name, region: region, number: number, host: place.host, port: place.port))
        }
        try reader.finish()
    }
}
