import Audit
import Backup
import Bytes
import Cluster
import KeyCrypto
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Storage
import Topology

/// Makes backups. A node writes none itself: it hands ciphertext to a caller, who stores it.
package final class BackupService: Sendable {
    /// What a caller stores besides the chunks.
    package struct Plan: Sendable {
        package let session: [UInt8]
        /// This and what follows are empty until all chunks are listed.
        package var manifest: [UInt8] = []
        package var shares: [[UInt8]] = []
        /// How many resources the backup has, by the name of their kind.
        package var resources: [String: Int] = [:]
    }

    private struct Source: Sendable {
        let runtime: PlacementRuntime
        let epoch: EpochNumber
        let record: NewestBackup
        let resources: [String: Int]
        var listing: BackupListing
        /// Each is encrypted to its custodian.
        var shares: [[UInt8]] = []
        var summary = AuditEffect.empty
        var issuedAt: Int64 = 0
    }

    /// A placement as of one entry.
    private struct Contents: Sendable {
        let image: KeyImage
        let bodies: SnapshotBodySource?
        let resources: [String: Int]
    }

    /// How long the listing of chunks keeps a thread at a time.
    package static let step = Duration.seconds(2)
    /// What a chunk counts for among the slow operations.
    private static let chunkCost = 8

    private let core: NodeCore
    private let federation: FederationBackup
    private let sessions = Sessions<Source>()
    private let dates = BackupDates()

    package init(core: NodeCore, federation: FederationBackup) {
        self.core = core
        self.federation = federation
    }

    /// Ends forgotten sessions until cancelled.
    package func run() async { await repeatUntilCancelled(every: .seconds(60)) { sessions.closeIdle() } }

    /// Takes an image of all that was acknowledged before the call, and issues the shares that open it.
    /// `manifestFormat` is the highest one that the caller reads. With a `step`, the call lists chunks for only that
    /// long, and `continueListing` does the rest.
    package func begin(
        _ placement: String, to location: String, shares: String, manifestFormat: Int, step: Duration? = nil,
        in context: RequestContext
    ) async throws(KMSError) -> Plan {
        try await core.serve(.createBackup, in: context) { call in
            let time = core.wallClock()
            let runtime = try await core.admitToPlacement(placement, call: &call)
            guard await core.cluster.inspect(runtime.group, { $0.areRowsChecked }) else {
                throw KMSError(.overloaded, "this node is still checking its rows after a start")
            }
            let contents = try await self.contents(of: runtime)
            let image = contents.image
            let epochs = try needed(by: image, of: runtime)
            for place in [location, shares] { try check(place, for: image, in: context) }
            let keys = try epochs.map { try core.materials.epochKey($0.number, at: runtime) }
            var manifest = manifest(of: image, at: runtime, epochs: epochs)
            let place = image.holders.firstIndex { $0.node == core.node } ?? 0
            manifest.time = dates.take(at: time, place: place, among: image.holders.count)
            if manifestFormat >= 2, runtime.view.featureLevel >= FeatureLevel.safeRestores {
                manifest.format = 2
                manifest.generation = image.placement?.generation ?? 0
                manifest.sharesLocation = shares
                manifest.founding = image.epochs.first.map { Hexadecimal.encode($0.keyCheckValue) }
            }
            if manifestFormat >= 3, image.history.trail.end != nil {
                manifest.format = 3
                manifest.trail = image.history.trail
            }
            try markCopy(&manifest)
            call.record.effect = .backup(.begun(backup: manifest.id, location: location, sharesLocation: shares))
            let issue = BackupCommand.issueShares(
                epochs.map(\.number), custodians: manifest.custodians, locations: [location, shares])
            try await core.proposer.propose(.backup(issue), idempotencyKey: [], call: &call)
            let issued = runtime.view.image()
            let runs = try await Self.offload(to: .walks, for: runtime) {
                BackupRuns(of: image, issued: issued, bodies: contents.bodies)
            }
            let escrows = issued.escrows.filter { epochs.map(\.keyCheckValue).contains($0.checkValue) }
            let issuedAt = escrows.map(\.lastBackupAt).min() ?? 0
            if manifest.format >= 3, issuedAt > manifest.time { manifest.clock = min(issuedAt, Milliseconds.latest) }
            let part = await federationPart(of: &manifest)
            var source = Source(
                runtime: runtime, epoch: epochs[epochs.count - 1].number,
                record: Self.record(of: image, epochs: epochs), resources: contents.resources,
                listing: BackupListing(manifest, of: BackupPlaintexts(federation: part.plaintexts, runs: runs)))
            source.issuedAt = issuedAt
            source.summary = .backup(
                .finished(
                    backup: manifest.id, keys: manifest.keys, location: location,
                    hasConfirmedRevocations: part.isConfirmed))
            source.shares = try self.shares(of: keys, for: manifest, image: image, issued: issued)
            let cipher = BackupCipher(epochKey: keys[keys.count - 1])
            repeat {
                try await Self.list(&source, for: step ?? Self.step, under: cipher)
            } while step == nil && !source.listing.isComplete
            let plan = try Self.plan(of: source, as: core.randomBytes(16), under: cipher)
            sessions.open(source, as: plan.session, for: context)
            return plan
        }
    }

    /// Without its mark, the backup of a copy would pass for the newest one of the original.
    private func markCopy(_ manifest: inout BackupManifest) throws(KMSError) {
        manifest.copy = core.directory.state.cluster?.copyMark
        guard manifest.copy != nil, manifest.format < 3 else { return }
        throw KMSError(
            .unsupported,
            "this federation is a copy, and only manifests of format 3 say so: use the command line of 0.4 or later")
    }

    /// Lists further chunks of a backup that `begin` has left without a manifest.
    package func continueListing(
        _ session: [UInt8], step: Duration, in context: RequestContext
    ) async throws(KMSError) -> Plan {
        try await core.serve(.createBackup, in: context) { call in
            var source = try authorized(session, call: &call)
            let cipher = try self.cipher(of: source)
            try await Self.list(&source, for: step, under: cipher)
            let listing = source.listing
            sessions.replace(session, with: source, where: { $0.listing.listedRuns < listing.listedRuns })
            call.record.effect = .read(.backupChunks(backup: listing.manifest.id, count: listing.manifest.chunks.count))
            return try Self.plan(of: source, as: session, under: cipher)
        }
    }

    /// The rows in memory, and the stored bodies as of the same entry. The shard applies nothing between the two.
    private func contents(of runtime: PlacementRuntime) async throws -> Contents {
        let taken = await core.cluster.inspect(runtime.group) { store in
            let image = runtime.view.image()
            let snapshot = Result { image.hasStoredBodies ? try store.snapshot(of: runtime.group) : nil }
            return (image: image, snapshot: snapshot, resources: runtime.view.backedUpResourceCounts)
        }
        var bodies: SnapshotBodySource?
        if let snapshot = try taken.snapshot.get() {
            bodies = try await Self.offload(to: .walks, for: runtime) { try SnapshotBodySource(snapshot) }
        }
        return Contents(image: taken.image, bodies: bodies, resources: taken.resources)
    }

    /// Notes the federation's chunks in a manifest that has room for them. `isConfirmed` is for the audit record.
    private func federationPart(
        of manifest: inout BackupManifest
    ) async -> (plaintexts: [[UInt8]], isConfirmed: Bool) {
        guard manifest.format >= 2 else { return ([], true) }
        let part = await federation.chunks()
        manifest.federationChunks = part.plaintexts.count
        return (part.plaintexts, part.isConfirmed)
    }

    private static func list(_ source: inout Source, for time: Duration, under cipher: BackupCipher) async throws {
        let listing = source.listing
        let runtime = source.runtime
        source.listing = try await offload(to: .walks, for: runtime) { try listing.continued(for: time, under: cipher) }
        // A row that cannot be read would be missing from the backup.
        if let damage = runtime.view.damage { throw KMSError(.corruption, damage) }
    }

    private static func plan(of source: Source, as session: [UInt8], under cipher: BackupCipher) throws -> Plan {
        guard source.listing.isComplete else { return Plan(session: session) }
        return Plan(
            session: session, manifest: try source.listing.manifest.sealed(by: cipher), shares: source.shares,
            resources: source.resources)
    }

    /// Runs work on no thread that serves calls, and throws its error as it is.
    private static func offload<Value: Sendable>(
        to pool: WorkerPool, for runtime: PlacementRuntime, cost: Int = 1,
        _ work: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        let result = try await pool.run(for: nil, in: runtime.name, cost: cost) { _ in
            Result<Value, any Error> { try work() }
        }
        return try result.get()
    }

    /// The key is not kept with the session, since it must go with its wipe.
    private func cipher(of source: Source) throws(KMSError) -> BackupCipher {
        guard let key = try? core.materials.epochKey(source.epoch, at: source.runtime) else {
            throw KMSError(.generationConflict, "the epoch turned over during the backup: retry the backup")
        }
        return BackupCipher(epochKey: key)
    }

    /// A chunk as it is stored, by its place in the manifest.
    package func chunk(_ number: Int, of session: [UInt8], in context: RequestContext) async throws(KMSError) -> [UInt8]
    {
        try await core.serve(.createBackup, in: context) { call in
            let source = try listed(session, call: &call)
            let count = source.listing.manifest.chunks.count
            guard (0..<count).contains(number) else {
                throw KMSError(.invalidRequest, "the backup has \(count) chunks")
            }
            let cipher = try self.cipher(of: source)
            let chunk: [UInt8] = try await Self.offload(to: .operations, for: source.runtime, cost: Self.chunkCost) {
                try cipher.seal(source.listing.plaintext(ofChunk: number))
            }
            call.record.effect = .read(.backupChunk(number))
            call.record.bytesOut = UInt64(chunk.count)
            return chunk
        }
    }

    /// Takes the caller's word that the backup is stored. `interval` is that of a schedule, or zero.
    package func finish(_ session: [UInt8], interval: Int64, in context: RequestContext) async throws(KMSError) {
        try await core.serve(.createBackup, in: context) { call in
            let source = try listed(session, call: &call)
            call.record.effect = source.summary
            let command: BackupCommand =
                source.runtime.view.featureLevel >= FeatureLevel.safeRestores
                ? .recordBackup(source.record, issuedAt: source.issuedAt, interval: interval)
                : .completeBackup(issuedAt: source.issuedAt, interval: interval)
            try await core.proposer.propose(.backup(command), idempotencyKey: session, call: &call)
            sessions.close(session)
        }
    }

    private func listed(_ session: [UInt8], call: inout Call) throws(KMSError) -> Source {
        let source = try authorized(session, call: &call)
        guard source.listing.isComplete else {
            throw KMSError(.invalidRequest, "the backup has no manifest yet: repeat BeginBackup with its session")
        }
        return source
    }

    private func authorized(
        _ session: [UInt8], call: inout Call
    ) throws(KMSError) -> Source {
        let source = try sessions.find(session, for: call.context)
        call.resume(at: source.runtime)
        try core.authorize(AccessTarget(placement: source.runtime.name), call: &call)
        return source
    }

    /// An image is later than the backup that it has on record. That one can seem further only if a restore has brought
    /// it from a history whose restores were not counted, and it must not keep new backups from counting.
    private static func record(of image: KeyImage, epochs: [Epoch]) -> NewestBackup {
        let position = HistoryPosition(
            generation: image.placement?.generation ?? 0, term: image.position.term.rawValue,
            index: image.position.index.rawValue)
        return NewestBackup(
            position: max(position, image.backupSettings.newest?.position ?? position),
            epochKeys: epochs.map(\.keyCheckValue))
    }

    /// The epochs whose keys open the image; the current one is the last.
    private func needed(by image: KeyImage, of runtime: PlacementRuntime) throws(KMSError) -> [Epoch] {
        try FeatureLevel.require(FeatureLevel.keyLifecycle, inForce: runtime.view.featureLevel)
        if let damage = runtime.view.damage { throw KMSError(.corruption, damage) }
        guard !image.backupSettings.custodians.isEmpty else {
            throw KMSError(
                reason: .noCustodians,
                "placement \(runtime.name) has no custodians, so nobody could open a backup: name them with "
                    + "`claviger backup custodians`")
        }
        let epochs = image.epochs.filter { $0.state == .active && $0.isNeeded }
        guard !epochs.isEmpty else { throw KMSError(.sealed, "placement \(runtime.name) has no active epoch key yet") }
        return epochs
    }

    /// A location counts if an operator has signed for it, or if it is a directory of a caller whose certificate puts
    /// it into a region of the placement.
    private func check(_ location: String, for image: KeyImage, in context: RequestContext) throws(KMSError) {
        guard !image.backupSettings.destinations.contains(where: { $0.covers(location) }) else { return }
        let region = (try? SPIFFEID(context.principal))?.backupRegion.flatMap(core.directory.state.region(named:))
        guard let placement = image.placement?.placement, let region, location.hasPrefix("file://") else {
            throw KMSError(
                .sovereigntyViolation,
                "the jurisdiction of \(location) is unknown: an operator must declare it with `claviger backup "
                    + "destination`")
        }
        guard placement.permits(region: region) else {
            throw KMSError(.sovereigntyViolation, "region \(region.name) is outside placement \(placement.name)")
        }
    }

    private func manifest(of image: KeyImage, at runtime: PlacementRuntime, epochs: [Epoch]) -> BackupManifest {
        var manifest = BackupManifest()
        manifest.cluster = Hexadecimal.encode(core.clusterID)
        manifest.placement = runtime.name.rawValue
        manifest.jurisdictions = image.placement?.placement.allowedJurisdictions ?? []
        manifest.node = core.node
        manifest.group = runtime.group.rawValue
        manifest.keys = image.backedUpKeyCount
        manifest.term = image.position.term.rawValue
        manifest.index = image.position.index.rawValue
        manifest.custodians = image.backupSettings.custodians.map(\.principal)
        manifest.required = Int(image.backupSettings.required)
        manifest.epochs = epochs.map { .init(number: $0.number.rawValue, checkValue: $0.keyCheckValue) }
        return manifest
    }

    private func shares(
        of keys: [SharedSecret], for manifest: BackupManifest, image: KeyImage, issued: KeyImage
    ) throws -> [[UInt8]] {
        try zip(keys, manifest.epochs).flatMap { key, epoch in
            let escrow = issued.escrows.first { Hexadecimal.encode($0.checkValue) == epoch.checkValue }
            return try EpochShare.issue(
                key, of: epoch, for: manifest, publicKeys: image.backupSettings.custodians.map(\.publicKey),
                wipeAfter: escrow?.wipeAfter ?? manifest.time
            ).map { try $0.file() }
        }
    }
}
