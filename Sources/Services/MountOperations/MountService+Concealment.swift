package import KeyModel
import KeyReplication
package import ServiceCore

/// Who may know that a mount exists. The answer follows from the mount's path and engine, and not from its existence.
extension MountService {
    private static let keyActions =
        Action.allCases.filter { $0.scope == .key } + [.describeKey, .listKeys, .generateRandom]

    /// Whether the caller has `manageMounts`, or any right below the mount. `likely` is an action to try first.
    package func isShown(
        _ mount: Mount, of tenant: TenantName, trying likely: Action? = nil, at runtime: PlacementRuntime,
        in context: RequestContext
    ) -> Bool {
        let whole = AccessTarget(placement: runtime.name, tenant: tenant)
        return hasRight(below: mount, of: tenant, trying: likely, at: runtime, in: context)
            || core.permits(.manageMounts, on: whole, at: runtime, in: context)
    }

    func hasRight(
        below mount: Mount, of tenant: TenantName, trying likely: Action? = nil, at runtime: PlacementRuntime,
        in context: RequestContext
    ) -> Bool {
        let folder = AccessTarget(placement: runtime.name, tenant: tenant, secret: mount.path + "/")
        let (actions, contents) =
            switch mount.engine {
            case .secrets: (ActionGroup.secrets.actions, folder)
            case .database: (Action.onDatabases, folder)
            case .transit: (Self.keyActions, AccessTarget(placement: runtime.name, tenant: tenant, mount: mount.path))
            }
        let ordered = likely.map { [$0] + actions } ?? actions
        return core.access.allowsAny(of: ordered, within: contents, at: runtime, in: context)
    }
}
