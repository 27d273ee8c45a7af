import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// A rule with its name.
package struct NamedSecretRule: Sendable {
    package let name: String
    package let rule: SecretRule
}

/// The rules by which a tenant's secrets are generated. An empty idempotency key stands for a fresh one.
extension SecretService {
    /// How many rules a tenant can store.
    private static let maximumRules = 100

    /// Stores a rule, or replaces the one of this name. Schedules keep the rule as it was when they began.
    package func putRule(
        named name: String, length: Int, alphabet: String, in scope: SecretScope, idempotencyKey: [UInt8],
        context: RequestContext
    ) async throws(KMSError) -> Written<NamedSecretRule> {
        try await core.serve(.manageSecretRules, in: context) { call in
            let (runtime, tenant) = try await admitToRules(of: scope, reading: .quorum, call: &call)
            try Self.requireChangeable(name)
            let rule = try SecretRule(length: length, alphabet: alphabet)
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: "put rule\0\(tenant)\0\(name)\0\(rule.body)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                let isNew = try transaction.read(SecretRule.self, tenant: tenant, name: name) == nil
                guard !isNew || runtime.view.resourceCount(of: .secretRule, tenant: tenant) < Self.maximumRules else {
                    throw KMSError(.quotaExceeded, "a tenant has at most \(Self.maximumRules) rules: remove one first")
                }
                try transaction.put(rule, tenant: tenant, name: name)
                transaction.summary = .secretRuleStored(rule.audited(as: name), tenant: tenant.rawValue, isNew: isNew)
            }
            return Written(NamedSecretRule(name: name, rule: rule), token: written.token)
        }
    }

    /// Removes a rule. The schedules that began with it go on.
    package func removeRule(
        named name: String, in scope: SecretScope, idempotencyKey: [UInt8], context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.manageSecretRules, in: context) { call in
            let (runtime, tenant) = try await admitToRules(of: scope, reading: .quorum, call: &call)
            try Self.requireChangeable(name)
            let written = try await ResourceTable(of: runtime, at: core).write(
                request: "remove rule\0\(tenant)\0\(name)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                guard try transaction.read(SecretRule.self, tenant: tenant, name: name) != nil else {
                    throw KMSError.noRule(name, of: tenant, in: runtime.name)
                }
                try transaction.delete(SecretRule.self, tenant: tenant, name: name)
                transaction.summary = .secretRuleRemoved(name, tenant: tenant.rawValue)
            }
            return written.token
        }
    }

    /// The built-in rules, and then those of the tenant in the order of their names.
    package func rules(in scope: SecretScope, context: RequestContext) async throws(KMSError) -> [NamedSecretRule] {
        try await core.serve(.manageSecretRules, in: context) { call in
            let (runtime, tenant) = try await admitToRules(of: scope, reading: .quorumIfAvailable, call: &call)
            try core.requireWithinMaximumStaleness(runtime, now: monotonicNow())
            call.record.effect = .read(.listed(.secretRules))
            // The restore of a tenant can bring more rules than puts can.
            let stored = try ResourceTable(of: runtime, at: core).list(
                SecretRule.self, tenant: tenant, limit: 16 * Self.maximumRules)
            let builtIn = SecretRule.builtIn.map { NamedSecretRule(name: $0.name, rule: $0.rule) }
            return builtIn + stored.map { NamedSecretRule(name: $0.id.name, rule: $0.value) }
        }
    }

    private func admitToRules(of scope: SecretScope, reading consistency: Consistency, call: inout Call)
        async throws(KMSError) -> (PlacementRuntime, TenantName)
    {
        call.record.placement = scope.placement.rawValue
        let tenant = try scope.wholeTenant()
        let runtime = try await core.admit(to: .tenant(scope.placement, tenant), reading: consistency, call: &call)
        try core.throttle(tenant: tenant, key: nil, now: monotonicNow(), call: &call)
        return (runtime, tenant)
    }

    private static func requireChangeable(_ name: String) throws(KMSError) {
        try SecretRule.validate(name: name)
        guard SecretRule.findBuiltIn(named: name) == nil else {
            throw KMSError(.invalidRequest, "the rule \(name) is built in, and cannot change: choose another name")
        }
    }
}

extension SecretRule {
    /// What an audit record says of the rule.
    func audited(as name: String) -> SecretEffect.Rule { SecretEffect.Rule(name: name, length: length, bits: bits) }
}

extension KMSError {
    static func noRule(_ name: String, of tenant: TenantName, in placement: PlacementName) -> KMSError {
        KMSError(
            reason: .notFound(.resource(kind: SecretRule.kindName)),
            "\(placement)/\(tenant) has no rule \(name): see `claviger secret rule list \(placement)/\(tenant)`")
    }
}
