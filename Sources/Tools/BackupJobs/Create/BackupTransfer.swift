import Administration
import Backup
package import ClientAPI
import FoundationEssentials
package import NIOCore
package import ObjectStorage
import ProgramSupport
import SwiftProtobuf

/// Carries the files of a backup from a node to an archive. All of it is ciphertext here.
///
/// The nodes hear of a backup only after its files were listed and read back, because that makes older shares due.
package struct BackupTransfer {
    /// What one backup has written.
    package struct Written: Encodable, Sendable {
        package let backup: String
        @Nullable var time: String?
        let index: UInt64
        let keys: Int
        let resourceCounts: ResourceTally
        let chunks: Int
        var chunksWritten = 0
        var bytesWritten = 0
        /// False where the caller may only write at the shares' location.
        var sharesReadBack = true

        package var text: String {
            let summary =
                "backup \(backup): \(keys.counted("key")) up to entry \(index); \(chunksWritten) of "
                + "\(chunks.counted("chunk")) written, \(bytesWritten) bytes"
            let caveat = sharesReadBack ? "" : "; the shares were not read back, since their location is write-only"
            let others: String = resourceCounts.text.map { "; it also has \($0)" } ?? ""
            return summary + caveat + others
        }
    }

    let client: FailoverClient
    let archive: BackupArchive
    let timeout: TimeAmount
    /// Where the operator has specified the archive's location, such as `--to`.
    let setting: String

    init(_ client: FailoverClient, _ archive: BackupArchive, setting: String, timeout: TimeAmount) {
        self.setting = setting
        self.client = client
        self.archive = archive
        self.timeout = timeout
    }

    /// Opens both locations and makes one backup.
    ///
    /// - Parameter interval: that of a schedule in milliseconds, or zero. The nodes learn it before anything can fail,
    ///   so that they complain about a schedule that never succeeds.
    package static func backUp(
        _ placement: String, to location: ObjectLocation, setting: String, shares: ObjectLocation, interval: Int64,
        by client: FailoverClient, timeout: TimeAmount
    ) async throws -> Written {
        if interval > 0 {
            do throws(ClientError) {
                _ = try await client.backupSettings(of: placement, .declareBackupInterval) { $0.intervalMs = interval }
            } catch {
                guard error.code == .unsupported else { throw error }
                Console.complain(
                    "warning: the nodes run an older release, so they learn the interval only from the first "
                        + "successful backup")
            }
        }
        return try await BackupArchive.using(location, placement: placement) { archive in
            try await BackupArchive.usingShares(shares, placement: placement) {
                try await BackupTransfer(client, archive, setting: setting, timeout: timeout)
                    .create(shares: $0, interval: interval)
            }
        }
    }

    /// Writes the chunks that the archive lacks, then the shares, and last the manifest. A turnover or the loss of the
    /// node ends an attempt, and the next one goes on from the chunks that are there.
    func create(shares: BackupArchive, interval: Int64) async throws -> Written {
        let own = try await ownBackups()
        let present = await archive.tryToCompare(own, with: client).undecided(in: own)
        for _ in 0..<5 {
            do {
                return try await attempt(after: present, shares: shares, interval: interval)
            } catch let error as ClientError where [.generationConflict, .unreachable].contains(error.code) {
                try await Task.sleep(for: .seconds(1))
            }
        }
        return try await attempt(after: present, shares: shares, interval: interval)
    }

    /// The node lists the chunks of a large placement over many calls, so that none of them times out.
    private func begin(shares: BackupArchive) async throws -> Claviger_V1_BackupSession {
        var request = Claviger_V1_BeginBackupRequest()
        request.placement = archive.placement
        request.location = archive.location.description
        request.sharesLocation = shares.location.description
        request.manifestFormat = UInt32(BackupManifest.newestFormat)
        request.inSteps = true
        var begun: Claviger_V1_BackupSession = try await call(.beginBackup, request, node: nil)
        request.session = begun.session
        while begun.manifest.isEmpty, !request.session.isEmpty {
            begun = try await call(.beginBackup, request, node: begun.node)
        }
        return begun
    }

    private func attempt(after present: BackupCatalog, shares: BackupArchive, interval: Int64) async throws -> Written {
        let begun = try await begin(shares: shares)
        let manifest = try BackupManifest(file: Array(begun.manifest))
        try check(BackupSummary(manifest), follows: present)
        var written = Written(
            backup: manifest.id, time: Timestamp.text(manifest.time), index: manifest.index, keys: manifest.keys,
            resourceCounts: ResourceTally(begun.resources), chunks: manifest.chunks.count)
        var prunes = PruneWatch(archive, chunks: manifest.chunks)
        _ = try await prunes.wait()
        // Chunks that are there are read, since a new backup must not stand on a damaged one.
        try await store(archive.lacking(manifest.chunks), of: manifest, from: begun, counting: &written)
        for file in begun.shares {
            if try await !store(share: Array(file), in: shares) { written.sharesReadBack = false }
        }
        try await store(manifest: Array(begun.manifest), as: manifest.id)

        // A prune that reads the manifests from now on spares these chunks. An earlier one may have taken some.
        let contested = try await prunes.wait()
        let doubtful = Set(contested).union(try await unlisted(manifest.chunks))
        if !doubtful.isEmpty {
            try await store(archive.lacking(doubtful.sorted()), of: manifest, from: begun, counting: &written)
            if let name = try await unlisted(manifest.chunks).first { throw notKept("chunk \(name)", at: archive) }
        }
        var end = Claviger_V1_FinishBackupRequest()
        end.session = begun.session
        end.intervalMs = interval
        let _: Claviger_V1_ChunkResponse = try await call(.finishBackup, end, node: begun.node)
        return written
    }

    // MARK: - What the location has

    /// The latest of this federation's backups at the location. Throws if it has only another federation's.
    private func ownBackups() async throws -> BackupCatalog {
        let owner = BackupOwner(try await client.describeFederation())
        let cluster = owner.cluster
        var found = try await archive.latestCatalog()
        let foreign = found.backups.filter { $0.owner.copy == nil }.map(\.cluster).filter { $0 != cluster }
        if !found.backups.isEmpty, found.made(by: owner).backups.isEmpty {
            found = try await archive.catalog(latest: BackupArchive.maximumManifests)
        }
        guard let other = foreign.min() else { return found.made(by: owner) }
        let problem =
            "\(archive.location) has backups of placement \(archive.placement) of another federation, whose ID is "
            + "\(other)"
        guard found.clusters.contains(cluster) else {
            throw LastingFailure("\(problem): use a separate \(setting) for each federation")
        }
        // They are mixed already, and refusing would only end backups that have worked until now.
        Console.complain("warning: \(problem): use a separate \(setting) for each federation")
        return found.made(by: owner)
    }

    private func check(_ backup: BackupSummary, follows present: BackupCatalog) throws {
        switch BackupObstacle(to: backup, in: present) {
        case nil: return
        case .wouldBury(let newest):
            throw LastingFailure(
                "\(archive.location) has backup \(newest.id) with \(newest.keys.counted("key")), and placement "
                    + "\(archive.placement) does not descend from that backup: the placement was created again. "
                    + advice(for: newest, beside: backup, or: "Restore that backup with `claviger restore`"))
        case .isBehind(let ahead):
            throw LastingFailure(
                "\(archive.location) has backup \(ahead.id) at \(ahead.place), and placement \(archive.placement) is "
                    + "only at \(backup.place): the placement was created again, or was restored or recovered without "
                    + "that backup. " + advice(for: ahead, beside: backup, or: "Restore that backup"))
        }
    }

    /// Only a placement that marks its backups can merge or discard another one.
    private func advice(for other: BackupSummary, beside backup: BackupSummary, or unmarked: String) -> String {
        guard backup.trail != nil else { return "\(unmarked), or use another \(setting)" }
        let command = "claviger recover \(archive.placement) --backups \(archive.location)"
        let naming = other.trail == nil ? " and one of --from, --merge and --discard \(other.id)" : ""
        return "Restore, merge or discard that backup with `\(command)`\(naming), or use another \(setting)"
    }

    private func unlisted(_ chunks: [String]) async throws -> [String] {
        let listed = try await archive.chunkSizes()
        return chunks.filter { listed[$0] == nil }
    }

    // MARK: - Writing and reading back

    private func store(
        _ names: [String], of manifest: BackupManifest, from begun: Claviger_V1_BackupSession,
        counting written: inout Written
    ) async throws {
        var wanted = Set(names)
        for (number, name) in manifest.chunks.enumerated() where wanted.remove(name) != nil {
            var request = Claviger_V1_ChunkRequest()
            request.session = begun.session
            request.number = UInt32(number)
            let answer: Claviger_V1_ChunkResponse = try await call(.readChunk, request, node: begun.node)
            let chunk = Array(answer.chunk)
            guard BackupCipher.name(of: chunk) == name else {
                throw CommandFailure("node \(begun.node) sent a chunk that is not listed in its manifest")
            }
            try await archive.store.put(chunk, as: archive.path(ofChunk: name))
            guard try await archive.chunk(name) != nil else { throw notKept("chunk \(name)", at: archive) }
            written.chunksWritten += 1
            written.bytesWritten += chunk.count
        }
    }

    /// Returns false if the location does not let this caller read the share back.
    private func store(share file: [UInt8], in shares: BackupArchive) async throws -> Bool {
        let share = try EpochShare(file: file)
        try await shares.store.put(file, as: share.name)
        let stored: [UInt8]?
        do throws(ObjectStoreError) {
            stored = try await shares.store.get(share.name, limit: EpochShare.sizeLimit)
        } catch {
            guard error.isDenial else { throw error }
            return false
        }
        // A backup at the same time writes the same share in other bytes.
        guard let read = stored.flatMap({ try? EpochShare(file: $0) }), read.name == share.name, read.isWhole else {
            throw notKept("a share of epoch \(share.label.epoch.number)", at: shares)
        }
        return true
    }

    private func store(manifest file: [UInt8], as id: String) async throws {
        guard try await archive.file(ofManifest: id) == nil else {
            // A clock that was set back gives a date twice. The next attempt has another.
            throw ClientError(.generationConflict, "\(archive.location) already has a different backup named \(id)")
        }
        try await archive.store.put(file, as: archive.path(ofManifest: id))
        guard try await archive.file(ofManifest: id) == file,
            try await archive.listing().contains(where: { $0.id == id })
        else { throw notKept("the manifest of backup \(id)", at: archive) }
    }

    private func notKept(_ what: String, at place: BackupArchive) -> LastingFailure {
        LastingFailure(
            "\(place.location) accepted \(what), but does not list or return it. The backup does not count: check that "
                + "the location is a bucket or a directory, and that no proxy answers in its place")
    }

    private func call<Response: Message>(
        _ method: BackupMethod, _ request: some Message, node: String?
    ) async throws -> Response {
        let watch = SessionWatch.start(of: node, client, timeout: timeout)
        defer { watch?.cancel() }
        do throws(ClientError) {
            return try await client.call(method, request, node: node, placement: archive.placement, timeout: timeout)
        } catch {
            // The node has lost the session, as in a restart. Another attempt begins a new one.
            guard error.code == .keyNotFound, node != nil else { throw error }
            throw ClientError(.generationConflict, error.message)
        }
    }
}
