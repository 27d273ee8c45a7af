import Audit
package import KeyModel
import KeyReplication
import MountOperations
package import ServiceCore

/// Secrets with versions, as in version 2 of Vault's KV engine. Reads are answered from this node's replica. A change
/// is one `SecretCommand`, which the state machine decides.
package struct SecretService: Sendable {
    let core: NodeCore
    let mounts: MountService

    package init(core: NodeCore) {
        self.core = core
        mounts = MountService(core: core)
    }

    /// Whether a value passes through this node during a call.
    enum Exposure { case plaintext, metadata }

    /// Enters the placement, and requires that its rows are fresh enough to decide rights by.
    func enter(
        _ target: AccessTarget, of name: SecretName, exposing exposure: Exposure, call: inout Call
    ) async throws(KMSError) -> PlacementRuntime {
        let runtime = try core.findPlacement(of: .tenant(name.placement, name.tenant), call: &call)
        call.record.describe(target)
        // Clients keep their token, also one of a history that a restore has abandoned. So it is not waited for: a
        // quorum read brings all that was acknowledged.
        if !core.hasApplied(call.context.token) {
            try core.requireJurisdiction(in: runtime.name, call: &call)
            try await core.quorumRead(of: runtime, in: call.context)
        }
        let now = monotonicNow()
        switch exposure {
        case .plaintext: call.record.freshnessMilliseconds = try core.requireFresh(runtime, now: now) / 1_000_000
        case .metadata: try core.requireWithinMaximumStaleness(runtime, now: now)
        }
        return runtime
    }

    /// Makes the checks that follow the authorization. Returns the mount that holds the name, which may be its own.
    func admitToMount(of name: SecretName, at runtime: PlacementRuntime, call: inout Call) async throws(KMSError)
        -> Mount
    {
        try core.throttle(tenant: name.tenant, key: nil, now: monotonicNow(), call: &call)
        try await core.requireFeatureLevel(FeatureLevel.resources, at: runtime, in: call.context)
        var found = try mounts.mount(holding: name.path, of: name.tenant, at: runtime)
        if found == nil {
            try await confirmAbsence(at: runtime, in: call.context)
            found = try mounts.mount(holding: name.path, of: name.tenant, at: runtime)
        }
        guard let mount = found, mount.engine == .secrets else { throw KMSError.noMount(holding: name) }
        return mount
    }

    /// As above for the name of a secret, which has a path below its mount.
    func admitToSecret(_ name: SecretName, at runtime: PlacementRuntime, call: inout Call) async throws(KMSError) {
        let mount = try await admitToMount(of: name, at: runtime, call: &call)
        guard name.path.utf8.count > mount.path.utf8.count else {
            throw KMSError(.invalidRequest, "\(name) is a mount: add the path of a secret, as in \(name)/shop/db")
        }
    }

    /// All checks of a call about one secret that needs only the call's own action.
    func admit(to name: SecretName, exposing exposure: Exposure, call: inout Call) async throws(KMSError)
        -> PlacementRuntime
    {
        let runtime = try await enter(name.target, of: name, exposing: exposure, call: &call)
        try core.authorize(name.target, call: &call)
        try await admitToSecret(name, at: runtime, call: &call)
        return runtime
    }

    /// Brings this replica up to date. Clients act on "not there", so a node without a quorum does not say it.
    func confirmAbsence(at runtime: PlacementRuntime, in context: RequestContext) async throws(KMSError) {
        guard await core.tryQuorumRead(of: runtime.group, in: context) else {
            throw KMSError(
                .noLeader,
                "this node does not have what the call asks for, and no quorum of placement \(runtime.name) is "
                    + "available to confirm that it does not exist")
        }
    }
}

extension SecretName {
    var target: AccessTarget { AccessTarget(placement: placement, tenant: tenant, secret: path) }
    /// All secrets below the name.
    var folderTarget: AccessTarget { AccessTarget(placement: placement, tenant: tenant, secret: path + "/") }
    var resourceID: ResourceID { ResourceID(secret: path, of: tenant) }
}

extension KMSError {
    static func noSecret(_ name: SecretName, version: UInt64 = 0) -> KMSError {
        let missing = version == 0 ? "secret \(name)" : "version \(version) of the secret \(name)"
        return KMSError(reason: .notFound(.resource(kind: "kv-secret")), "there is no \(missing)")
    }

    static func noMount(holding name: SecretName) -> KMSError {
        KMSError(
            .invalidRequest,
            "no mount for secrets holds \(name): a name has its mount behind the tenant, as in "
                + "\(name.placement)/\(name.tenant)/secret/shop/db")
    }

    /// The reason with which a state machine has refused, if one has.
    package var refusalReason: Refusal.Reason? {
        if case .refused(let refusal) = reason { refusal.reason } else { nil }
    }
}
