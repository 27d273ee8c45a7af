import Audit
package import KeyModel
import KeyReplication
import MountOperations
package import ServiceCore

/// Looks leases up, and lists them.
extension LeaseService {
    /// The lease in any state; nil if there is none. Whoever may lease its role may look it up too.
    package func lookUp(_ id: LeaseID, of tenant: TenantName, in placement: PlacementName, context: RequestContext)
        async throws(KMSError) -> AccountLease?
    {
        try await core.serve(.listLeases, in: context) { call in
            let table = try await enter(tenant, in: placement, reading: .quorum, call: &call)
            let mayLease = core.permits(.createLease, on: table.target(id.path), at: table.runtime, in: context)
            try authorize(id.path, as: mayLease ? .createLease : .listLeases, in: table, call: &call)
            let lease = try table.lease(id)
            call.record.effect = .read(lease.map { .lease(account: $0.account) } ?? .shown(.unknownLease))
            return lease
        }
    }

    /// The leases in the scope on whose paths the caller has the right, by ID.
    package func list(_ scope: LeaseScope, context: RequestContext) async throws(KMSError) -> [AccountLease] {
        try await core.serve(.listLeases, in: context) { call in
            let table = try await enter(scope.tenant, in: scope.placement, reading: .quorum, call: &call)
            let visibility: SecretVisibility
            if scope.path.isEmpty {
                visibility = try table.authorizeListOfTenant(call: &call)
            } else {
                try authorize(scope, in: table, call: &call)
                visibility = table.visibility(to: context)
            }
            call.record.effect = .read(.listed(.leases))
            return try table.leases(prefix: scope.path).filter { scope.contains($0.id) && visibility.shows($0.id.path) }
        }
    }

    /// Decides about all leases of a scope, whose path in policies depends on the mounts.
    func authorize(_ scope: LeaseScope, in table: LeaseTable, call: inout Call) throws(KMSError) {
        let target = table.target(try rightsPath(of: scope, in: table))
        let denial = core.denial(of: call.action, on: table.target(scope.pathAsWritten), call: call)
        call.record.describe(target)
        try core.authorize(target, concealedBy: denial, call: &call)
    }

    /// Whether policies may hide leases of the scope from the caller's list.
    package func mayHideLeases(in scope: LeaseScope, from context: RequestContext) throws(KMSError) -> Bool {
        guard let runtime = core.placements[scope.placement] else { return true }
        let table = LeaseTable(core: core, runtime: runtime, tenant: scope.tenant)
        var target = AccessTarget(placement: scope.placement, tenant: scope.tenant)
        if !scope.path.isEmpty { target = table.target(try rightsPath(of: scope, in: table)) }
        // The leases of one role are shown or hidden together, and the list was authorized for that role.
        let isOneRole = target.secret.map { !$0.hasSuffix("/") } ?? false
        return !isOneRole && core.mayHideEntries(within: target, from: .listLeases, in: context)
    }

    /// The path or the folder that stands for all leases of the scope in policies.
    private func rightsPath(of scope: LeaseScope, in table: LeaseTable) throws(KMSError) -> String {
        guard let mount = try mounts.mount(holding: scope.path, of: table.tenant, at: table.runtime) else {
            return scope.path + "/"
        }
        let folder = LeaseID.folder(in: mount.path)
        if scope.path == mount.path || scope.path + "/" == folder { return folder }
        guard scope.path.utf8.starts(with: folder.utf8) else { return scope.path + "/" }
        let role = scope.path.utf8.dropFirst(folder.utf8.count).prefix { $0 != UInt8(ascii: "/") }
        return folder + String(decoding: role, as: UTF8.self)
    }
}

extension LeaseTable {
    /// Which paths the caller has `listLeases` on.
    func visibility(to context: RequestContext) -> SecretVisibility {
        let whole = AccessTarget(placement: runtime.name, tenant: tenant)
        return runtime.view.policies.secretVisibility(for: context.request(.listLeases, on: whole))
    }

    /// Allows a caller who has `listLeases` anywhere in a mount for databases. The usual mount counts even before it
    /// exists, so that a tenant without databases has an empty list.
    func authorizeListOfTenant(call: inout Call) throws(KMSError) -> SecretVisibility {
        let context = call.context
        let usual = target(Mount.usualDatabasePath + "/")
        let mounts = try MountService(core: core).mounts(of: tenant, at: runtime).filter { $0.engine == .database }
        let allowed = mounts.map { target($0.path + "/") }.first {
            core.permits(.listLeases, on: $0, at: runtime, in: context)
        }
        try core.authorize(allowed ?? usual, call: &call)
        return visibility(to: context)
    }
}
