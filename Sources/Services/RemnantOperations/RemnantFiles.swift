import Backup
import Bytes
import Crypto
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// Writes the rows of a replica as a remnant, and reads its versions back. Everything here blocks for seconds.
struct RemnantFiles: Sendable {
    /// What is needed to ask for a verdict.
    struct Contents: Sendable {
        let manifest: RemnantManifest
        let versions: [HeldVersion]
    }

    let store: RemnantStore
    let core: NodeCore

    /// Returns the remnant that has the rows, once it was read back. Nil if the replica never belonged to a placement.
    func write(_ state: ReplicaState, of placement: PlacementName, group: GroupID) throws -> RemnantName? {
        let rows = try FinalRows(
            of: state, replayingOn: KeyReplica(view: KeyView(resourceCatalog: core.resourceCatalog)))
        guard let record = rows.image.placement else { return nil }
        var manifest = RemnantManifest(placement: placement.rawValue, time: core.wallClock())
        manifest.jurisdictions = record.placement.allowedJurisdictions
        manifest.group = group.rawValue
        manifest.generation = record.generation
        manifest.term = rows.image.position.term.rawValue
        manifest.index = rows.image.position.index.rawValue
        var hash = SHA256()
        try Self.eachPlaintext(of: rows.runs) { hash.update(data: $0) }
        manifest.contents = Hexadecimal.encode(hash.finalize())
        let expected = Set(HeldVersion.all(in: rows.image, digest: MaterialDigests(of: placement, at: core).digest))

        // An earlier attempt may have stopped after the remnant, or after the epoch keys were wiped too.
        for name in try store.list() where name.placement == placement.rawValue {
            guard (try? store.open(name))?.manifest.contents == manifest.contents, let earlier = try? read(name) else {
                continue
            }
            if expected.filter(\.isOpened).isSubset(of: earlier.versions) { return name }
        }
        let name = try store.write(manifest, epochKeys: epochKeys(of: placement)) { take in
            try Self.eachPlaintext(of: rows.runs, take)
        }
        do {
            guard Set(try read(name).versions) == expected else {
                throw BackupError("it does not have the versions of the replica")
            }
        } catch {
            try? store.erase(name)
            throw error
        }
        return name
    }

    /// Reads every chunk, and opens every version of a key.
    func read(_ name: RemnantName) throws -> Contents {
        let remnant = try store.open(name)
        let digests = MaterialDigests(of: try PlacementName(name.placement), at: core) {
            remnant.epochKeys[$0.rawValue]
        }
        var collector = HeldVersionCollector()
        for chunk in remnant.manifest.chunks {
            for (item, _) in try BackupChunks.decode(remnant.plaintext(ofChunk: chunk)) {
                collector.take(item, digest: digests.digest)
            }
        }
        return Contents(manifest: remnant.manifest, versions: collector.versions)
    }

    /// All of them, because the log's tail may use one that the applied rows do not know.
    private func epochKeys(of placement: PlacementName) -> [UInt32: KeyCrypto.SharedSecret] {
        let epochs = core.materials.epochs
        var keys: [UInt32: KeyCrypto.SharedSecret] = [:]
        for id in epochs.list(of: placement.rawValue).map(\.id) {
            keys[id.epoch] = epochs.get(placement: id.placement, epoch: id.epoch)
        }
        return keys
    }

    private static func eachPlaintext(of runs: BackupRuns, _ take: ([UInt8]) throws -> Void) throws {
        for number in 0..<runs.count {
            for plaintext in BackupChunks.encode(try runs.items(ofRun: number)) { try take(plaintext) }
        }
    }
}

extension HeldVersion {
    /// False for a version of a key whose epoch key is not at hand.
    fileprivate var isOpened: Bool { if case .key(_, _, _, []) = self { false } else { true } }
}
