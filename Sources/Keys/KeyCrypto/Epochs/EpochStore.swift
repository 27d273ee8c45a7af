import Sovereignty
import Synchronization

/// This node's epoch keys, by placement and epoch: on disk sealed, in two copies, and in locked memory. Thread-safe.
/// `put` and `remove` block on the disk and the seal: never on an event loop. `get` and `list` read memory.
package final class EpochStore: Sendable, Redacted {
    /// The two copies inside the store's directory.
    package static let fileNames = ["epoch-keys.sealed", "epoch-keys.second.sealed"]

    /// What their names end with once a start without the node's RocksDB has set them aside.
    package static let asideSuffix = ".former"

    /// The most keys that a store holds, for all placements together.
    package static let capacity = EpochStoreFile.entryLimit

    /// The keys that were set aside, if they are this replica's.
    private let aside: EpochStore?
    private let cluster: [UInt8]
    private let replica: UInt64
    private let directory: String
    private let paths: [String]
    private let seal: any Seal
    private let entries: Mutex<[EpochID: StoredEpoch]>
    /// `list` by placement. Nil after a change, until somebody asks.
    private let listings = Mutex<[String: [EpochListing]]?>(nil)
    /// Generation of the last write. Held for the length of a write.
    private let writer: Mutex<UInt64>

    /// The copy that was damaged or missing at start and was written anew from the other; nil when both were sound.
    package let repairedCopy: String?

    /// Opens the store of `replica` in `directory`, which must exist; without any copy this store is new and empty.
    /// Throws `storeDamaged`, `storeForeign` or `sealedFileRejected` when no copy can be trusted, and touches nothing.
    package init(
        directory: String, cluster: [UInt8], replica: UInt64, seal: any Seal, suffix: String = ""
    ) throws(CryptoError) {
        guard (1...64).contains(cluster.count) else { throw .invalidInput("cluster id") }
        self.cluster = cluster
        self.replica = replica
        self.seal = seal
        self.directory = directory
        paths = Self.fileNames.map { directory + "/" + $0 + suffix }
        aside =
            suffix.isEmpty
            ? try? EpochStore(
                directory: directory, cluster: cluster, replica: replica, seal: seal, suffix: Self.asideSuffix) : nil
        let found = try Self.load(paths, cluster: cluster, replica: replica, seal: seal)
        entries = Mutex(found.entries)
        writer = Mutex(found.generation)
        repairedCopy = found.stale
        if found.stale != nil { try save(found.entries, generation: found.generation) }
    }

    /// Stores an epoch key and returns the receipt once both copies are on disk. Storing the same key again is
    /// harmless; another key for the same epoch throws `epochConflict`.
    package func put(
        _ key: borrowing SecretBytes, placement: String, epoch: UInt32
    ) throws(CryptoError) -> EpochReceipt {
        guard NameRules.isName(placement) else { throw .invalidInput("placement name") }
        let id = EpochID(placement: placement, epoch: epoch)
        let check = try EpochCheck.value(of: key, cluster: cluster, placement: placement, epoch: epoch)
        let stored = StoredEpoch(key: try SharedSecret(copying: key), checkValue: check)
        try change { (entries) throws(CryptoError) in
            if let known = entries[id] {
                guard known.key.bytes.constantTimeEquals(stored.key.bytes) else {
                    throw .epochConflict(placement: placement, epoch: epoch)
                }
                return false
            }
            entries[id] = stored
            return true
        }
        return EpochReceipt(
            checkValue: check,
            digest: try EpochReceipt.digest(
                cluster: cluster, placement: placement, epoch: epoch, replica: replica, checkValue: check))
    }

    /// The key of an epoch, or nil when this node does not hold it.
    package func get(placement: String, epoch: UInt32) -> SharedSecret? {
        entries.withLock { $0[EpochID(placement: placement, epoch: epoch)]?.key }
    }

    /// Forgets an epoch key on disk and in memory; it is wiped when its last user lets go. False when it was not held.
    package func remove(placement: String, epoch: UInt32) throws(CryptoError) -> Bool {
        try change { (entries) throws(CryptoError) in
            entries.removeValue(forKey: EpochID(placement: placement, epoch: epoch)) != nil
        }
    }

    /// Takes back the keys that were set aside and that the log knows, so that their wipe leaves no copy.
    package func reclaim(where isKnown: (EpochListing) -> Bool) throws(CryptoError) {
        guard let aside else { return }
        for id in aside.list().filter(isKnown).map(\.id) {
            guard let stored = aside.entries.withLock({ $0[id] }) else { continue }
            try change { (entries) throws(CryptoError) in
                entries[id] = stored
                return true
            }
            _ = try aside.remove(placement: id.placement, epoch: id.epoch)
        }
    }

    /// Throws unless the store can be written now.
    package func probe() throws(CryptoError) { try change { _ in true } }

    /// Writes all copies anew with the seal's present key, also those that were set aside, whoever's they are.
    package func reseal() throws(CryptoError) {
        try probe()
        for path in paths.map({ $0 + Self.asideSuffix }) {
            guard let bytes = try SecretFile.read(path, limit: EpochStoreFile.sizeLimit),
                let owner = EpochStoreFile.parse(bytes)?.file
            else { continue }
            do throws(CryptoError) {
                if let aside { return try aside.probe() }
                return try EpochStore(
                    directory: directory, cluster: owner.cluster, replica: owner.replica, seal: seal,
                    suffix: Self.asideSuffix
                ).probe()
            } catch {
                // Copies that did not open before lose nothing.
                if case .fileFailure = error { throw error }
            }
        }
    }

    /// Makes the copies in `directory` those of the next incarnation of a node that keeps its disk. It may be repeated.
    package static func handOver(
        in directory: String, cluster: [UInt8], from former: UInt64, to next: UInt64, seal: any Seal
    ) throws(CryptoError) {
        for path in fileNames.map({ directory + "/" + $0 }) {
            // A damaged copy is written anew from the other one when the store opens.
            guard let bytes = try SecretFile.read(path, limit: EpochStoreFile.sizeLimit),
                EpochStoreFile.parse(bytes)?.file.replica == former
            else { continue }
            let copy = try EpochStoreFile.decode(bytes, cluster: cluster, replica: former, path: path, seal: seal)
            let file = EpochStoreFile(cluster: cluster, replica: next, generation: copy.file.generation)
            try SecretFile.replaceAndOverwrite(path, with: try file.encode(copy.entries, seal: seal))
        }
    }

    /// How many keys the store holds.
    package var count: Int { entries.withLock { $0.count } }

    /// What the store holds, in order, without secrets.
    package func list() -> [EpochListing] {
        entries.withLock { $0.map { EpochListing(id: $0.key, checkValue: $0.value.checkValue) } }
            .sorted { $0.id < $1.id }
    }

    /// The same for one placement, at a cost that the others add nothing to.
    package func list(of placement: String) -> [EpochListing] {
        listings.withLock { listings in
            if listings == nil { listings = Dictionary(grouping: list(), by: \.id.placement) }
            return listings?[placement] ?? []
        }
    }

    /// Applies a change to a copy, makes it durable, and only then shows it. Returns whether anything changed.
    @discardableResult
    private func change(
        _ body: (inout [EpochID: StoredEpoch]) throws(CryptoError) -> Bool
    ) throws(CryptoError) -> Bool {
        try writer.withLock { (generation) throws(CryptoError) in
            var next = entries.withLock { $0 }
            guard try body(&next) else { return false }
            generation += 1
            try save(next, generation: generation)
            let visible = next
            entries.withLock { $0 = visible }
            listings.withLock { $0 = nil }
            return true
        }
    }

    private func save(_ entries: [EpochID: StoredEpoch], generation: UInt64) throws(CryptoError) {
        let file = EpochStoreFile(cluster: cluster, replica: replica, generation: generation)
        let bytes = try file.encode(entries, seal: seal)
        for path in paths { try SecretFile.replaceAndOverwrite(path, with: bytes) }
    }

    private struct Found {
        var entries: [EpochID: StoredEpoch] = [:]
        var generation: UInt64 = 0
        var stale: String?
    }

    /// The newest sound copy. One damaged copy is forgiven, a foreign one never.
    private static func load(
        _ paths: [String], cluster: [UInt8], replica: UInt64, seal: any Seal
    ) throws(CryptoError) -> Found {
        var sound: [(path: String, generation: UInt64, entries: [EpochID: StoredEpoch])] = []
        var unusable: [(path: String, error: CryptoError)] = []
        var missing: [String] = []
        for path in paths {
            do throws(CryptoError) {
                guard let bytes = try SecretFile.read(path, limit: EpochStoreFile.sizeLimit) else {
                    missing.append(path)
                    continue
                }
                let copy = try EpochStoreFile.decode(bytes, cluster: cluster, replica: replica, path: path, seal: seal)
                sound.append((path, copy.file.generation, copy.entries))
            } catch {
                switch error {
                case .storeDamaged, .sealedFileRejected: unusable.append((path, error))
                default: throw error
                }
            }
        }
        guard let best = sound.max(by: { $0.generation < $1.generation }) else {
            if let first = unusable.first { throw first.error }
            return Found()
        }
        let older = sound.first { $0.generation < best.generation }?.path
        return Found(
            entries: best.entries, generation: best.generation, stale: unusable.first?.path ?? missing.first ?? older)
    }
}
