import Audit
import Backup
import KeyModel
import KeyReplication
import RemnantOperations
import ServiceCore

/// Carries out what `KeyMerge` decides.
extension MergeRun {
    /// Merges a whole key, and returns the decision. It waits for a pending rotation until `patience` is over.
    func merge(_ saved: Key, under tenant: Tenant?, patience: ContinuousClock.Instant, in context: RequestContext)
        async throws -> KeyMerge
    {
        let rules = try adder.authorize(saved, within: AccessTarget(placement: runtime.name), in: context)
        do throws(Refusal) {
            try saved.checkAddable(grants: [], featureLevel: view.featureLevel)
        } catch {
            throw BackupError("key \(saved.name) of \(source.name.phrase) is malformed: \(error.message)")
        }
        var merge = try decide(saved, under: tenant)
        while merge.obstacle == .rotationPending, !isRehearsal, .now < patience {
            try await Task.sleep(for: .milliseconds(100))
            merge = try decide(saved, under: tenant)
        }
        for part in merge.parts { try await write(part, of: merge, under: tenant, rules: rules, in: context) }
        guard !isRehearsal, !merge.parts.isEmpty, merge.obstacle == nil else { return merge }
        // The source may be erased after this, so the material is read back from the placement's rows.
        guard try decide(saved, under: tenant).hasAllVersions else {
            throw KMSError(Refusal(.mergeOvertaken, .key(merge.name)))
        }
        return merge
    }

    private func decide(_ saved: Key, under tenant: Tenant?) throws -> KeyMerge {
        let ours = MaterialDigests(of: runtime.name, at: core)
        let theirs = source.digests(at: core)
        return try KeyMerge(saved, into: view) { key, own, version in
            guard let digest = theirs.digest(of: version, of: saved, under: tenant) else {
                throw BackupError("version \(version.number) of key \(saved.id) does not open")
            }
            guard let ownDigest = ours.digest(of: own, of: key, under: view.tenant(key.tenant)) else {
                throw KMSError(
                    .stale, "this node cannot open version \(own.number) of \(key.name) at present: retry the command")
            }
            return digest == ownDigest
        }
    }

    /// Writes a run of versions under the tenant's present key; once more where a turnover has replaced that.
    private func write(
        _ part: Key, of merge: KeyMerge, under tenant: Tenant?, rules: [String], in context: RequestContext
    ) async throws {
        let added = part.versions.filter { $0.wrapped != nil }.map(\.number)
        let secrets = try merge.numbers.filter { added.contains($0.value) }.reduce(into: [:]) { secrets, pair in
            secrets[pair.key] = try source.open(pair.key, of: merge.saved, under: tenant)
        }
        guard !isRehearsal else { return }
        let wrapper = KeyWrapper(core.materials, at: runtime)
        let effect = RestoreEffect.versionsMerged(count: part.versions.count, source: source.name.description)
        try await core.tenantKeys.withCurrentKey(of: part.tenant, at: runtime, in: context) {
            tenantKey throws(KMSError) in
            let step = try merge.step(of: part) { origin, number throws(KMSError) in
                guard let secret = secrets[origin] else { throw KMSError(.internalError, "a version was not opened") }
                return try wrapper.wrap(
                    secret, as: number, of: part.id, tenant: part.tenant, under: tenantKey, isChecked: true)
            }
            try await adder.write(.merge(step, of: source.name), about: part, as: effect, rules: rules, in: context)
        }
    }
}
