import Audit
import KeyModel
import KeyReplication
import ServiceCore

extension KeyUses {
    /// The bounds within which the caller may cache a data key that this version protects. The call's record says so.
    func allowCaching(under version: OpenVersion, of admitted: AdmittedKey, call: inout Call) -> CachePolicy {
        let view = admitted.runtime.view
        // The key is read after its tenant. Otherwise it could get a default that was raised after it had stopped
        // inheriting, which its receipts do not count with.
        let tenant = view.tenant(admitted.key.tenant)
        let bounds = view.key(admitted.key.id)?.key.cacheBounds(of: version.number, tenant: tenant, now: call.time)
        guard let bounds, !bounds.isOff else { return .off }
        let seconds = (bounds.maxAge + 999) / 1000
        call.record.append(.use(.cached(seconds: seconds)))
        return bounds
    }
}
