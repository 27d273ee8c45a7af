import Audit
import Backup
import KeyCrypto
import KeyModel
import KeyReplication
import MountOperations
import ServiceCore

/// What a partial restore has done with the keys and resources that end with one chunk.
package struct RestoredChunk: Sendable {
    let number: Int
    package internal(set) var keys: [RestoredKey] = []
    package internal(set) var resources: [RestoredResource] = []
    /// Includes the resources that needed no report.
    var handledResources = 0
}

/// One tenant or one key of a backup on its way into a running placement. Chunks come in the order of the manifest.
actor PartialRestoreJob {
    /// Bytes of wraps after which an entry ends.
    private static let wrapBytes = 8 << 10
    /// The most bytes of a key with its grants in one entry, which also carries the audit record.
    private static let entryBytes = 54 << 10
    private static let maximumTenantKeys = 1000

    /// What has been read of the backup and is still needed.
    private struct Progress {
        var next = 0
        var tenant: Tenant?
        /// The key whose versions and grants are coming in. They may go on in the next chunk.
        var key: Key?
        var grants: [Grant] = []
        /// The parts of a stored body whose resource is in the next chunk.
        var parts: [ResourcePart] = []
        var mounts = BackupMounts()
    }

    let runtime: PlacementRuntime
    let scope: PartialRestore
    /// What was done to the keys after the backup, in order.
    private let changes: [KeyID?: [RepeatedChange]]
    private let resources: PartialResourceRestore
    private let isRehearsal: Bool
    private let core: NodeCore
    /// Nil after the last chunk, so that the backup's epoch keys do not stay in memory.
    private var source: RestoreSource?
    private var progress = Progress()
    /// The reports of the latest chunk, for a caller who repeats it.
    private var reports = RestoredChunk(number: 0)
    private var isBusy = false

    init(
        _ source: RestoreSource, scope: PartialRestore, changes: [RepeatedChange], isRehearsal: Bool,
        at runtime: PlacementRuntime, of core: NodeCore
    ) {
        self.source = source
        self.scope = scope
        self.changes = Dictionary(grouping: changes, by: \.key)
        resources = PartialResourceRestore(scope, changes: changes, isRehearsal: isRehearsal, at: runtime, of: core)
        self.isRehearsal = isRehearsal
        self.runtime = runtime
        self.core = core
    }

    /// Takes the next chunk, or the last one once more. After a failure it goes on with the key that failed.
    func take(_ chunk: [UInt8], as number: Int, in context: RequestContext) async throws -> RestoredChunk {
        guard !isBusy else { throw KMSError(.overloaded, "the previous chunk is still being restored") }
        if number + 1 == progress.next { return reports }
        guard let source else { throw KMSError(.invalidRequest, "this restore has ended") }
        isBusy = true
        defer { isBusy = false }
        let items = try await source.read(chunk, as: number, expected: progress.next).items.map(\.item)
        let isLast = number + 1 == source.chunkCount
        var read = progress
        let whole = collect(items, isLast: isLast, into: &read)
        let isBounded =
            read.key?.versions.count ?? 0 <= Key.maximumVersions && read.grants.count <= Grant.most
            && read.tenant?.keys.count ?? 0 <= Self.maximumTenantKeys
        guard isBounded else { throw BackupError("a key or tenant of the backup exceeds the maximum size") }
        let saved = try resources.collect(items, parts: &read.parts)
        resources.noteMounts(among: saved, in: &read.mounts)
        if reports.number != number { reports = RestoredChunk(number: number) }
        for (key, grants) in whole.dropFirst(reports.keys.count) {
            let later = changes[key.id] ?? []
            var changed = key
            changed.keepCacheHistory(of: read.tenant, changes: changes[nil] ?? [])
            for change in later {
                changed.redo(change, tenant: runtime.view.tenant(key.tenant), now: core.wallClock())
            }
            let kept = grants.filter { grant in !later.contains { $0.revokes(grant) } }
            let report = try await restore(changed, grants: kept, from: source, under: read.tenant, in: context)
            reports.keys.append(report)
        }
        for resource in saved.dropFirst(reports.handledResources) {
            let report = try await resources.restore(
                resource, from: source, under: read.tenant, mounts: read.mounts, in: context)
            if let report { reports.resources.append(report) }
            reports.handledResources += 1
        }
        if isLast {
            if !isRehearsal { try await endPermission(in: context) }
            self.source = nil
        }
        progress = read
        progress.next += 1
        return reports
    }

    /// The keys in scope that are complete with these items.
    private func collect(_ items: [BackupItem], isLast: Bool, into read: inout Progress) -> [(Key, [Grant])] {
        var whole: [(Key, [Grant])] = []
        for item in items {
            switch item {
            case .tenant(let part) where part.name == scope.tenant:
                read.tenant = Tenant(name: part.name, keys: (read.tenant?.keys ?? []) + part.keys)
                read.tenant?.caching = part.caching
            case .key(let part) where part.id == read.key?.id: read.key?.versions += part.versions
            case .key(let part):
                if let key = read.key { whole.append((key, read.grants)) }
                read.key = scope.covers(part.name) ? part : nil
                read.grants = []
            case .grant(let key, let grant) where key == read.key?.id: read.grants.append(grant)
            case .resource, .resourcePart:
                // Resources follow all keys, and may refer to the last one.
                if let key = exchange(&read.key, with: nil) { whole.append((key, read.grants)) }
            default: break
            }
        }
        if isLast, let key = read.key { whole.append((key, read.grants)) }
        return whole
    }

    private func restore(
        _ saved: Key, grants: [Grant], from source: RestoreSource, under tenant: Tenant?, in context: RequestContext
    ) async throws -> RestoredKey {
        // The caller may have named only the tenant.
        let asked = AccessTarget(placement: runtime.name, tenant: scope.tenant, key: scope.key?.key)
        let rules = try resources.adder.authorize(saved, within: asked, in: context)
        if BackupItem.items(of: saved, grants: grants).contains(where: \.needsMarkedHistories) {
            try FeatureLevel.require(FeatureLevel.markedHistories, inForce: runtime.view.featureLevel)
        }
        do throws(Refusal) {
            try saved.checkAddable(grants: grants, featureLevel: runtime.view.featureLevel)
        } catch {
            throw BackupError("key \(saved.name) of the backup is malformed: \(error.message)")
        }
        var report = RestoredKey(saved, in: runtime.view, now: core.wallClock())
        let runs = report.wanted.runs(of: Self.wrapBytes)
        var part = saved
        var kept: [Grant] = []
        if let first = runs.first, runtime.view.key(saved.id) == nil {
            part.versions = first
            kept = Self.fitting(grants, beside: part)
            report.grants = kept.count
            report.omittedGrants = grants.count - kept.count
        }
        for (place, run) in runs.enumerated() {
            part.versions = run
            let secrets = try run.map { $0.wrapped == nil ? nil : try source.open($0.number, of: saved, under: tenant) }
            if isRehearsal { continue }
            try await add(part, secrets: secrets, grants: place == 0 ? kept : [], rules: rules, in: context)
        }
        if !isRehearsal { report.confirm(by: runtime.view.key(saved.id)?.key, against: saved) }
        return report
    }

    /// Writes a run of versions under the tenant's present key; once more where a turnover has replaced that.
    private func add(
        _ run: Key, secrets: [SharedSecret?], grants: [Grant], rules: [String], in context: RequestContext
    ) async throws(KMSError) {
        try await core.tenantKeys.withCurrentKey(of: run.tenant, at: runtime, in: context) {
            tenantKey throws(KMSError) in
            var part = run
            for (place, secret) in secrets.enumerated() {
                guard let secret else { continue }
                part.versions[place].wrapped = try KeyWrapper(core.materials, at: runtime).wrap(
                    secret, as: part.versions[place].number, of: part.id, tenant: part.tenant, under: tenantKey,
                    isChecked: true)
            }
            do throws(KMSError) {
                try await resources.adder.write(
                    .restoration(.add(part, grants: grants, backup: scope.backup)), about: part,
                    as: .versionsAdded(part.versions.map(\.number), backup: scope.backup), rules: rules, in: context)
            } catch {
                // The permission does not cover this, so the next run must ask for a new one.
                if error.code == .generationConflict { try? await endPermission(in: context) }
                throw error
            }
        }
    }

    private func endPermission(in context: RequestContext) async throws(KMSError) {
        let granted = runtime.view.placement?.partialRestore
        guard granted?.tenant == scope.tenant, granted?.key == scope.key else { return }
        try await core.proposer.proposeRepeatable(
            .backup(.restoration(.finishPartial(backup: scope.backup))), at: runtime, in: context)
    }

    private static func fitting(_ grants: [Grant], beside part: Key) -> [Grant] {
        var room = entryBytes - part.bytes.count
        return grants.prefix { grant in
            room -= grant.bytes.count + 8
            return room >= 0
        }
    }
}
