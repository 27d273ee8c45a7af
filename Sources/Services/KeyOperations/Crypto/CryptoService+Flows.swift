import Audit
import KeyCrypto
import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

extension CryptoService {
    /// The flow of the tenant whose key a ciphertext names; nil if that key is not here.
    package func flow(ofCiphertext ciphertext: UnsafeRawBufferPointer, on lane: CryptoLane) -> Flow? {
        // A header begins with 8 bytes that end with the placement's length, then the placement and the key's id.
        guard ciphertext.count > 8 else { return nil }
        var hasher = Hasher()
        hasher.combine(bytes: .init(rebasing: ciphertext.prefix(8 + Int(ciphertext[7]) + CiphertextHeader.keyIDSize)))
        let key = hasher.finalize()
        if let known = lane.flows[key] { return known }
        guard let header = try? CiphertextHeader(parsing: ciphertext), let id = KeyID(header.keyID),
            let placement = try? PlacementName(header.placement), let entry = core.placements[placement]?.view.key(id)
        else { return nil }
        if lane.flows.count >= CryptoLane.maximumFlows { lane.flows = [:] }
        lane.flows[key] = Flow(ofKey: "\(placement.rawValue)/\(entry.key.tenant.rawValue)")
        return lane.flows[key]
    }
}
