import Backup
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// One backup or remnant on its way into a placement, or into a scratch copy. Chunks come in the order of the manifest.
actor RestoreJob {
    /// Bytes of items after which an entry is proposed.
    private static let entryBytes = 24 << 10

    let source: RestoreSource
    let runtime: PlacementRuntime
    let options: RestoreOptions
    /// Nil in a rehearsal, and below the feature level that counts attempts.
    let attempt: UInt64?
    let core: NodeCore
    /// With the key of its one epoch.
    private(set) var scratch: (group: ScratchGroup, key: SharedSecret)?
    private var federationBytes: [UInt8] = []
    private var next = 0
    private var isBusy = false
    private(set) var versions = 0

    init(
        _ source: RestoreSource, options: RestoreOptions, attempt: UInt64?, into placement: Placement,
        at runtime: PlacementRuntime, of core: NodeCore
    ) throws {
        self.source = source
        self.runtime = runtime
        self.options = options
        self.attempt = attempt
        self.core = core
        guard options.mode != .real else { return }
        let holder = Holder(
            replica: core.cluster.replica.rawValue, node: core.node, region: core.region.name,
            jurisdictions: core.region.jurisdictions, sealingKey: [0])
        let group = try ScratchGroup(
            placement, in: core.region, holder: holder, resourceCatalog: runtime.view.resourceCatalog)
        try group.apply(.backup(.beginRestore(backup: source.origin.backup)))
        scratch = (group, SharedSecret(try core.materials.hierarchy.generateKey()))
    }

    private var view: KeyView { scratch?.group.view ?? runtime.view }

    var keyCount: Int { view.keyCount }

    /// Complete once all chunks have come.
    var protections: RestoredProtections {
        RestoredProtections(approvers: view.approvers, auditRetention: view.auditRetention.minimum)
    }

    /// By the name of their kind. Complete once all chunks have come.
    var resourceCounts: [String: Int] { view.backedUpResourceCounts }

    /// Takes the next chunk; one that was taken before is passed over.
    func take(_ chunk: [UInt8], as number: Int, in context: RequestContext) async throws {
        if number < next { return }
        guard !isBusy else { throw KMSError(.overloaded, "the previous chunk is still being restored") }
        isBusy = true
        defer { isBusy = false }
        let contents = try await source.read(chunk, as: number, expected: next)
        let items = contents.items
        var batch: [BackupItem] = []
        var bytes = 0
        for (place, part) in items.enumerated() {
            batch.append(part.item)
            bytes += part.size
            guard place + 1 == items.count || bytes + items[place + 1].size > Self.entryBytes else { continue }
            try await load(batch, in: context)
            batch = []
            bytes = 0
            // A rehearsal waits for nothing, and would keep the thread from other calls.
            await Task.yield()
        }
        if let scratch {
            for case .key(let key) in items.map(\.item) { try open(key, by: scratch.key) }
            for case .resource(let resource) in items.map(\.item) { try open(resource, by: scratch.key) }
        }
        federationBytes += contents.federationBytes
        next += 1
    }

    /// Nil for a remnant, and for a backup of format 1. Call once all chunks have come.
    func federationImage() throws -> FederationImage? {
        source.backup?.federationChunks ?? 0 > 0 ? try FederationImage(bytes: federationBytes) : nil
    }

    /// Throws unless every chunk has come and every key is there; ends a rehearsal.
    func checkWhole() throws(KMSError) {
        let count = view.keyCount
        if let attempt, view.placement?.restoration.map({ $0.attempt != attempt }) == true {
            throw KMSError(Refusal(.restoreTakenOver))
        }
        guard next == source.chunkCount, count >= source.backup?.keys ?? 0 else {
            throw KMSError(
                reason: .restoreIncomplete,
                "\(next) of \(source.chunkCount) chunks have arrived, with \(count) keys")
        }
        try scratch?.group.apply(.backup(.finishRestore))
    }

    /// Makes receipts wait for the disks that became holders after the backup. Call once all chunks have come.
    func addLaterHolders(in context: RequestContext) async throws(KMSError) {
        let state = core.directory.state
        guard let group = state.group(runtime.group.rawValue) else { return }
        for disk in state.disksAfterBackup(of: group, holders: view.holders, lifecycle: view.lifecycle) {
            try await propose([.formerHolder(FormerHolder(disk, oldestEpoch: EpochNumber(0)))], in: context)
        }
    }

    /// Tells the ledger which writes of a former directory the backup has, so that a redo does not take them for lost.
    func noteDirectoryWrites(in context: RequestContext) async throws {
        guard view.featureLevel >= FeatureLevel.markedHistories, let saved = try federationImage()?.trail else {
            return
        }
        let branches = saved.branches(beside: core.directory.state.cluster?.trail ?? Trail())
        if !branches.isEmpty { try await propose(branches.map { .branch($0) }, in: context) }
    }

    /// Wraps the items anew where the epoch turns over meanwhile, as it does after a restore was given up.
    private func load(_ items: [BackupItem], in context: RequestContext) async throws {
        while true {
            guard let epoch = view.epochStatus.current else {
                throw KMSError(.sealed, "placement \(runtime.name) has no active epoch key yet")
            }
            do {
                let adapted = try items.map { try self.adapted($0, under: epoch) }
                if let scratch { return try scratch.group.apply(.backup(.restore(adapted))) }
                return try await propose(adapted, in: context)
            } catch {
                guard view.epochStatus.current != epoch else { throw error }
            }
        }
    }

    private func propose(_ items: [BackupItem], in context: RequestContext) async throws(KMSError) {
        let command: BackupCommand = attempt.map { .restoration(.load(items, attempt: $0)) } ?? .restore(items)
        try await core.proposer.proposeRepeatable(.backup(command), at: runtime, in: context)
    }

    /// The item for its new home. Old epoch keys never enter a store: tenant keys come under the present one.
    private func adapted(_ item: BackupItem, under epoch: EpochNumber) throws -> BackupItem {
        if item.concernsCaches, options.mode != .drill {
            // An older program could not read the entry, and would halt.
            try FeatureLevel.require(FeatureLevel.cachedDataKeys, inForce: runtimeLevel)
        }
        if item.needsMarkedHistories, options.mode != .drill {
            try FeatureLevel.require(FeatureLevel.markedHistories, inForce: runtimeLevel)
        }
        switch item {
        case .approvers(var approvers):
            approvers.group = runtime.group.rawValue
            return .approvers(approvers)
        case .formerHolder(let former):
            return .formerHolder(former.adapted(to: core.directory.state, from: try federationImage()))
        case .lifecycle(let settings, _) where settings.auditRetention != nil && options.mode != .drill:
            // An older program could not read the entry, and would halt.
            let level = core.directory.state.cluster?.featureLevel ?? 0
            try FeatureLevel.require(FeatureLevel.guardedEvidence, inForce: level)
            return item
        case .tenant(var tenant):
            let key = try scratch?.key ?? core.materials.epochKey(epoch, at: runtime)
            for place in tenant.keys.indices {
                let old = tenant.keys[place]
                let secret = try source.open(old, of: tenant.name)
                let scope = WrapScope(old.number, of: tenant.name, under: epoch, at: runtime)
                tenant.keys[place].wrapped = WrappedKeyMaterial(
                    bytes: try core.materials.hierarchy.wrap(secret.bytes, under: key.bytes, scope: scope),
                    wrapping: .epoch(epoch))
                _ = try source.open(tenant.keys[place], of: tenant.name, by: key)
            }
            return .tenant(tenant)
        case .resource, .resourcePart:
            // An older program would halt at the entry. A drill goes by its scratch copy, which has every level.
            let level = options.mode == .drill ? view.featureLevel : runtimeLevel
            if let id = item.resourceID { _ = try view.kind(restoring: id, atLevel: level) }
            return item
        default: return item
        }
    }

    /// The feature level at which the real run writes. A rehearsal may come before the placement has a group.
    private var runtimeLevel: UInt32 {
        options.mode == .real ? runtime.view.featureLevel : core.directory.state.cluster?.featureLevel ?? 0
    }

    /// Opens the data key of a resource as the restored rows have it.
    private func open(_ saved: Resource, by epochKey: SharedSecret) throws {
        guard let resource = view.resource(saved.id) else { throw BackupError("\(saved.id.path) was not restored") }
        guard resource.dataKey != nil else { return }
        _ = try source.openDataKey(of: resource, under: resource.id.tenant.flatMap(view.tenant), by: epochKey)
    }

    /// Opens the versions of an item as the restored rows have them.
    private func open(_ part: Key, by epochKey: SharedSecret) throws {
        guard let key = view.key(part.id)?.key else { throw BackupError("key \(part.id) has no version") }
        for version in part.versions where version.wrapped != nil {
            _ = try source.open(version.number, of: key, under: view.tenant(key.tenant), by: epochKey)
            versions += 1
        }
    }
}
