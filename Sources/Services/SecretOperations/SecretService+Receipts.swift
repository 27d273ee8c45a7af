import Audit
import Bytes
package import Compliance
package import KeyModel
import KeyReplication
package import ServiceCore

/// The receipts of destructions. They outlive their secret and its mount.
extension SecretService {
    private static let maximumReceipts = 1000

    /// The latest receipts of the secrets that have had this name, oldest first, as a quorum confirms them. Unless
    /// `version` is zero, only those that cover it.
    package func receipts(for name: SecretName, version: UInt64, in context: RequestContext) async throws(KMSError)
        -> [SecretReceipt]
    {
        try await core.serve(.describeSecret, in: context) { call in
            try await receipts(for: name, version: version, call: &call)
        }
    }

    /// The receipts of one tenant, or for nil of all, oldest first. It checks no right.
    package func receipts(of tenant: TenantName?, at runtime: PlacementRuntime) throws(KMSError) -> [SecretReceipt] {
        let query: ResourceQuery =
            tenant == nil ? .all(.secretReceipt) : .named(.secretReceipt, tenant: tenant, prefix: "")
        return try receipts(from: rows(query, in: runtime.view), at: runtime)
    }

    func receipts(for name: SecretName, version: UInt64, call: inout Call) async throws(KMSError)
        -> [SecretReceipt]
    {
        let runtime = try await core.enter(.tenant(name.placement, name.tenant), reading: .quorum, call: &call)
        call.record.describe(name.target)
        call.record.keyVersion = UInt32(clamping: version)
        call.record.effect = .read(.listed(.receipts))
        try core.authorize(name.target, call: &call)
        try core.throttle(tenant: name.tenant, key: nil, now: monotonicNow(), call: &call)
        let prefix = Hexadecimal.encode([UInt8](bigEndian: try SecretID.tag(ofPath: name.path)))
        let found = try rows(.named(.secretReceipt, tenant: name.tenant, prefix: prefix), in: runtime.view).filter {
            $0.value.path.utf8.elementsEqual(name.path.utf8) && (version == 0 || $0.value.versions.contains(version))
        }
        return try receipts(from: Array(found.suffix(Self.maximumReceipts)), at: runtime)
    }

    /// A receipt counts until the leader has deleted it, because its expiry moves while one of its dates is open.
    private func rows(_ query: ResourceQuery, in view: KeyView) throws(KMSError) -> [StoredResource<SecretDestruction>]
    {
        var found: [StoredResource<SecretDestruction>] = []
        try view.walk(query) { resource throws(KMSError) in
            found.append(try StoredResource(resource))
            return true
        }
        return found.sorted { $0.generation < $1.generation }
    }

    private func receipts(from rows: [StoredResource<SecretDestruction>], at runtime: PlacementRuntime)
        throws(KMSError) -> [SecretReceipt]
    {
        let image = runtime.view.image()
        let epochs = Dictionary(image.epochs.map { ($0.number, $0) }) { first, _ in first }
        var receipts: [SecretReceipt] = []
        for row in rows {
            guard let tenant = row.id.tenant else { continue }
            let name = try SecretName(placement: runtime.name, tenant: tenant, path: row.value.path)
            let progress = row.value.receipt(
                epoch: epochs[row.value.lastEpoch], holders: image.holders, lifecycle: image.lifecycle,
                escrows: image.escrows)
            receipts.append(SecretReceipt(name: name, destruction: row.value, progress: progress))
        }
        return receipts
    }
}
