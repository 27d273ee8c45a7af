import Cluster
import KeyCrypto
package import KeyModel
import Raft

/// The cipher contexts of one event loop, so that it serves crypto without locks. Confined to that loop.
package final class CryptoLane {
    static let mostFlows = 65_536

    let cipher: MessageCipher
    /// By a hash of placement and key id, so that a ciphertext is not parsed twice. A key never changes its tenant.
    var flows: [Int: Flow] = [:]

    init(cipher: MessageCipher) { self.cipher = cipher }
}

extension KeyService {
    /// One per event loop.
    package func makeLane() throws(KMSError) -> CryptoLane {
        do {
            let incarnation = UInt32(truncatingIfNeeded: cluster.replica.rawValue)
            return CryptoLane(cipher: try MessageCipher(incarnation: incarnation))
        } catch {
            throw KMSError(.internalError, "no cipher could be set up", cause: error)
        }
    }
}
