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
