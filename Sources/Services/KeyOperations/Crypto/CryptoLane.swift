import Cluster
import KeyCrypto
import KeyModel
import Raft
import ServiceCore
import Synchronization

/// Cipher contexts that one thread uses at a time, so that they need no locks. Each event loop has its own.
package final class CryptoLane {
    static let maximumFlows = 65_536

    let cipher: MessageCipher
    /// By a hash of placement and key id, so that a ciphertext is not parsed twice. A key never changes its tenant.
    var flows: [Int: Flow] = [:]

    init(core: NodeCore) throws(KMSError) {
        do {
            cipher = try MessageCipher(incarnation: UInt32(truncatingIfNeeded: core.cluster.replica.rawValue))
        } catch {
            throw KMSError(.internalError, "no cipher could be set up", cause: error)
        }
    }
}

/// Lends lanes to calls that run as tasks. No call waits while it has one, so there are at most as many as threads.
final class CryptoLanePool: Sendable {
    // SAFETY: a lane is either in `idle` or with the one caller of `withLane` that took it.
    private struct Entry: @unchecked Sendable {
        let lane: CryptoLane
    }

    private let core: NodeCore
    private let idle = Mutex<[Entry]>([])

    init(core: NodeCore) { self.core = core }

    func withLane<Value>(_ body: (CryptoLane) throws(KMSError) -> Value) throws(KMSError) -> Value {
        let entry: Entry
        if let unused = idle.withLock({ $0.popLast() }) {
            entry = unused
        } else {
            entry = Entry(lane: try CryptoLane(core: core))
        }
        defer { idle.withLock { $0.append(entry) } }
        return try body(entry.lane)
    }
}
