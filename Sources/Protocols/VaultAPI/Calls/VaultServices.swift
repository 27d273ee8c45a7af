import HTTPEndpoints
import HTTPFormats
import KeyModel
import KeyOperations
import LeaseOperations
import LoginOperations
import MountOperations
import SecretOperations
import ServiceCore
import TransitOperations

/// What the routes call.
final class VaultServices: Sendable {
    let core: NodeCore
    let keys: KeyServices
    let tokens: TokenService
    let logins: LoginService
    let mounts: MountService
    let secrets: SecretService
    let transit: TransitService
    let leases: LeaseService
    let databases: DatabaseService
    let node: VaultEndpoint.NodeDescription
    /// For callers who have not proved who they are.
    let quorumReads: SharedQuorumReads
    let failures: FailedAuthentications

    init(core: NodeCore, keys: KeyServices, node: VaultEndpoint.NodeDescription, failures: FailedAuthentications) {
        self.core = core
        self.keys = keys
        self.node = node
        self.failures = failures
        tokens = TokenService(core: core, trustDomain: node.trustDomain)
        logins = LoginService(core: core, trustDomain: node.trustDomain)
        mounts = MountService(core: core)
        secrets = SecretService(core: core)
        transit = TransitService(core: core, keys: keys)
        leases = LeaseService(core: core, trustDomain: node.trustDomain)
        databases = DatabaseService(core: core)
        quorumReads = SharedQuorumReads(core: core)
    }

    /// The placement, if this node may serve its plaintext now. A stale holder serves nothing, because it may have
    /// missed a revocation. A proxy asks the next holder after a 503, but passes a 403 on.
    func servedPlacement(_ name: PlacementName, isProxied: Bool = false) throws(VaultError) -> PlacementRuntime {
        do throws(KMSError) {
            let runtime = try core.runtime(of: name)
            _ = try core.requireFresh(runtime, now: monotonicNow())
            return runtime
        } catch {
            switch error.reason {
            case .notFound: throw .denied("there is no placement \(name)")
            case .servedAt where !isProxied, .plaintextServedAt where !isProxied:
                throw .denied("this node does not serve placement \(name); call one of its holders")
            default: throw .unavailable("this node cannot serve placement \(name) now; try another holder")
            }
        }
    }
}
