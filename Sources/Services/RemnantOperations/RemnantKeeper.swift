import Audit
package import Backup
import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
package import Raft
package import ServiceCore
import Synchronization

/// Keeps the rows of a replica that loses to another history, until the placement itself says that it contains them,
/// or has merged or discarded them. The rules are in `docs/design/recovery.md`.
package final class RemnantKeeper: Sendable {
    private struct Review {
        var report: RemnantReport
        /// Nil if the files are to be read.
        var contents: RemnantFiles.Contents?
        var dueAt = ContinuousClock.now
    }

    /// How long a remnant waits for its next review at least.
    private static let shortPause = Duration.seconds(1)
    /// The same at most, and how long a remnant that could not be written or read waits for the next attempt.
    private static let longPause = Duration.seconds(15)
    /// A review is followed by a pause of so many times its length, so that a large remnant keeps no holder busy.
    private static let pauseFactor = 10

    let core: NodeCore
    let files: RemnantFiles
    private let transfer: RemnantTransfer
    private let observe: @Sendable (KMSError) -> Void
    private let reviews = Mutex<[RemnantName: Review]>([:])
    /// By remnant: when a caller has last asked for a review that has not ended yet.
    private let demands = Mutex<[RemnantName: ContinuousClock.Instant]>([:])
    /// By erased remnant: when the placement has first confirmed that.
    private let confirmedErasures = Mutex<[RemnantName: ContinuousClock.Instant]>([:])
    private let failedWrites = Mutex<[PlacementName: (error: KMSError, until: ContinuousClock.Instant)]>([:])
    private let lastTurn = Mutex<Task<Void, Never>?>(nil)
    private let trigger = Trigger()

    package init(core: NodeCore, store: RemnantStore, keys: NodeKeys, observe: @escaping @Sendable (KMSError) -> Void) {
        self.core = core
        self.observe = observe
        files = RemnantFiles(store: store, core: core)
        transfer = RemnantTransfer(core: core, store: store, keys: keys)
        VerdictCall.call.serve(at: core)
        ErasureCall.call.serve(at: core)
        serveLeftovers()
    }

    // MARK: Keeping

    /// Returns when a remnant has the rows of this node's replica, and was read back. Until then they must stay.
    package func keep(_ group: GroupID, of placement: PlacementName) async throws(KMSError) {
        // Each attempt reads and writes all rows, and a full disk does not mend itself.
        if let failed = failedWrites.withLock({ $0[placement] }), .now < failed.until { throw failed.error }
        do {
            try await inTurn { [self] in try await write(group, of: placement) }
            failedWrites.withLock { $0[placement] = nil }
            trigger.fire()
        } catch {
            let failure = KMSError(
                .internalError,
                "the rows of placement \(placement) stay at node \(core.node), because no remnant of them could be "
                    + "written: check the free space in its data directory, and see its log", cause: error)
            failedWrites.withLock { $0[placement] = (failure, .now + Self.longPause) }
            throw failure
        }
    }

    private func write(_ group: GroupID, of placement: PlacementName) async throws {
        let state = try await core.cluster.inspect(group) { store in
            Result { try ReplicaState(of: group, in: store) }
        }.get()
        let written = try await offload(for: placement) { [epochs = core.materials.epochs] in
            try $0.write(state, of: placement, group: group, epochs: epochs)
        }
        guard let name = written?.name else { return }
        try await record(.remnantWritten(id: name.id), in: placement)
        // The question puts it on the placement's record before this node is a holder again. Reviews repeat that.
        let remnant = try await offload(for: placement) { try $0.store.open(name) }
        let source = remnant.source(named: SourceName(remnant: name.id, at: core.node))
        let outline = RemnantFiles.Contents(manifest: remnant.manifest, source: source, versions: [])
        _ = await VerdictCall.ask(about: outline, of: placement, from: core)
    }

    // MARK: Reading

    /// Opens a remnant of this or another node at a holder. A placement with a majority then has it on record.
    package func open(_ name: SourceName, of placement: PlacementName) async throws(KMSError) -> RemnantReader {
        let (reader, owner) = try await transfer.open(name, of: placement)
        if let runtime = try? await core.confirmedRuntime(of: placement) {
            try await core.note(reader.source, of: owner, at: runtime)
        }
        return reader
    }

    // MARK: Asking

    /// What is on the disk now, with the result of each one's last review.
    package func reports() throws -> [RemnantReport] {
        let known = reviews.withLock { $0.mapValues(\.report) }
        return try files.store.list().map { known[$0] ?? RemnantReport($0) }
    }

    /// Reviews the remnants of one placement or of all, so that a caller sees the effect of its last command. A review
    /// that takes longer than `patience` goes on by itself.
    package func review(of placement: PlacementName? = nil, within patience: Duration) async {
        let names = ((try? files.store.list()) ?? []).filter { $0.placement == placement?.rawValue ?? $0.placement }
        guard !names.isEmpty else { return }
        let asked = ContinuousClock.now
        demands.withLock { demands in for name in names { demands[name] = asked } }
        trigger.fire()
        let isPending = { self.demands.withLock { demands in names.contains { demands[$0] != nil } } }
        while isPending(), .now - asked < patience, !Task.isCancelled { try? await Task.sleep(for: .milliseconds(10)) }
    }

    /// The placements whose rows wait for a remnant that cannot be written. Rows that still wait are tried again soon
    /// after the pause, so an older failure is over.
    package var unwritten: [PlacementName] {
        failedWrites.withLock { $0.filter { .now < $0.value.until + Self.longPause }.keys.sorted() }
    }

    /// Whether this node's disk can still open keys of the placement without a replica. True in doubt.
    package func hasRemnant(of placement: PlacementName) -> Bool {
        (try? files.store.list())?.contains { $0.placement == placement.rawValue } ?? true
    }

    // MARK: Erasing

    /// Reviews the remnants until cancelled.
    package func run() async {
        await trigger.run(pause: .milliseconds(100)) { _ in
            do {
                return try await inTurn { [self] in try await reviewAll() }
            } catch {
                if !Task.isCancelled { observe(KMSError(.internalError, "a remnant cannot be reviewed", cause: error)) }
                return .after(Self.longPause)
            }
        }
    }

    private func reviewAll() async throws -> NextPass {
        let names = try files.store.list()
        reviews.withLock { reviews in reviews = reviews.filter { names.contains($0.key) } }
        demands.withLock { demands in demands = demands.filter { names.contains($0.key) } }
        for name in names where !Task.isCancelled {
            let last = reviews.withLock { $0[name] } ?? Review(report: RemnantReport(name))
            let began = ContinuousClock.now
            guard last.dueAt <= began || demands.withLock({ $0[name] != nil }) else { continue }
            let next = try await review(after: last)
            reviews.withLock { $0[name] = next }
            demands.withLock { if $0[name] ?? began <= began { $0[name] = nil } }
        }
        // These come last, because receipts stop waiting for a node once none of its remnants is on record.
        let next = try await reportErasures()
        let dueAt = reviews.withLock { $0.values.map(\.dueAt).min() }
        return next.or(dueAt.map { .after(max(.zero, $0 - .now)) } ?? .settled)
    }

    /// Nil if the remnant was erased.
    private func review(after last: Review) async throws -> Review? {
        let name = last.report.name
        let placement = try PlacementName(name.placement)
        var next = last
        let contents = if let known = last.contents { known } else { try await read(&next, of: placement) }
        let isReadable = contents.manifest != nil
        let began = ContinuousClock.now
        guard let (verdict, root) = await VerdictCall.ask(about: contents, of: placement, from: core) else {
            next.dueAt = .now + (isReadable ? Self.shortPause : Self.longPause)
            return next
        }
        // Nobody knows which versions an unreadable remnant has, so only an operator can give it up.
        let counts = isReadable || verdict.state == .discarded
        if counts, verdict.allowsErasure {
            try wipeEpochKeys(outlasting: name, of: placement)
            try await record(.remnantErased(id: name.id), in: placement)
            try await offload(for: placement) { try $0.store.eraseAndRemember(name) }
            return nil
        }
        if counts { next.report.take(verdict, ofTrailFrom: root) }
        let pause = max(Self.shortPause, (.now - began) * Self.pauseFactor)
        next.dueAt = .now + (counts ? min(pause, Self.longPause) : Self.longPause)
        return next
    }

    /// Publishes what the files say at once, because no verdict may come for long.
    private func read(_ review: inout Review, of placement: PlacementName) async throws -> RemnantFiles.Contents {
        let name = review.report.name
        let contents: RemnantFiles.Contents
        do {
            contents = try await offload(for: placement) { try $0.read(name) }
            review.contents = contents
        } catch {
            try Task.checkCancellation()
            observe(KMSError(.internalError, "remnant \(name) cannot be read", cause: error))
            contents = files.describeUnreadable(name)
        }
        review.report.standing = contents.manifest == nil ? .unreadable : .notCompared
        review.report.manifest = contents.manifest
        review.report.digest = contents.source.digest
        reviews.withLock { [review] in $0[name] = review }
        return contents
    }

    /// Each is reported once more after a pause, because a holder that has just opened it may record it again.
    private func reportErasures() async throws -> NextPass {
        var next = NextPass.settled
        for name in try files.store.erased() where !Task.isCancelled {
            let confirmedAt = confirmedErasures.withLock { $0[name] }
            if let confirmedAt, .now < confirmedAt + Self.longPause {
                next = next.or(.after(confirmedAt + Self.longPause - .now))
            } else if await ErasureCall.report(name, from: core) {
                if confirmedAt != nil { try files.store.forget(name) }
                confirmedErasures.withLock { $0[name] = confirmedAt == nil ? .now : nil }
                next = next.or(.after(Self.longPause))
            } else {
                next = next.or(.after(Self.shortPause))
            }
        }
        return next
    }

    // MARK: Steps

    /// Runs one write or review at a time, so that no remnant is erased while a write relies on it.
    private func inTurn<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        let task = lastTurn.withLock { last in
            let task = Task { [before = last] in
                await before?.value
                return try await body()
            }
            last = Task { _ = await task.result }
            return task
        }
        return try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }

    private func offload<Value: Sendable>(
        for placement: PlacementName, _ work: @escaping @Sendable (RemnantFiles) throws -> Value
    ) async throws -> Value {
        try await WorkerPool.walks.run(for: nil, in: placement) { [files] _ in Result { try work(files) } }.get()
    }

    func record(_ effect: RestoreEffect, in placement: PlacementName) async throws(KMSError) {
        try await core.serve(.manageNodes, in: core.ownContext) { call in
            call.record.decision = .allow
            call.record.placement = placement.rawValue
            call.record.effect = .restore(effect)
        }
    }
}
