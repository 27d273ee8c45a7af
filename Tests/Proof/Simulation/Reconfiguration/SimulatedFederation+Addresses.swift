import Addressing
import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft

/// How nodes find each other. The production `KnownAddresses` decides; the connections and the calls are models.
extension SimulatedFederation {
    /// What a process knows when it starts: its file.
    func addresses(inFileOf node: SimulatedNode) -> KnownAddresses {
        let listed = zip(machines, node.file).map { machine, endpoints in
            guard let place = try? HostPort(parsing: endpoints.peer) else {
                preconditionFailure("\(endpoints.peer) is no address")
            }
            return PeerAddress(
                name: machine.name, region: machine.region, number: UInt16(machine.number), host: place.host,
                port: place.port)
        }
        return KnownAddresses(own: listed[node.number - 1], configured: listed)
    }

    /// A node sends only to peers that listen at one of the addresses which it has for them.
    func dial() {
        for node in nodes where node.condition == .running && node.nextAddressRound <= now { callPeers(of: node) }
        for node in nodes {
            guard let known = node.addresses?.peers(by: node.directory.state) else { continue }
            for peer in nodes where peer !== node {
                let places = known.first { $0.number == peer.number }?.places ?? []
                let isFound = places.contains { place in peer.listening.contains { $0.peer == "\(place)" } }
                // A node that has missed its own removal goes on disturbing the others, until it is switched off.
                let isRemoved = node.directory.state.node(UInt16(peer.number))?.isRemoved == true
                network.setUnknown(node.number, peer.number, !isFound && !isRemoved)
            }
        }
    }

    private func callPeers(of node: SimulatedNode) {
        node.nextAddressRound = now + UInt64(KnownAddresses.pause / .nanoseconds(1))
        let contacts = nodes.filter { connects(node, to: $0) }.map {
            KnownAddresses.Contact(replica: $0.replica, hasDialedBack: connects($0, to: node))
        }
        let age = node.published(of: SimulationPlan.directory).flatMap { status -> Duration? in
            guard !status.isStopped, status.freshAt > 0 else { return nil }
            return .nanoseconds(Int64(node.clock.local(now)) - Int64(status.freshAt))
        }
        for replica in node.addresses?.beginRound(with: contacts, confirmedAgo: age) ?? [] {
            let peer = self.node(SimulatedNode.number(of: replica))
            noteCall(of: node, to: peer)
            peer.addresses?.take(claim: node.addresses?.claim(by: node.directory.state) ?? [], from: node.identity)
            let book = peer.addresses?.book(by: peer.directory.state) ?? []
            node.addresses?.take(book: book, from: replica)
        }
    }

    /// Whether the node has an open connection that it has dialed. That takes packets in both directions.
    private func connects(_ node: SimulatedNode, to peer: SimulatedNode) -> Bool {
        node !== peer && [node, peer].allSatisfy { $0.condition == .running && !$0.isTurnedAway }
            && !network.isCut(node.number, peer.number) && !network.isBroken(peer.number, node.number)
    }
}
