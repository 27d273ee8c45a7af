import AccessOperations
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import Serving
import Synchronization

/// What the operations call.
final class AWSServices: Sendable {
    private static let maximumCachedAccounts = 65_536

    let core: NodeCore
    let keys: KeyServices
    let grants: GrantService
    let credentials: CredentialService
    private let tenantsByAccount = Mutex<[String: TenantName]>([:])

    init(core: NodeCore, keys: KeyServices, credentials: CredentialService) {
        self.core = core
        self.keys = keys
        self.credentials = credentials
        grants = GrantService(core: core)
    }

    /// The tenant that has this account number; nil if this replica knows none.
    func tenant(ofAccount number: String, at runtime: PlacementRuntime) throws(KMSError) -> TenantName? {
        let cacheKey = "\(runtime.name):\(number)"
        if let known = tenantsByAccount.withLock({ $0[cacheKey] }) { return known }
        for name in runtime.view.tenants.map(\.name) {
            guard try AWSAccount(name, in: runtime.name, clusterID: core.clusterID).number == number else { continue }
            tenantsByAccount.withLock { known in
                if known.count >= Self.maximumCachedAccounts { known = [:] }
                known[cacheKey] = name
            }
            return name
        }
        return nil
    }
}
