import Audit
package import Backup
import Cluster
package import KeyModel
import KeyReplication
package import Peering
package import Raft
package import ServiceCore
import Synchronization

extension PeerService {
    /// Asks a node how many remnants of a placement it keeps.
    package static let remnantCount = PeerService(rawValue: 27)
}

/// How a remnant stands to its placement.
package enum RemnantStanding: Hashable, Sendable {
    /// No holder has given a verdict since the node started.
    case notCompared
    /// It has so many versions that the placement does not know.
    case source(keyVersions: Int, secretVersions: Int)
    /// The placement knows all its versions, but is not open or lacks a voter.
    case awaitsFullStrength
    case unreadable

    fileprivate init(_ verdict: RemnantVerdict) {
        let ofKeys = verdict.unknown.count(where: \.isOfKey)
        self =
            verdict.unknown.isEmpty
            ? .awaitsFullStrength : .source(keyVersions: ofKeys, secretVersions: verdict.unknown.count - ofKeys)
    }
}

/// Keeps the rows of a replica that loses to another history, until the placement itself says that it has all their
/// keys and secrets. The rules are in `docs/design/recovery.md`.
package final class RemnantKeeper: Sendable {
    private struct Review {
        var standing = RemnantStanding.notCompared
        /// The versions that the placement did not know last time. Nil if all are to be read and asked about.
        var open: RemnantFiles.Contents?
        var dueAt = ContinuousClock.now
    }

    /// How long a remnant waits for its next review while the placement is on its way to full strength.
    private static let shortPause = Duration.seconds(1)
    /// The same for a remnant that waits for an operator, and for the next attempt to write one.
    private static let longPause = Duration.seconds(15)

    private let core: NodeCore
    private let files: RemnantFiles
    private let observe: @Sendable (KMSError) -> Void
    private let reviews = Mutex<[RemnantName: Review]>([:])
    private let failedWrites = Mutex<[PlacementName: (error: KMSError, until: ContinuousClock.Instant)]>([:])
    private let lastTurn = Mutex<Task<Void, Never>?>(nil)
    private let trigger = Trigger()

    package init(core: NodeCore, store: RemnantStore, observe: @escaping @Sendable (KMSError) -> Void) {
        self.core = core
        self.observe = observe
        files = RemnantFiles(store: store, core: core)
        VerdictCall.serve(at: core)
        core.cluster.network.serve(.remnantCount) { [weak self] _, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            var reader = try PeerBodyReader(body)
            let placement = try PlacementName(try reader.text(limit: 64))
            try reader.finish()
            return PeerBodyWriter(numbers: [UInt64(try await countAfterReview(of: placement))]).bytes
        }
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
        let written = try await offload(for: placement) { try $0.write(state, of: placement, group: group) }
        guard let written else { return }
        try await record(.remnantWritten(id: written.id), in: placement)
    }

    // MARK: Asking

    /// What is on the disk now, with the result of each one's last review.
    package func standings() throws -> [(name: RemnantName, standing: RemnantStanding)] {
        let known = reviews.withLock { $0.mapValues(\.standing) }
        return try files.store.list().map { ($0, known[$0] ?? .notCompared) }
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

    /// Whether the node says that it keeps a remnant of the placement. One that is down, or older, says nothing.
    package func isReported(by node: String, of placement: PlacementName) async -> Bool {
        if node == core.node { return (try? await countAfterReview(of: placement)) != 0 }
        guard let replica = core.directory.state.nodes.first(where: { $0.name == node })?.replica else { return false }
        let answer = try? await core.cluster.network.call(
            .remnantCount, on: ReplicaID(replica), body: PeerBodyWriter(placement).bytes, timeout: .seconds(5))
        guard let answer, var reader = try? PeerBodyReader(answer) else { return false }
        return (try? reader.number()) != 0
    }

    /// An operator's next command must not fail for a remnant that the next review would erase. A review that takes
    /// longer goes on by itself, because silence would pass for having no remnant.
    private func countAfterReview(of placement: PlacementName) async throws -> Int {
        let names = { try self.files.store.list().filter { $0.placement == placement.rawValue } }
        let asked = ContinuousClock.now
        let present = try names()
        reviews.withLock { reviews in for name in present { reviews[name, default: Review()].dueAt = asked } }
        trigger.fire()
        let isPending = { self.reviews.withLock { reviews in present.contains { reviews[$0]?.dueAt == asked } } }
        while isPending(), .now - asked < .seconds(3) { try await Task.sleep(for: .milliseconds(20)) }
        // A fenced replica is about to become one.
        return try names().count + (core.placements[placement]?.status.isFenced == true ? 1 : 0)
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
        for name in names where !Task.isCancelled {
            let last = reviews.withLock { $0[name] } ?? Review()
            guard last.dueAt <= .now else { continue }
            let next = try await review(name, after: last)
            reviews.withLock { $0[name] = next }
        }
        let dueAt = reviews.withLock { $0.values.map(\.dueAt).min() }
        return dueAt.map { .after(max(.zero, $0 - .now)) } ?? .settled
    }

    /// Nil if the remnant was erased.
    private func review(_ name: RemnantName, after last: Review) async throws -> Review? {
        let placement = try PlacementName(name.placement)
        let asked: RemnantFiles.Contents
        do {
            asked = if let open = last.open { open } else { try await offload(for: placement) { try $0.read(name) } }
        } catch {
            if Task.isCancelled { return last }
            observe(KMSError(.internalError, "remnant \(name) cannot be read", cause: error))
            return Review(standing: .unreadable, dueAt: .now + Self.longPause)
        }
        // A fenced node keeps everything as it is.
        guard core.cluster.fence == nil,
            let verdict = await VerdictCall.ask(
                about: asked.versions, of: placement, under: asked.manifest.jurisdictions, from: core)
        else {
            let standing = last.standing == .unreadable ? .notCompared : last.standing
            return Review(standing: standing, open: asked, dueAt: .now + Self.shortPause)
        }
        guard verdict.allowsErasure else {
            let open = RemnantFiles.Contents(manifest: asked.manifest, versions: verdict.unknown)
            let pause = verdict.unknown.isEmpty ? Self.shortPause : Self.longPause
            return Review(standing: RemnantStanding(verdict), open: open, dueAt: .now + pause)
        }
        // The placement may have been recovered again since it knew the other versions.
        if last.open != nil { return try await review(name, after: Review(standing: last.standing)) }
        try await record(.remnantErased(id: name.id), in: placement)
        try await offload(for: placement) { try $0.store.erase(name) }
        return nil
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

    private func record(_ effect: RestoreEffect, in placement: PlacementName) async throws(KMSError) {
        try await core.serve(.manageNodes, in: core.ownContext) { call in
            call.record.decision = .allow
            call.record.placement = placement.rawValue
            call.record.effect = .restore(effect)
        }
    }
}
