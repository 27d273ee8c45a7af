import Cluster
package import KeyModel
import KeyReplication
package import Peering
import Raft
package import ServiceCore

extension PeerService {
    /// Asks a holder how far it has applied a placement's log.
    package static let applied = PeerService(rawValue: 19)
}

extension NodeCore {
    /// The holders that are not known to have applied all that this replica has.
    package func holdersBehind(_ runtime: PlacementRuntime, among holders: [Holder], timeout: Duration) async
        -> [Holder]
    {
        let query = AppliedIndexQuery(placement: runtime.name, index: runtime.appliedToken.index, core: self)
        return await query.unanswered(of: holders, timeout: timeout)
    }
}

/// The question to a placement's holders whether they have applied its log up to an index.
struct AppliedIndexQuery: Sendable {
    var placement: PlacementName
    var index: UInt64
    var core: NodeCore

    /// Longest time in which a holder that is behind catches up before it answers.
    private static let catchUpLimit = Duration.milliseconds(500)

    /// Asks all at once; returns those that are not known to have applied the index.
    func unanswered(of holders: [Holder], timeout: Duration) async -> [Holder] {
        await withTaskGroup(of: Holder?.self) { group in
            for holder in holders { group.addTask { await self.isAffirmed(by: holder, timeout) ? nil : holder } }
            var left: [Holder] = []
            for await holder in group { if let holder { left.append(holder) } }
            return left
        }
    }

    private func isAffirmed(by holder: Holder, _ timeout: Duration) async -> Bool {
        if holder.replica == core.cluster.replica.rawValue {
            return core.placements[placement].map { $0.status.applied.rawValue >= index } ?? false
        }
        let body = PeerBodyWriter(placement, numbers: [index])
        let answer = try? await core.cluster.network.call(
            .applied, on: ReplicaID(holder.replica), body: body.bytes, timeout: timeout)
        guard let answer, var reader = try? PeerBodyReader(answer), let applied = try? reader.number(),
            (try? reader.finish()) != nil
        else { return false }
        return applied >= index
    }

    /// A holder's answer to another holder of the same placement.
    static func answer(_ bytes: [UInt8], to peer: PeerIdentity, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let index = try reader.number()
        try reader.finish()
        guard let runtime = core.placements[name], runtime.view.holder(peer.replica.rawValue) != nil else {
            throw KMSError(
                .sovereigntyViolation, "\(peer.name) and this node are not both holders of placement \(name)")
        }
        if runtime.status.applied.rawValue < index {
            _ = try? await core.cluster.barrier(runtime.group, timeout: catchUpLimit)
        }
        return PeerBodyWriter(numbers: [runtime.status.applied.rawValue]).bytes
    }
}
