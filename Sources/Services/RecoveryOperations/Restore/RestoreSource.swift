import Backup
import Bytes
import KeyCrypto
import KeyModel
import KeyReplication
import ServiceCore

/// A backup whose epoch keys are at hand, and whose manifest they have authenticated.
struct RestoreSource: Sendable {
    let manifest: BackupManifest
    private let runtime: PlacementRuntime
    private let hierarchy: KeyHierarchy
    private let cipher: BackupCipher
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
        guard placement.allowedJurisdictions.allSatisfy(claimed.jurisdictions.contains) else {
            throw KMSError(
                .sovereigntyViolation,
                "the backup must stay under \(claimed.jurisdictions.joined(separator: ", ")), but placement "
                    + "\(runtime.name) allows more jurisdictions")
        }
        let keys = try claimed.epochs.map { epoch in
            // Who brings shares wants them tried.
            try (shares.isEmpty ? Self.ownKey(of: epoch, in: claimed, at: core) : nil)
                ?? EpochShare.combine(shares, to: epoch, of: claimed, at: nodeKeys)
        }
        guard let last = keys.last else { throw BackupError("the manifest names no epoch") }
        cipher = BackupCipher(epochKey: last)
        manifest = try BackupManifest(file: file, authenticatedBy: cipher)
        epochKeys = Dictionary(zip(claimed.epochs.map { EpochNumber($0.number) }, keys)) { first, _ in first }
        hierarchy = core.materials.hierarchy
        self.runtime = runtime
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

    /// The state that a placement goes back to with this backup.
    var origin: Restoration.Origin {
        Restoration.Origin(backup: manifest.id, group: manifest.group, position: manifest.position, time: manifest.time)
    }

    /// The items of the chunk that the manifest has at `number`, each with its size. The federation's chunks have none.
    func items(of chunk: [UInt8], as number: Int, expected: Int) throws -> [(item: BackupItem, size: Int)] {
        guard number == expected, manifest.chunks.indices.contains(number),
            BackupCipher.name(of: chunk) == manifest.chunks[number]
        else { throw KMSError(.invalidRequest, "this is not chunk \(expected) of the manifest") }
        let plaintext = try cipher.open(chunk)
        return number < manifest.federationChunks ?? 0 ? [] : try BackupChunks.decode(plaintext)
    }

    /// The plaintext of a chunk that `items` has accepted, if it is one of the federation's.
    func federationBytes(of chunk: [UInt8], as number: Int) throws -> [UInt8] {
        number < manifest.federationChunks ?? 0 ? try cipher.open(chunk) : []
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
