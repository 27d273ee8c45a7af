import CTLSChains
import Serving
import Transport

/// Only the node links `CTLSChains`. It uses headers that swift-nio-ssl does not publish, and programs that import
/// `ClavigerClient` choose their own version of that package.
extension PartnerAdmission: ChainVerifier {
    package func libraryTrusts(_ chain: [UInt8], under anchors: [UInt8]) -> Bool {
        claviger_trusts_client(chain, chain.count, anchors, anchors.count)
    }
}

extension PartnerAdmission {
    /// A refusal that names only ca.pem would invite the operator to put a partner's authority there.
    func explained(_ failure: ConnectionFailure) -> ConnectionFailure {
        guard case .authorityUnknown = failure.cause, isInUse else { return failure }
        let reason = "\(failure.cause), and no partner vouches for it: see 'claviger partner list'"
        return ConnectionFailure(address: failure.address, cause: .notAdmitted(reason: reason))
    }
}
