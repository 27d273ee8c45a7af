import Backup
import KeyModel
import KeyReplication
package import Peering
import ServiceCore

extension PeerService {
    /// Tells a holder that the caller has erased a remnant.
    package static let remnantErased = PeerService(rawValue: 29)
}

/// Takes an erased remnant off its placement's record, so that receipts no longer wait for it.
enum ErasureCall {
    static let call = HolderCall(service: .remnantErased, answer: answer)

    /// Whether a holder has confirmed that the remnant is off the record.
    static func report(_ name: RemnantName, from core: NodeCore) async -> Bool {
        guard let placement = try? PlacementName(name.placement) else { return false }
        var question = PeerBodyWriter(placement)
        question.field(name.id.utf8)
        for judge in core.judges(of: placement, under: nil)
        where (try? await call.ask(judge, question.bytes, from: core)) != nil {
            return true
        }
        return false
    }

    private static func answer(_ question: [UInt8], to owner: RemnantOwner, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let placement = try PlacementName(try reader.text(limit: 64))
        let name = try reader.remnant(at: owner.name)
        try reader.finish()
        let runtime = try await core.confirmedRuntime(of: placement)
        if runtime.view.ledger.source(name) != nil {
            try await core.proposer.proposeOnce(
                .backup(.history(.forgetRemnant(name, node: owner.number))), at: runtime)
        }
        return PeerBodyWriter().bytes
    }
}
