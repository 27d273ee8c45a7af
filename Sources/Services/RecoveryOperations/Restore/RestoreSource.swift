import Backup
import Bytes
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import RemnantOperations
import ServiceCore

/// A backup or a remnant whose epoch keys are at hand, and whose manifest is authenticated.
struct RestoreSource: Sendable {
    /// What one chunk has.
    struct Chunk: Sendable {
        /// Each with its size.
        var items: [(item: BackupItem, size: Int)] = []
        /// Empty unless it is one of the chunks about the federation, with which a backup begins.
        var federationBytes: [UInt8] = []
    }

    private enum Contents {
        case backup(BackupManifest, file: [UInt8], BackupCipher)
        case remnant(RemnantReader)
    }

    let name: SourceName
    /// The state that a placement goes back to with this source.
    let origin: Restoration.Origin
    private let contents: Contents
    private let runtime: PlacementRuntime
    private let hierarchy: KeyHierarchy
    private let epochKeys: [EpochNumber: SharedSecret]

    /// Opens a backup by released shares, or without any by the epoch keys that this node still has.
    init(
        _ file: [UInt8], shares: [EpochShare], for placement: Placement, at runtime: PlacementRuntime,
        of core: NodeCore, nodeKeys: NodeKeys
    ) throws {
        let claimed = try BackupManifest(file: file)
        guard claimed.cluster == Hexadecimal.encode(core.clusterID) else {
            throw BackupError(
                "the backup is of another federation: its keys are bound to the federation ID \(claimed.cluster)")
        }
        try Self.check(placement, isWithin: claimed.jurisdictions, of: "backup")
        let keys = try claimed.epochs.map { epoch in
            // Who brings shares wants them tried.
            try (shares.isEmpty ? Self.ownKey(of: epoch, in: claimed, at: core) : nil)
                ?? Self.combine(shares, to: epoch, of: claimed, at: nodeKeys)
        }
        guard let last = keys.last else { throw BackupError("the manifest names no epoch") }
        let cipher = BackupCipher(epochKey: last)
        let manifest = try BackupManifest(file: file, authenticatedBy: cipher)
        contents = .backup(manifest, file: file, cipher)
        name = SourceName(backup: manifest.id)
        origin = Restoration.Origin(
            backup: manifest.id, group: manifest.group, position: manifest.position, time: manifest.time)
        epochKeys = Dictionary(zip(claimed.epochs.map { EpochNumber($0.number) }, keys)) { first, _ in first }
        hierarchy = core.materials.hierarchy
        self.runtime = runtime
    }

    init(_ remnant: RemnantReader, for placement: Placement, at runtime: PlacementRuntime, of core: NodeCore) throws {
        let manifest = remnant.manifest
        try Self.check(placement, isWithin: manifest.jurisdictions, of: "remnant")
        contents = .remnant(remnant)
        name = remnant.source.name
        let position = HistoryPosition(generation: manifest.generation, term: manifest.term, index: manifest.index)
        // Its date is that of its writing, and says nothing of the writes that it has.
        origin = Restoration.Origin(backup: name.description, group: manifest.group, position: position, time: 0)
        epochKeys = Dictionary(remnant.epochKeys.map { (EpochNumber($0.key), $0.value) }) { first, _ in first }
        hierarchy = core.materials.hierarchy
        self.runtime = runtime
    }

    private static func check(_ placement: Placement, isWithin jurisdictions: [String], of noun: String)
        throws(KMSError)
    {
        guard placement.allowedJurisdictions.allSatisfy(jurisdictions.contains) else {
            throw KMSError(
                .sovereigntyViolation,
                "the \(noun) must stay under \(jurisdictions.joined(separator: ", ")), but placement "
                    + "\(placement.name) allows more jurisdictions")
        }
    }

    private static func combine(
        _ shares: [EpochShare], to epoch: BackupManifest.Epoch, of manifest: BackupManifest, at node: NodeKeys
    ) throws -> SharedSecret {
        do {
            return try EpochShare.combine(shares, to: epoch, of: manifest, at: node)
        } catch {
            let own = BackupCipher.name(of: node.publicKey)
            let count = Set(shares.filter { $0.label.epoch == epoch && $0.recipient == own }.map(\.label.number)).count
            throw count < manifest.required ? KMSError(reason: .sharesRequired, error.description) : error
        }
    }

    private static func ownKey(
        of epoch: BackupManifest.Epoch, in manifest: BackupManifest, at core: NodeCore
    ) -> SharedSecret? {
        let store = core.materials.epochs
        let isStored = store.list().contains {
            $0.id.placement == manifest.placement && $0.id.epoch == epoch.number
                && Hexadecimal.encode($0.checkValue) == epoch.checkValue
        }
        return isStored ? store.get(placement: manifest.placement, epoch: epoch.number) : nil
    }

    /// Nil for a remnant.
    var backup: BackupManifest? { if case .backup(let manifest, _, _) = contents { manifest } else { nil } }
    /// The manifest's file; nil for a remnant.
    var backupFile: [UInt8]? { if case .backup(_, let file, _) = contents { file } else { nil } }
    /// Nil for a backup.
    var remnant: RemnantReader? { if case .remnant(let reader) = contents { reader } else { nil } }
    var chunkCount: Int { backup?.chunks.count ?? remnant?.manifest.chunks.count ?? 0 }

