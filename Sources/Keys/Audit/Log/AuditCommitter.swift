import Synchronization
import Telemetry

/// The commit thread's own state: the open file, the head of the chain, and whether the disk takes records.
final class AuditCommitter {
    private let configuration: AuditConfiguration
    private let health: AuditHealth
    private var store: AuditStore
    /// Why nothing is taken at present. A fatal one stays.
    private var failure: AuditFailure?
    /// Records refused since the log began to fail: the first record after the recovery tells their number.
    private var refused: UInt64 = 0
    /// Commits before this `MonotonicTime` rely on the last look at the free space.
    private var nextSpaceCheck = Int64.min

    init(_ configuration: AuditConfiguration, health: AuditHealth) throws(AuditError) {
        self.configuration = configuration
        self.health = health
        do {
            self.store = try AuditStore(configuration)
        } catch {
            if let error = error as? AuditError { throw error }
            if case .fatal(let reason) = AuditFailure(error) {
                throw .damaged(path: configuration.directory, reason: reason)
            }
            throw AuditFailure(error).error
        }
        health.sequence.store(store.head.sequence, ordering: .relaxed)
    }

    /// Serves the queue until it is closed and drained.
    func run(_ queue: AuditQueue) {
        var lastProbe = MonotonicTime.now()
        while true {
            let isTroubled = failure != nil || health.wasSlow.load(ordering: .relaxed)
            guard let batches = queue.take(timeout: isTroubled ? configuration.probeInterval : nil) else { break }
            if !batches.isEmpty { commit(batches) }
            guard failure != nil else {
                // A commit has just shown how fast the disk is; without one, the disk is asked.
                if batches.isEmpty, health.wasSlow.load(ordering: .relaxed) { measure() }
                continue
            }
            let isDue = MonotonicTime.now() - lastProbe >= configuration.probeInterval.nanoseconds
            if isTroubled, batches.isEmpty || isDue {
                lastProbe = MonotonicTime.now()
                probe()
            }
        }
        store.close()
    }

    /// One transaction for everything that waited, then the completions.
    private func commit(_ batches: [AuditQueue.Batch]) {
        if let failure { return refuse(batches, failure.error) }
        var rows = AuditRows(after: store.head, capacity: batches.reduce(0) { $0 + $1.count })
        let heads = batches.map { batch in
            for record in batch.records { rows.append(record) }
            for record in batch.encoded { rows.append(record) }
            return rows.head
        }
        guard write(rows) else { return refuse(batches, failure?.error ?? .unavailable("the commit failed")) }
        for (batch, head) in zip(batches, heads) { batch.completion(.success(head)) }
        for observer in health.observers.withLock({ $0 }) {
            for batch in batches where !batch.records.isEmpty { observer(batch.records) }
        }
        maintain()
    }

    private func refuse(_ batches: [AuditQueue.Batch], _ error: AuditError) {
        for batch in batches {
            refused += UInt64(batch.count)
            health.refused.add(UInt64(batch.count))
            batch.completion(.failure(error))
        }
    }

    /// Makes the rows durable. False where they are not, with `failure` set.
    private func write(_ rows: AuditRows) -> Bool {
        guard rows.count > 0 else { return true }
        health.commitBegins()
        do {
            if MonotonicTime.now() >= nextSpaceCheck { try requireSpace() }
            try store.append(rows)
            health.commitEnded(records: rows.count, head: store.head)
            return true
        } catch {
            health.commitEnded(records: 0, head: nil)
            fail(AuditFailure(error))
            return false
        }
    }

    /// Moves the WAL into the file and begins the next file when it is time, after the replies have left.
    private func maintain() {
        do {
            try store.maintain(closing: health.fileToClose.load(ordering: .relaxed))
        } catch {
            fail(AuditFailure(error))
        }
    }

    /// Makes a commit without a record, to see whether a slow disk is fast again. Nothing was refused, so there is
    /// nothing to tell in the chain.
    private func measure() {
        health.commitBegins()
        do {
            try store.touch()
            health.commitEnded(records: 0, head: store.head)
        } catch {
            health.commitEnded(records: 0, head: nil)
            return fail(AuditFailure(error))
        }
        maintain()
    }

    /// Tries whether the disk takes records again, by a record that tells how many were refused.
    private func probe() {
        if case .fatal = failure { return }
        do {
            try requireSpace()
            if failure != nil { try store.reopen() }
        } catch {
            return fail(AuditFailure(error))
        }
        var record = AuditRecord(
            time: Timestamp.now().nanoseconds, action: "audit.resume", decision: .allow, outcome: .done,
            node: configuration.node, region: configuration.region)
        record.effect = .node(.resumed(refusedRecords: refused))
        failure = nil
        var rows = AuditRows(after: store.head, capacity: 1)
        rows.append(record)
        guard write(rows) else { return }
        refused = 0
        health.isFailing.store(false, ordering: .relaxed)
    }

    private func fail(_ failure: AuditFailure) {
        self.failure = failure
        health.isFailing.store(true, ordering: .relaxed)
        if case .fatal(let reason) = failure {
            configuration.terminate("audit records cannot be made durable, the process ends: \(reason)")
        }
    }

    private func requireSpace() throws(AuditError) {
        guard let free = configuration.freeBytes(configuration.directory) else { return }
        health.freeBytes.store(free, ordering: .relaxed)
        if free < configuration.reserve { throw .noSpace }
        nextSpaceCheck = MonotonicTime.now() + configuration.spaceInterval.nanoseconds
    }
}
