import Administration
import Backup
package import ClientAPI
import ObjectStorage
import ProgramSupport

/// Removes the backups that are past their retention, and then the chunks that no manifest names.
///
/// Manifests go first, so that every backup that is still listed is whole wherever the run is interrupted.
package struct BackupPruner {
    /// What a run has removed, or would remove.
    package struct Outcome: Encodable, Sendable {
        let dryRun: Bool
        let retention: String
        /// The newest whole backup.
        package let newest: String
        /// What is known of the shares of the newest backup.
        var shares = ""
        package var removed: [String] = []
        package var kept = 0
        package var chunksRemoved = 0
        package var bytesRemoved = 0
        /// Manifests and chunks that the bucket protects.
        package var locked = 0
        /// Chunks that were left because a backup has begun and not finished.
        package var chunksDeferred = 0
        /// Backups past their retention that stay until they are merged or discarded.
        package var spared: [String] = []

        package var text: String {
            let lines = [
                "\(dryRun ? "would remove" : "removed") \(removed.count.counted("backup")) older than \(retention), "
                    + "and \(chunksRemoved.counted("chunk")) of \(bytesRemoved) bytes; "
                    + "\(kept.counted("backup remains", "backups remain")), and \(newest) is intact",
                shares,
                spared.isEmpty ? nil : "kept until merged or discarded: \(spared.joined(separator: ", "))",
                locked == 0
                    ? nil
                    : "\(locked.counted("file is", "files are")) still locked by the bucket, and left to a later prune",
                chunksDeferred == 0
                    ? nil
                    : "\(chunksDeferred.counted("chunk is", "chunks are")) kept, because a backup has started and no "
                        + "backup has finished since then",
            ]
            return ((dryRun ? removed : []) + lines.compactMap(\.self)).joined(separator: "\n")
        }
    }

    /// Asks the placement's nodes. A prune asks again before it removes chunks, because a backup may have begun.
    private let askNodes: () async throws -> Claviger_V1_BackupRetention
    private let archive: BackupArchive
    private let shareCheck: ShareCheck
    private let ledger: any SourceLedger
    private let isDryRun: Bool
    /// The sizes of the chunks that no manifest read so far names.
    private var unnamed: [String: Int] = [:]
    /// The manifests that are removed, or whose chunks are spared.
    private var settled = Set<String>()

    package init(
        _ archive: BackupArchive, shares: ShareCheck, ledger: any SourceLedger, isDryRun: Bool,
        askNodes: @escaping () async throws -> Claviger_V1_BackupRetention
    ) {
        shareCheck = shares
        self.ledger = ledger
        self.askNodes = askNodes
        self.archive = archive
        self.isDryRun = isDryRun
    }

    /// Prunes once.
    package mutating func run() async throws -> Outcome {
        let notices = try await PruneNotice.all(in: archive)
        let all = try await archive.catalog()
        // The nodes are asked after the manifests were read, so they know the epoch keys of all of them.
        let terms = try await retention()
        let halfRemoved = try await halfRemoved(in: all, notices: notices)
        let branches = try await archive.compare(all.made(by: terms.owner), with: ledger, notes: !isDryRun)
        let own = terms.ownBackups(in: all, branches)
        let isShared = own.backups.count < all.backups.count
        if isShared {
            let foreign = (all.backups.count - own.backups.count).counted("backup belongs", "backups belong")
            Console.complain(
                "warning: \(archive.location): \(foreign) to another "
                    + "federation. Its backups are kept, and so are chunks whose owner is unknown")
        }
        let anchor = try await newestWhole(in: own, knownTo: terms, branches)
        // An older backup may be the last one that opens.
        let shares = try await shareCheck.run(for: archive.manifest(anchor.id).manifest)
        let old = terms.expired(in: own, keeping: anchor, localNow: BackupArchive.now)
        let spared = branches.spared
        let expired = old.filter { !spared.contains($0.id) }
        var outcome = Outcome(
            dryRun: isDryRun, retention: PeriodArgument(terms.retentionMs).description, newest: anchor.id)
        outcome.shares = shares.text
        outcome.spared = old.map(\.id).filter(spared.contains)

        // Nothing is removed before every manifest that stays has been read once more.
        unnamed = try await archive.chunkSizes()
        // Another federation's nodes cannot be asked whether a backup of theirs is running.
        if isShared { try await spareChunks(notOf: expired.map(\.id)) }
        settled = Set(halfRemoved + expired.map(\.id))
        try await spareChunksOfOtherManifests()
        try await removeManifests(halfRemoved + expired.map(\.id), halfRemoved: Set(halfRemoved), &outcome)
        outcome.kept = own.backups.count - Set(outcome.removed).subtracting(halfRemoved).count
        try await removeChunks(&outcome)
        guard !isDryRun else { return outcome }
        for notice in notices where notice.isSpent(at: BackupArchive.now, areFilesLocked: outcome.locked > 0) {
            try await notice.end(in: archive)
        }
        return outcome
    }

    // MARK: - Deciding

    private func retention() async throws -> Claviger_V1_BackupRetention {
        do {
            return try await askNodes()
        } catch let error as ClientError where error.code == .unsupported {
            throw CommandFailure(
                "the nodes run an older release, which cannot report what may be pruned: upgrade them first (\(error))")
        }
    }

    /// The unreadable manifests that a prune was removing. Throws for any other, since its chunks are not known.
    private func halfRemoved(in catalog: BackupCatalog, notices: [PruneNotice]) async throws -> [String] {
        guard !catalog.damaged.isEmpty else { return [] }
        let announced = notices + (try await PruneNotice.all(in: archive))
        for damage in catalog.damaged where !announced.contains(where: { $0.names.contains(damage.id) }) {
            throw CommandFailure(
                "backup \(damage.id): \(damage.problem). Nothing was pruned, because the chunks of this backup are "
                    + "unknown: repair or remove \(archive.path(ofManifest: damage.id)) at \(archive.location)")
        }
        return catalog.damaged.map(\.id)
    }

    /// Only a backup that the running placement has made counts. A federation that waits for its restore has made
    /// none, and its default retention must not cost it the backups that it needs.
    private func newestWhole(
        in catalog: BackupCatalog, knownTo terms: Claviger_V1_BackupRetention, _ branches: BackupBranches
    ) async throws -> BackupSummary {
        var lacking = Set<String>()
        for backup in catalog.backups.reversed() where terms.knows(backup, branches) {
            let chunks = try await archive.manifest(backup.id).manifest.chunks
            if lacking.isDisjoint(with: chunks) { lacking.formUnion(try await archive.lacking(chunks)) }
            if lacking.isDisjoint(with: chunks) { return backup }
            Console.complain("warning: backup \(backup.id) has missing or damaged chunks")
        }
        throw CommandFailure(
            "\(archive.location) has no intact backup that placement \(archive.placement) has made since its last "
                + "restore. Nothing was pruned: run `claviger backup create` first")
    }

    /// Reads the manifests that are not settled yet, whichever federation they are of.
    private mutating func spareChunksOfOtherManifests() async throws {
        let fresh = try await archive.listing().map(\.id).filter { !settled.contains($0) }
        var rest = unnamed
        try await BackupArchive.forEach(fresh) { [archive] in
            try await Self.chunks(of: $0, in: archive)
        } take: {
            for name in $0 { rest[name] = nil }
        }
        unnamed = rest
        settled.formUnion(fresh)
    }

    private mutating func spareChunks(notOf ids: [String]) async throws {
        var named = Set<String>()
        try await BackupArchive.forEach(ids) { [archive] in
            try await Self.chunks(of: $0, in: archive)
        } take: {
            named.formUnion($0)
        }
        unnamed = unnamed.filter { named.contains($0.key) }
    }

    /// None if another prune has removed the manifest.
    private static func chunks(of id: String, in archive: BackupArchive) async throws -> [String] {
        guard let file = try await archive.file(ofManifest: id) else { return [] }
        do throws(BackupError) {
            return try BackupManifest(file: file).chunks
        } catch {
            throw CommandFailure(
                "backup \(id): \(error). Pruning has stopped, because the chunks of this backup are unknown")
        }
    }

    // MARK: - Removing

    private mutating func removeManifests(_ ids: [String], halfRemoved: Set<String>, _ outcome: inout Outcome)
        async throws
    {
        guard !isDryRun else {
            outcome.removed = ids
            return
        }
        for start in stride(from: 0, to: ids.count, by: PruneNotice.maximumNames) {
            let batch = ids[start...].prefix(PruneNotice.maximumNames)
            let notice = try await PruneNotice.write(batch, in: archive)
            for id in batch {
                if try await remove(archive.path(ofManifest: id), under: notice) {
                    outcome.removed.append(id)
                } else {
                    outcome.locked += 1
                    if !halfRemoved.contains(id) { settled.remove(id) }
                }
            }
            try await notice.end(in: archive)
        }
    }

    private mutating func removeChunks(_ outcome: inout Outcome) async throws {
        while !unnamed.isEmpty {
            // A backup of version 0.2 reads no notice, but the nodes know that it has begun.
            guard try await !retention().isBackupUnfinished else {
                try await spareChunksOfOtherManifests()
                outcome.chunksDeferred = unnamed.count
                return
            }
            guard !isDryRun else {
                outcome.chunksRemoved = unnamed.count
                outcome.bytesRemoved = unnamed.values.reduce(0, +)
                return
            }
            try await removeBatchOfChunks(&outcome)
        }
    }

    private mutating func removeBatchOfChunks(_ outcome: inout Outcome) async throws {
        // A locked manifest keeps its chunks, which need not be announced.
        try await spareChunksOfOtherManifests()
        let batch = Array(unnamed.keys.prefix(PruneNotice.maximumNames))
        guard !batch.isEmpty else { return }
        let deadline = ContinuousClock.now + PruneNotice.validity
        let notice = try await PruneNotice.write(batch, in: archive)
        let isBackupRunning: Bool
        do {
            // In this order a backup is seen either as unfinished or by its manifest.
            isBackupRunning = try await retention().isBackupUnfinished
            try await spareChunksOfOtherManifests()
            guard ContinuousClock.now < deadline else {
                throw CommandFailure("\(archive.location) responds too slowly to remove chunks safely: retry later")
            }
        } catch {
            try? await notice.end(in: archive)
            throw error
        }
        for name in batch where !isBackupRunning && ContinuousClock.now < deadline {
            guard let size = unnamed.removeValue(forKey: name) else { continue }
            if try await remove(archive.path(ofChunk: name), under: notice) {
                outcome.chunksRemoved += 1
                outcome.bytesRemoved += size
            } else {
                outcome.locked += 1
            }
        }
        try await notice.end(in: archive)
    }

    /// Returns false if the bucket protects the object. After another failure the notice stays, since the removal may
    /// be half done or still on its way, unless the store has plainly refused.
    private func remove(_ path: String, under notice: PruneNotice) async throws -> Bool {
        do throws(ObjectStoreError) {
            try await archive.store.remove(path)
            return true
        } catch {
            if error.isLock { return false }
            if error.code != nil, error.isDenial { try? await notice.end(in: archive) }
            throw error
        }
    }
}
