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

/// Keeps the network's list of peers up to date, and makes the calls by which nodes tell each other where they are.
/// `KnownAddresses` decides what is dialed and told.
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
    private let update: @Sendable ([PeerAddress]) -> Void
    private let known: Mutex<KnownAddresses>
    /// Fires when a source of the list may have changed.
    private let trigger = Trigger()

    /// `own` and `configured` are the nodes of the topology file; `update` gives the network another list.
    package init(
        core: NodeCore, own: PeerAddress, configured: [PeerAddress],
        update: @escaping @Sendable ([PeerAddress]) -> Void
    ) {
        self.core = core
        self.update = update
        known = Mutex(KnownAddresses(own: own, configured: configured))
        update(peers)
        core.cluster.network.serve(.addressBook) { [weak self] peer, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            return await answer(try Hint(decoding: body), of: peer).encoded
        }
    }

    private var peers: [PeerAddress] {
        let state = core.directory.state
        return known.withLock { $0.peers(by: state) }
    }

    private func answer(_ call: Hint, of peer: PeerIdentity) async -> Hint {
        let state = core.directory.state
        let book = known.withLock { known in
            known.take(claim: call.peers, from: peer)
            return known.book(by: state)
        }
        trigger.fire()
        if state.canReconfigure { return Hint(isFounded: true, peers: Array(book.prefix(Hint.maximumPeers))) }
        let own = await core.cluster.statuses().first { $0.group == GroupID.directory }
        return Hint(isFounded: own?.membership.contains(peer.replica) == false, peers: [])
    }

    /// Works until cancelled.
    package func run() async {
        async let calling: Void = callInRounds()
        var listed: [PeerAddress] = []
        await core.cluster.watchDirectory(trigger).run(pause: .milliseconds(250)) { _ in
            let present = peers
            if present != listed { update(present) }
            listed = present
            return .settled
        }
        await calling
    }

    /// Goes on until a quorum confirms the directory here, and every connected peer has found this node.
    private func callInRounds() async {
        let cluster = core.cluster
        let group = GroupID.directory
        var changedAt = monotonicNow()
        await cluster.watchDirectory(andPeers: true).run(pause: KnownAddresses.pause, resync: .seconds(10)) { fired in
            if fired { changedAt = monotonicNow() }
            let contacts = connected.map {
                KnownAddresses.Contact(replica: $0, hasDialedBack: cluster.network.isDialed(by: $0))
            }
            let age = cluster.freshness(of: group)
            let (called, wasConfirmed, isConfirmed) = known.withLock { known in
                let wasConfirmed = known.isConfirmed
                let called = known.beginRound(with: contacts, confirmedAgo: age)
                return (called, wasConfirmed, known.isConfirmed)
            }
            if isConfirmed != wasConfirmed { trigger.fire() }
            guard isConfirmed, called.isEmpty else {
                _ = await call(called)
                return .soon
            }
            // A confirmation from before the change says nothing about it.
            return cluster.publishedStatus(of: group)?.freshAt ?? 0 > changedAt ? .settled : .soon
        }
    }

    private var connected: [ReplicaID] {
        core.cluster.diskAcceptance.accepted.filter(core.cluster.network.isConnected)
    }

    /// The hints of all connected peers that answer.
    package func askPeers() async -> [Hint] { await call(connected) }

    private func call(_ peers: [ReplicaID]) async -> [Hint] {
        let state = core.directory.state
        let body = Hint(isFounded: false, peers: known.withLock { $0.claim(by: state) }).encoded
        return await withTaskGroup(of: Hint?.self) { tasks in
            for peer in peers { tasks.addTask { await self.call(peer, saying: body) } }
            var hints: [Hint] = []
            for await hint in tasks { if let hint { hints.append(hint) } }
            return hints
        }
    }

    private func call(_ peer: ReplicaID, saying body: [UInt8]) async -> Hint? {
        let network = core.cluster.network
        do {
            let hint = try Hint(decoding: await network.call(.addressBook, on: peer, body: body, timeout: .seconds(2)))
            known.withLock { $0.take(book: hint.peers, from: peer) }
            trigger.fire()
            return hint
        } catch PeeringError.refused where network.isConnected(to: peer) {
            // A program without this service knows no other members than the founders.
            return Hint(isFounded: false, peers: [])
        } catch {
            return nil
        }
    }
}

extension AddressBook.Hint {
    fileprivate static let maximumPeers = 1024

    package var encoded: [UInt8] {
        var body = PeerBodyWriter(numbers: [isFounded ? 1 : 0, UInt64(peers.count)])
        for peer in peers {
            body.number(UInt64(peer.number))
            for text in [peer.name, peer.region, "\(peer.place)"] {
                body.field(text.utf8)
            }
        }
        return body.bytes
    }

    package init(decoding bytes: [UInt8]) throws(KMSError) {
        var reader = try PeerBodyReader(bytes)
        self.init(isFounded: try reader.number() != 0, peers: [])
        let count = try reader.number()
        guard count <= Self.maximumPeers else { throw PeerBodyReader.malformed }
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
