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
        /// Nil if the remnant cannot be read.
        let manifest: RemnantManifest?
        let source: MergeSource
        let versions: [HeldVersion]
    }

    let store: RemnantStore
    let core: NodeCore

    /// Returns the remnant that has the rows, once it was read back. Nil if the replica never belonged to a placement.
    /// `epochs` has the replica's epoch keys.
    func write(_ state: ReplicaState, of placement: PlacementName, group: GroupID, epochs: EpochStore) throws
        -> (name: RemnantName, isNew: Bool)?
    {
        let rows = try FinalRows(
            of: state, replayingOn: KeyReplica(view: KeyView(resourceCatalog: core.resourceCatalog)))
        guard let record = rows.image.placement else { return nil }
        var manifest = RemnantManifest(placement: placement.rawValue, time: core.wallClock())
        manifest.jurisdictions = record.placement.allowedJurisdictions
        try checkResidency(of: manifest)
        manifest.group = group.rawValue
        manifest.generation = record.generation
        manifest.term = rows.image.position.term.rawValue
        manifest.index = rows.image.position.index.rawValue
        manifest.trail = rows.trailAsSource
        manifest.logStart = rows.logStart
        manifest.approvers = rows.image.approvers
        var hash = SHA256()
        try Self.eachPlaintext(of: rows.runs) { hash.update(data: $0) }
        manifest.contents = Hexadecimal.encode(hash.finalize())
        let keys = Self.keys(of: placement, in: epochs)
        let digests = MaterialDigests(of: placement, at: core) { keys[$0.rawValue] }
        let expected = Set(HeldVersion.all(in: rows.image, digest: digests.digest))
        if let earlier = try find(manifest, with: expected) { return (earlier, false) }
        let name = try store.write(manifest, epochKeys: keys) { take in
            // A merge must know what to repeat before it adds a key.
            for plaintext in BackupChunks.encode(rows.writes.map { .write($0) }) where !plaintext.isEmpty {
                try take(plaintext)
            }
            try Self.eachPlaintext(of: rows.runs, take)
        }
        try readBack(name, expecting: expected)
        return (name, true)
    }

    /// As `write`, for a remnant of another disk.
    func copy(_ original: RemnantName, from other: RemnantStore) throws -> (name: RemnantName, isNew: Bool) {
        let manifest = try other.open(original).manifest
        try checkResidency(of: manifest)
        let expected = Set(try RemnantFiles(store: other, core: core).read(original).versions)
        if let earlier = try find(manifest, with: expected) { return (earlier, false) }
        let name = try store.copy(original, from: other)
        try readBack(name, expecting: expected)
        return (name, true)
    }

    /// Fourth lock: a disk that turns up may come from any region.
    private func checkResidency(of manifest: RemnantManifest) throws {
        let rule = Placement(name: try PlacementName(manifest.placement), allowedJurisdictions: manifest.jurisdictions)
        guard core.locks.enforces(.receive), !rule.permits(region: core.region) else { return }
        throw KMSError(
            .sovereigntyViolation,
            "region \(core.region.name) may not hold it: salvage the disk at a node inside the placement")
    }

    /// An earlier attempt may have stopped after the remnant, or after the epoch keys were wiped too.
    private func find(_ manifest: RemnantManifest, with versions: Set<HeldVersion>) throws -> RemnantName? {
        try store.list().first { name in
            guard name.placement == manifest.placement, (try? store.open(name))?.manifest.contents == manifest.contents,
                let earlier = try? read(name)
            else { return false }
            return versions.filter(\.isOpened).isSubset(of: earlier.versions)
        }
    }

    private func readBack(_ name: RemnantName, expecting versions: Set<HeldVersion>) throws {
        do {
            guard Set(try read(name).versions) == versions else {
                throw BackupError("it does not have the versions of the replica")
            }
        } catch {
            try? store.erase(name)
            throw error
        }
    }

    /// Reads every chunk, and opens every version of a key.
    func read(_ name: RemnantName) throws -> Contents {
        let remnant = try store.open(name)
        let digests = MaterialDigests(of: try PlacementName(name.placement), at: core) { [keys = remnant.epochKeys] in
            keys[$0.rawValue]
        }
        var collector = HeldVersionCollector()
        for chunk in remnant.manifest.chunks {
            let plaintext = try remnant.plaintext(of: store.chunk(chunk, of: name), named: chunk)
            for (item, _) in try BackupChunks.decode(plaintext) { collector.take(item, digest: digests.digest) }
        }
        let source = remnant.source(named: SourceName(remnant: name.id, at: core.node))
        return Contents(manifest: remnant.manifest, source: source, versions: collector.versions)
    }

    /// What a placement records of a remnant that cannot be read, so that receipts wait and an operator can discard it.
    func describeUnreadable(_ name: RemnantName) -> Contents {
        let file = (try? store.manifestFile(of: name)) ?? []
        let digest = Array(SHA256.hash(data: file))
        var source = MergeSource(SourceName(remnant: name.id, at: core.node), digest: digest, end: nil)
        // Nothing authenticates them here, but they can only make a discard wait.
        source.approvers = (try? RemnantManifest(file: file, authenticatedBy: nil))?.approvers ?? ApproverSet()
        return Contents(manifest: nil, source: source, versions: [])
    }

    /// All of them, because the log's tail may use one that the applied rows do not know.
    private static func keys(of placement: PlacementName, in epochs: EpochStore) -> [UInt32: KeyCrypto.SharedSecret] {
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

extension RemnantCipher {
    /// The remnant as its placement records it.
    func source(named name: SourceName) -> MergeSource {
        var source = MergeSource(name, digest: Array(SHA256.hash(data: manifestFile)), end: manifest.trail?.end)
        source.generation = manifest.generation
        source.approvers = manifest.approvers
        return source
    }
}

extension HeldVersion {
    /// False for a version of a key whose epoch key is not at hand.
    fileprivate var isOpened: Bool { if case .key(_, _, _, []) = self { false } else { true } }
}
