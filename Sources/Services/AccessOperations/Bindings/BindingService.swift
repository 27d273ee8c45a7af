import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
import Topology

/// Makes, lists and removes the bindings of KMIP callers. Changes require `putPolicy` for the whole placement, because
/// a binding lets a key act as a principal whom policies may give rights to any tenant.
package struct BindingService: Sendable {
    /// What an operator asks for. Exactly one of `keyFingerprint` and `principal` is not empty.
    package struct Request: Sendable {
        package var tenant = ""
        package var keyFingerprint = ""
        package var principal = ""
        package var isReleasable = false
        package var jurisdictions: [String] = []
        package var protectsPrivateKeys = false
        /// Whether a different binding of the name is replaced.
        package var replaces = false

        package init() {}
    }

    private static let pageSize = 500

    let core: NodeCore
    let trustDomain: String

    package init(core: NodeCore, trustDomain: String) {
        self.core = core
        self.trustDomain = trustDomain
    }

    /// Makes a binding. Asking for one that exists in the same form changes nothing, and needs no approval.
    package func bind(
        _ name: String, as request: Request, in placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<BindingStatus> {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            try Self.check(name: name)
            let wanted = try binding(for: request, issuer: context.principal)
            call.record.tenant = wanted.tenant.rawValue
            if let problem = problem(of: wanted, named: name, at: runtime) { throw KMSError(.invalidRequest, problem) }
            if wanted.protectsPrivateKeys {
                try await core.requireFeatureLevel(FeatureLevel.objectProfiles, at: runtime, in: context)
            }
            let text = "bind\0\(name)\0\(Self.terms(of: wanted))\0\(request.replaces)"
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: text, idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                try put(wanted, named: name, replaces: request.replaces, in: &transaction)
            }
            guard let made = try binding(of: wanted.subject, at: runtime), made.name == name else {
                throw KMSError(.generationConflict, "the binding was made, and has been removed or replaced since")
            }
            return Written(status(of: made, at: runtime), token: written.token)
        }
    }

    /// One page of a placement's bindings, by name.
    package func list(in placement: String, after token: String, in context: RequestContext)
        async throws(KMSError) -> (bindings: [BindingStatus], next: String?)
    {
        try await core.serve(.getPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            call.record.effect = .read(.listed(.kmipBindings))
            guard token.isEmpty || TenantPrincipal.isName(token) else {
                throw KMSError(.invalidRequest, "the page token is malformed")
            }
            let last = token.isEmpty ? nil : ResourceID(kind: .kmipBinding, tenant: nil, name: token)
            let table = ResourceTable(of: runtime, at: core)
            let rows = try table.listAll(KMIPBinding.self, after: last, limit: Self.pageSize).map(StoredBinding.init)
            let inForce = try rows.filter { try binding(of: $0.value.subject, at: runtime)?.name == $0.name }
            return (inForce.map { status(of: $0, at: runtime) }, rows.count == Self.pageSize ? rows.last?.name : nil)
        }
    }

    /// Removes a binding. This never waits for approval.
    package func unbind(
        _ name: String, in placement: String, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.putPolicy, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            try Self.check(name: name)
            let table = ResourceTable(of: runtime, at: core)
            return try await table.write(request: "unbind\0\(name)", idempotencyKey: idempotencyKey, call: &call) {
                transaction, call in
                guard let present = try transaction.read(KMIPBinding.self, tenant: nil, name: name)?.value else {
                    throw KMSError(
                        reason: .notFound(.resource(kind: KMIPBinding.kindName)),
                        "placement \(runtime.name) has no KMIP binding \(name)")
                }
                call.record.tenant = present.tenant.rawValue
                try transaction.delete(KMIPBinding.self, tenant: nil, name: name)
                if try Self.isInForce(present, named: name, in: &transaction) {
                    try transaction.delete(CallerRow.self, tenant: nil, name: present.subject)
                }
                transaction.summary = .named(.kmipCallerUnbound, name)
            }.token
        }
    }

    // MARK: Steps

    private func put(
        _ wanted: KMIPBinding, named name: String, replaces: Bool, in transaction: inout ResourceTransaction
    ) throws(KMSError) {
        let owner = try transaction.read(CallerRow.self, tenant: nil, name: wanted.subject)?.value.binding
        if let owner, owner != name {
            throw KMSError(.alreadyExists, "\(wanted.subject) is bound as \(owner) already: unbind that first")
        }
        let present = try transaction.read(KMIPBinding.self, tenant: nil, name: name)?.value
        if let present, try Self.isInForce(present, named: name, in: &transaction) {
            guard Self.terms(of: present) != Self.terms(of: wanted) else {
                transaction.summary = .named(.kmipCallerPresent, name)
                return
            }
            guard replaces else {
                throw KMSError(
                    reason: .differentBindingExists,
                    "the KMIP binding \(name) exists for \(Self.terms(of: present)): ask to replace it")
            }
            if owner == nil { try transaction.delete(CallerRow.self, tenant: nil, name: present.subject) }
        }
        guard present != nil || transaction.runtime.view.resourceCount(of: .kmipBinding) < KMIPBinding.maximumCount
        else {
            throw KMSError(.quotaExceeded, "a placement has at most \(KMIPBinding.maximumCount) KMIP bindings")
        }
        try transaction.put(wanted, tenant: nil, name: name)
        try transaction.put(CallerRow(binding: name), tenant: nil, name: wanted.subject)
        transaction.summary = .kmipCallerBound(
            name, subject: wanted.subject, tenant: wanted.tenant.rawValue, isReleasable: wanted.isReleasable,
            jurisdictions: wanted.jurisdictions)
    }

    private static func isInForce(
        _ binding: KMIPBinding, named name: String, in transaction: inout ResourceTransaction
    ) throws(KMSError) -> Bool {
        try transaction.read(CallerRow.self, tenant: nil, name: binding.subject)?.value.binding == name
    }

    private func binding(for request: Request, issuer: String) throws(KMSError) -> KMIPBinding {
        guard request.keyFingerprint.isEmpty != request.principal.isEmpty else {
            throw KMSError(.invalidRequest, "a binding requires either a key or a principal, and not both")
        }
        var binding = try KMIPBinding(
            tenant: TenantName(request.tenant), subject: request.keyFingerprint + request.principal,
            isReleasable: request.isReleasable, jurisdictions: request.jurisdictions, issuer: issuer)
        binding.protectsPrivateKeys = request.protectsPrivateKeys
        guard !request.principal.isEmpty else {
            guard binding.isPinned else { throw KMSError(.invalidRequest, "a key's fingerprint begins with sha256:") }
            return binding
        }
        guard let identity = try? SPIFFEID(request.principal), !identity.segments.isEmpty else {
            throw KMSError(
                .invalidRequest, "the principal must be one SPIFFE ID, such as spiffe://\(trustDomain)/workload/NAME")
        }
        guard !request.principal.hasPrefix(KMIPBinding.prefixOfPinnedCallers(in: trustDomain)) else {
            throw KMSError(.invalidRequest, "\(identity) is reserved for a caller that is bound by its key")
        }
        return binding
    }

    private static func check(name: String) throws(KMSError) {
        guard TenantPrincipal.isName(name) else {
            throw KMSError(.invalidRequest, "the name of a binding \(TenantPrincipal.nameRule)")
        }
    }

    /// All of a binding but its issuer, for comparisons and messages.
    private static func terms(of binding: KMIPBinding) -> String {
        let place = binding.jurisdictions.isEmpty ? "" : ", in \(binding.jurisdictions.joined(separator: " and "))"
        let release = binding.isReleasable ? "releasable" : "not releasable"
        let protection = binding.protectsPrivateKeys ? ", protecting private keys" : ""
        return "\(binding.subject), tenant \(binding.tenant), \(release)\(place)\(protection)"
    }
}
