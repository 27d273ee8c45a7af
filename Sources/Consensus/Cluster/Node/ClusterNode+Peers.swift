package import Peering
package import Wire

/// What the network tells a node: who wants to connect, who came and went, and their messages.
extension ClusterNode: PeerNetworkDelegate {
    package func peerWillConnect(_ peer: PeerIdentity, hello: PeerHello) -> String? {
        // What a fenced node knows may be of an abandoned history, so it passes no judgement on disks.
        guard fence == nil else { return DiskRefusal.ofFencedNode }
        let (refusal, isNew) = peerDisks.judge(hello)
        // Each shard writes it, so that none counts on the peer before it is on disk.
        if isNew, let fact = peerDisks.fact(of: hello.replica) {
            shards.broadcast { .fact(key: PeerDiskRegistry.key(hello.replica), value: fact) }
        }
        return refusal.map(peerDisks.confirming)?.text
    }

    package func peerDidConnect(_ peer: PeerIdentity, hello: PeerHello) {
        diskAcceptance.accepted(by: peer)
        gate.connected(peer)
        shards.broadcast { .peerUp(peer.replica) }
        watchers.tell(nil)
    }

    package func peerDidDisconnect(_ peer: PeerIdentity, because reason: PeerDisconnect) {
        gate.disconnected(peer)
        if case .refused(let text) = reason { wasRefused(text, by: peer.name) }
        shards.broadcast { .peerDown(peer.replica, died: reason == .reset) }
        watchers.tell(nil)
    }

    package func peer(_ peer: PeerIdentity, sent frames: [PeerFrame]) {
        let permitted = gate.incoming(frames, from: peer)
        if !permitted.isEmpty { shards.deliver(permitted) }
    }

    package func peerDidRefuse(_ peer: PeerAddress, because reason: String) {
        wasRefused(reason, by: peer.name)
    }

    package func isFormerNode(_ name: String) -> Bool { peerDisks.isFormerNode(name) }

    package func reasonToRefuse(formerNode hello: PeerHello) -> String? {
        fence == nil ? peerDisks.judge(formerNode: hello)?.text : nil
    }

    package var lineage: DirectoryLineage? { peerDisks.lineage }
}
