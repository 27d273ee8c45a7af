import Audit
import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore

/// Adds rows of a backup or a remnant to a running placement. The restore of a tenant and a merge both use it.
struct RowAdder: Sendable {
    let core: NodeCore
    let runtime: PlacementRuntime
    /// The name of the backup or the remnant, for audit records.
    let source: String
    /// The entry that adds these resources.
    let command: @Sendable ([ResourceChange]) -> KeyCommand.Body

    /// A statement may forbid the restore of single keys, by their tags of then or of now. Returns the deciding ones.
    /// A refusal names only `asked`, which is what the caller knows of.
    func authorize(_ saved: Key, within asked: AccessTarget, in context: RequestContext) throws(KMSError) -> [String] {
        let policies = runtime.view.policies
        let decide = { (tags: [KeyTag]) in
            core.access.decide(context.request(.restoreBackup, on: AccessTarget(saved).tagged(tags)), by: policies)
        }
        let decision = decide(runtime.view.key(saved.id)?.key.tags ?? saved.tags)
        guard decision.isAllowed, decide(saved.tags).verdict != .forbidden else {
            throw KMSError.denied(
                .restoreBackup, on: asked, to: context.principal, detail: "it is needed for every key that is restored")
        }
        return decision.statements
    }

    /// No statement can name a resource, so the caller must have the right on all of the tenant.
    func authorize(resourcesOf tenant: TenantName, in context: RequestContext) throws(KMSError) -> [String] {
        let target = AccessTarget(placement: runtime.name, tenant: tenant)
        let decision = core.access.decide(context.request(.restoreBackup, on: target), by: runtime.view.policies)
        guard decision.isAllowed, !decision.isPartial else {
            throw KMSError.denied(
                .restoreBackup, on: target, to: context.principal,
                detail: "it is needed for the whole tenant, because more than keys are restored")
        }
        return decision.statements
    }

    /// Writes a resource with its parts. Its data key comes under the tenant's present key.
    func add(
        _ resource: Resource, parts: [ResourcePart], dataKey: SharedSecret?, if conditions: [ResourceChange],
        rules: [String], in context: RequestContext
    ) async throws {
        var remaining = parts
        if remaining.count > 1 {
            // A recovery during the upload may give a tenant key's number to other material, so the wrap comes last.
            let uploads = exchange(&remaining, with: []).map { command([.putPart($0)]) }
            try await core.proposer.proposeRepeatable(all: uploads, at: runtime, in: context)
        }
        let parts = remaining
        guard let dataKey, let tenant = resource.id.tenant else {
            return try await write(resource, parts, if: conditions, rules: rules, in: context)
        }
        try await core.tenantKeys.withCurrentKey(of: tenant, at: runtime, in: context) { tenantKey throws(KMSError) in
            var resource = resource
            let wrapper = KeyWrapper(core.materials, at: runtime)
            resource.dataKey = try wrapper.wrap(dataKey: dataKey, of: resource.id, under: tenantKey)
            try await write(resource, parts, if: conditions, rules: rules, in: context)
        }
    }

    /// Writes an entry about one key, with an audit record that names it.
    func write(
        _ command: BackupCommand, about key: Key, as effect: RestoreEffect, rules: [String], in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.restoreBackup, in: context) { call in
            call.allow(at: runtime, by: rules)
            call.record.describe(key.name)
            call.record.keyID = key.id.bytes
            call.record.effect = .restore(effect)
            try await core.proposer.propose(.backup(command), idempotencyKey: [], call: &call)
        }
    }

    private func write(
        _ resource: Resource, _ parts: [ResourcePart], if conditions: [ResourceChange], rules: [String],
        in context: RequestContext
    ) async throws(KMSError) {
        let put = ResourceChange.put(resource, expectedGeneration: 0)
        let entries = try ResourceChange.entries(of: conditions + [put], after: parts, for: runtime.view)
        for upload in entries.uploads {
            try await core.proposer.proposeRepeatable(command([upload]), at: runtime, in: context)
        }
        try await core.serve(.restoreBackup, in: context) { call in
            call.allow(at: runtime, by: rules)
            call.record.tenant = resource.id.tenant?.rawValue ?? ""
            call.record.effect = .resource(.changed(.named(.addedFromBackup, source)))
            try await core.proposer.propose(command(entries.last), idempotencyKey: [], call: &call)
        }
    }
}