    /// Opens the chunk that the manifest has at `number`. The caller brings that of a backup, and none of a remnant.
    func read(_ chunk: [UInt8], as number: Int, expected: Int) async throws -> Chunk {
        let unexpected = KMSError(.invalidRequest, "this is not chunk \(expected) of the manifest")
        guard number == expected, number < chunkCount else { throw unexpected }
        switch contents {
        case .backup(let manifest, _, let cipher):
            guard BackupCipher.name(of: chunk) == manifest.chunks[number] else { throw unexpected }
            let plaintext = try cipher.open(chunk)
            guard number >= manifest.federationChunks ?? 0 else { return Chunk(federationBytes: plaintext) }
            return Chunk(items: try BackupChunks.decode(plaintext))
        case .remnant(let reader): return Chunk(items: try BackupChunks.decode(await reader.plaintext(ofChunk: number)))
        }
    }

    /// Compares the source's versions with others by their material.
    func digests(at core: NodeCore) -> MaterialDigests {
        MaterialDigests(of: runtime.name, at: core) { [epochKeys] in epochKeys[$0] }
    }

    /// Opens a tenant's key as the backup has it.
    func open(_ key: TenantKey, of tenant: TenantName) throws -> SharedSecret {
        try open(key, of: tenant, by: key.epoch.flatMap { epochKeys[$0] })
    }

    func open(_ key: TenantKey, of tenant: TenantName, by epochKey: SharedSecret?) throws -> SharedSecret {
        guard let epoch = key.epoch, let epochKey else { throw BackupError("a tenant key is under an unknown epoch") }
        let scope = WrapScope(key.number, of: tenant, under: epoch, at: runtime)
        do {
            return SharedSecret(try hierarchy.unwrap(key.wrapped.bytes, under: epochKey.bytes, scope: scope))
        } catch {
            throw BackupError("key \(key.number) of tenant \(tenant) does not open")
        }
    }

    /// Opens a version by one of the tenant's keys. Without `epochKey` these are as the backup has them.
    func open(
        _ number: KeyVersionNumber, of key: Key, under tenant: Tenant?, by epochKey: SharedSecret? = nil
    ) throws -> SharedSecret {
        let failure = BackupError("version \(number) of key \(key.id) does not open")
        guard let version = key.version(number), let wrapped = version.wrapped,
            let tenantKey = version.tenantKey.flatMap({ tenant?.key($0) })
        else { throw failure }
        let secret = try open(tenantKey, of: key.tenant, by: epochKey ?? tenantKey.epoch.flatMap { epochKeys[$0] })
        let scope = WrapScope(key.id, number, of: key.tenant, under: tenantKey.number, at: runtime)
        do {
            return SharedSecret(try hierarchy.unwrap(wrapped.bytes, under: secret.bytes, scope: scope))
        } catch {
            throw failure
        }
    }

    /// As above for the data key of a resource.
    func openDataKey(
        of resource: Resource, under tenant: Tenant?, by epochKey: SharedSecret? = nil
    ) throws -> SharedSecret {
        let failure = BackupError("the data key of \(resource.id.path) does not open")
        guard let wrapped = resource.dataKey, let tenant, let tenantKey = resource.tenantKey.flatMap(tenant.key) else {
            throw failure
        }
        let secret = try open(tenantKey, of: tenant.name, by: epochKey ?? tenantKey.epoch.flatMap { epochKeys[$0] })
        let scope = WrapScope(dataKeyOf: resource.id, under: tenantKey.number, at: runtime)
        do {
            return SharedSecret(try hierarchy.unwrap(wrapped.bytes, under: secret.bytes, scope: scope))
        } catch {
            throw failure
        }
    }
}

extension BackupManifest {
    /// Backups of format 1 do not say how many restores came before them.
    var position: HistoryPosition { HistoryPosition(generation: generation ?? 0, term: term, index: index) }
}

extension NodeCore {
    /// Puts a backup on the placement's record. A remnant is there since it was opened.
    func note(_ source: RestoreSource, at runtime: PlacementRuntime, call: inout Call) async throws(KMSError)
        -> MergeSource
    {
        if let remnant = source.remnant { return remnant.source }
        return try await noteBackup(source.backupFile ?? [], at: runtime, call: &call)
    }
}

extension FormerHolder {
    /// The record for this federation, which may give the ID of a former federation's disk to another one. That one's
    /// wipe must not pass for this one's. Without an image, only an incarnation that is yet to come shows the case.
    func adapted(to state: DirectoryState, from image: FederationImage?) -> FormerHolder {
        let node = ReplicaID(wipe.replica).node
        let isOfOtherLineage = image.map { $0.lineage != state.cluster?.lineage } ?? false
        let isOfRemnants = ReplicaID(wipe.replica).incarnation == MergeSource.remnantIncarnation
        let isYetToCome = state.node(node).map { $0.replica < wipe.replica && !isOfRemnants } ?? true
        guard wipe.confirmedAt == nil, isOfOtherLineage || isYetToCome else { return self }
        let lost = Wipe(
            replica: ReplicaID(node: node, incarnation: UInt16.max).rawValue, node: wipe.node, region: wipe.region)
        return FormerHolder(lost, oldestEpoch: oldestEpoch)
    }
}
