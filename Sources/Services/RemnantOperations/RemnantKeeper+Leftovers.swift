import Backup
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a node what is left on its disk of a former replica of a placement.
    package static let leftover = PeerService(rawValue: 27)
}

/// What a node can still open keys with after it has given up a replica. Its former disk is then not destroyed.
package enum Leftover: UInt64, Sendable {
    case remnant = 1
    case epochKey
}

extension RemnantKeeper {
    /// How long a node waits for a leftover that is about to go, so that an operator's next command does not fail.
    private static let patience = Duration.seconds(3)

    /// What the node says that it keeps of the placement. One that is down, or older, says nothing.
    package func leftover(at node: String, of placement: PlacementName) async -> Leftover? {
        if node == core.node { return await ownLeftover(of: placement) }
        guard let replica = core.directory.state.nodes.first(where: { $0.name == node })?.replica else { return nil }
        let answer = try? await core.cluster.network.call(
            .leftover, on: ReplicaID(replica), body: PeerBodyWriter(placement).bytes, timeout: .seconds(5))
        guard let answer, var reader = try? PeerBodyReader(answer), let number = try? reader.number() else {
            return nil
        }
        return number == 0 ? nil : Leftover(rawValue: number) ?? .remnant
    }

    func serveLeftovers() {
        core.cluster.network.serve(.leftover) { [weak self] _, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            var reader = try PeerBodyReader(body)
            let placement = try PlacementName(try reader.text(limit: 64))
            try reader.finish()
            return PeerBodyWriter(numbers: [await ownLeftover(of: placement)?.rawValue ?? 0]).bytes
        }
    }

    private func ownLeftover(of placement: PlacementName) async -> Leftover? {
        let end = ContinuousClock.now + Self.patience
        await review(of: placement, within: Self.patience)
        // A fenced or diverged replica is about to become a remnant.
        let isComing = core.placements[placement].map { $0.status.isFenced || $0.status.hasDiverged } ?? false
        if isComing || hasRemnant(of: placement) { return .remnant }
        while !strayEpochKeys(of: placement).isEmpty {
            guard .now < end, !Task.isCancelled else { return .epochKey }
            try? await Task.sleep(for: .milliseconds(20))
        }
        return nil
    }

    private func strayEpochKeys(of placement: PlacementName) -> [EpochNumber] {
        let stored = core.materials.epochs.list(of: placement.rawValue).map { EpochNumber($0.id.epoch) }
        return StrayEpochKeys.among(stored, at: core.cluster.replica, by: core.placements[placement]?.view)
    }

    /// Called before a remnant is erased, because receipts stop waiting for it then.
    func wipeEpochKeys(outlasting remnant: RemnantName, of placement: PlacementName) throws {
        let others = try files.store.list().filter { $0.placement == remnant.placement && $0 != remnant }
        guard others.isEmpty, core.placements[placement] == nil,
            StrayEpochKeys.goWithLastRemnant(of: placement, at: core.cluster.replica, in: core.directory.state)
        else { return }
        for epoch in strayEpochKeys(of: placement) { try core.materials.wipe(placement, epoch: epoch) }
    }
}
