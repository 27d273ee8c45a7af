import Audit
import KeyCrypto
import KeyModel
import KeyReplication
import Synchronization

/// Whose turn a call waits for.
package enum Flow: Hashable, Sendable {
    /// A hash of placement and tenant.
    case tenant(Int)
    /// A hash of a principal that is not known to be allowed in the tenant it names. Such a flow narrows no window.
    case principal(Int)
}

extension KeyService {
    /// Counts one use against the placement's rate limits. Only for a caller that is authorized, so that nobody else
    /// can empty a bucket.
    func throttle(
        _ principal: String, tenant: TenantName?, key: KeyName?, at runtime: PlacementRuntime, now: UInt64,
        record: inout AuditRecord
    ) throws(KMSError) {
        let limits = runtime.view.limits
        guard !limits.isEmpty else { return }
        let refusal = runtime.limiter.withLock {
            $0.admit(principal, tenant: tenant, key: key, under: limits, now: now)
        }
        guard let refusal else { return }
        let limit = "the \(refusal.limit.scope.noun)'s limit of \(refusal.limit.rate) calls a second"
        record.effect = "refused by \(limit)"
        throw KMSError(
            .quotaExceeded, "\(limit) is reached; try again in \(refusal.waitMilliseconds) ms", cause: refusal)
    }

    /// What an audit commit takes whatever its size, in nanoseconds.
    package var auditSyncTime: Int64 { audit.syncNanoseconds }

    /// The flow of the tenant in a key's name, or in `placement/tenant`. The name is not checked.
    package func flow(ofKey name: String) -> Flow {
        var name = name
        var hasher = Hasher()
        name.withUTF8 { bytes in
            let slash = UInt8(ascii: "/")
            let end = bytes.firstIndex(of: slash).flatMap { bytes[($0 + 1)...].firstIndex(of: slash) } ?? bytes.count
            hasher.combine(bytes: UnsafeRawBufferPointer(start: bytes.baseAddress, count: end))
        }
        return .tenant(hasher.finalize())
    }

    /// The flow of the tenant whose key a ciphertext names; nil if that key is not here.
    package func flow(ofCiphertext ciphertext: UnsafeRawBufferPointer, on lane: CryptoLane) -> Flow? {
        // A header begins with 8 bytes that end with the placement's length, then the placement and the key's id.
        guard ciphertext.count > 8 else { return nil }
        var hasher = Hasher()
        hasher.combine(bytes: .init(rebasing: ciphertext.prefix(8 + Int(ciphertext[7]) + CiphertextHeader.keyIDSize)))
        let key = hasher.finalize()
        if let known = lane.flows[key] { return known }
        guard let header = try? CiphertextHeader(parsing: ciphertext), let id = KeyID(header.keyID),
            let placement = try? PlacementName(header.placement), let entry = placements[placement]?.view.key(id)
        else { return nil }
        if lane.flows.count >= CryptoLane.mostFlows { lane.flows = [:] }
        lane.flows[key] = flow(ofKey: "\(placement.rawValue)/\(entry.key.tenant.rawValue)")
        return lane.flows[key]
    }
}
