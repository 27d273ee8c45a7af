import Backup
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft

/// One backup on its way into a placement, or into a scratch copy. Chunks come in the order of the manifest.
actor RestoreJob {
    /// Bytes of items after which an entry is proposed.
    private static let entryBytes = 24 << 10

    let manifest: BackupManifest
    let runtime: PlacementRuntime
    let isRehearsal: Bool
    private let service: KeyService
    private let cipher: BackupCipher
    private let epochKeys: [EpochNumber: SharedSecret]
    /// With the key of its one epoch.
    private var scratch: (group: ScratchGroup, key: SharedSecret)?
    private var next = 0
    private var isBusy = false
    private(set) var versions = 0

    /// `keys` are those of the manifest's epochs, in its order.
    init(
        _ manifest: BackupManifest, keys: [SharedSecret], at runtime: PlacementRuntime, of service: KeyService,
        rehearsing placement: Placement?
    ) throws {
        self.manifest = manifest
        self.runtime = runtime
        self.service = service
        isRehearsal = placement != nil
        cipher = BackupCipher(epochKey: keys[keys.count - 1])
        epochKeys = Dictionary(zip(manifest.epochs.map { EpochNumber($0.number) }, keys)) { first, _ in first }
        guard let placement else { return }
        let holder = Holder(
            replica: service.cluster.replica.rawValue, node: service.node, region: service.region.name,
            jurisdictions: service.region.jurisdictions, sealingKey: [0])
        let group = try ScratchGroup(placement, in: service.region, holder: holder)
        try group.apply(.backup(.beginRestore(backup: manifest.id)))
        scratch = (group, SharedSecret(try service.materials.hierarchy.generateKey()))
    }

    /// Takes the next chunk; one that was taken before is passed over.
    func take(_ chunk: [UInt8], as number: Int, in context: RequestContext) async throws {
        if number < next { return }
        guard !isBusy else { throw KMSError(.overloaded, "the chunk before is still being restored") }
        guard number == next, number < manifest.chunks.count, BackupCipher.name(of: chunk) == manifest.chunks[number]
        else { throw KMSError(.invalidRequest, "this is not chunk \(next) of the manifest") }
        isBusy = true
        defer { isBusy = false }
        let items = try BackupChunks.decode(try cipher.open(chunk))
        var (batch, bytes) = ([BackupItem](), 0)
        for (place, part) in items.enumerated() {
            batch.append(try adapted(part.item))
            bytes += part.size
            guard place + 1 == items.count || bytes + items[place + 1].size > Self.entryBytes else { continue }
            try await submit(.restore(batch), in: context)
            (batch, bytes) = ([], 0)
        }
        if let scratch {
            for case .key(let key) in items.map(\.item) { try open(key, in: scratch.group.view, by: scratch.key) }
        }
        next += 1
    }

    /// Throws unless every chunk has come and every key is there; ends a rehearsal.
    func checkWhole() throws(KMSError) {
        let count = (scratch?.group.view ?? runtime.view).keyCount
        guard next == manifest.chunks.count, count >= manifest.keys else {
            throw KMSError(.invalidKeyState, "\(next) of \(manifest.chunks.count) chunks have come, with \(count) keys")
        }
        try scratch?.group.apply(.backup(.finishRestore))
    }

    private func submit(_ command: BackupCommand, in context: RequestContext) async throws(KMSError) {
        if let scratch { return try scratch.group.apply(.backup(command)) }
        // Items may stand in the log twice, so they need no idempotency record.
        let header = CommandHeader(proposedAt: service.wallClock(), principal: context.principal)
        let payload = KeyCommandCodec.encode(KeyCommand(.backup(command), header: header))
        let applied = try await KeyService.submit(
            payload, to: runtime.group, of: service.cluster, deadline: context.deadline)
        if let refusal = (applied.outcome as? CommandOutcome)?.refusal { throw refusal }
    }

    /// The item for its new home. Old epoch keys never enter a store: tenant keys come under the present one.
    private func adapted(_ item: BackupItem) throws -> BackupItem {
        switch item {
        case .approvers(var approvers):
            approvers.group = runtime.group.rawValue
            return .approvers(approvers)
        case .tenant(var tenant):
            guard let epoch = (scratch?.group.view ?? runtime.view).epochStatus.current else {
                throw KMSError(.sealed, "placement \(runtime.name) has no active epoch key yet")
            }
            let key = try scratch?.key ?? service.materials.epochKey(epoch, at: runtime)
            for place in tenant.keys.indices {
                let old = tenant.keys[place]
                let secret = try open(old, of: tenant.name, by: old.epoch.flatMap { epochKeys[$0] })
                let scope = WrapScope(old.number, of: tenant.name, under: epoch, at: runtime)
                tenant.keys[place].wrapped = WrappedKeyMaterial(
                    bytes: try service.materials.hierarchy.wrap(secret.bytes, under: key.bytes, scope: scope),
                    wrapping: .epoch(epoch))
                _ = try open(tenant.keys[place], of: tenant.name, by: key)
            }
            return .tenant(tenant)
        default: return item
        }
    }

    private func open(_ key: TenantKey, of tenant: TenantName, by epochKey: SharedSecret?) throws -> SharedSecret {
        guard let epoch = key.epoch, let epochKey else { throw BackupError("a tenant key is under an unknown epoch") }
        let scope = WrapScope(key.number, of: tenant, under: epoch, at: runtime)
        do {
            return SharedSecret(
                try service.materials.hierarchy.unwrap(key.wrapped.bytes, under: epochKey.bytes, scope: scope))
        } catch {
            throw BackupError("key \(key.number) of tenant \(tenant) does not open")
        }
    }

    /// Opens the versions of an item as the restored rows have them.
    private func open(_ part: Key, in view: KeyView, by epochKey: SharedSecret) throws {
        for number in part.versions.filter({ $0.wrapped != nil }).map(\.number) {
            let failure = BackupError("version \(number) of key \(part.id) does not open")
            guard let version = view.key(part.id)?.key.version(number), let wrapped = version.wrapped,
                let tenantKey = version.tenantKey.flatMap({ view.tenant(part.tenant)?.key($0) })
            else { throw failure }
            let secret = try open(tenantKey, of: part.tenant, by: epochKey)
            let scope = WrapScope(part.id, number, of: part.tenant, under: tenantKey.number, at: runtime)
            do {
                _ = try service.materials.hierarchy.unwrap(wrapped.bytes, under: secret.bytes, scope: scope)
            } catch {
                throw failure
            }
            versions += 1
        }
    }
}
