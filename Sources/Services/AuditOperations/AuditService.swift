import Audit
import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
package import ServiceCore
import Synchronization

/// The use cases of a node's audit log: it is read, anchored in its placements, and pruned.
package final class AuditService: Sendable {
    /// How the log is kept.
    package struct Schedule: Sendable {
        /// The least time between two heads of a placement.
        package var headInterval: Duration
        /// A file whose first record is older is closed after its next one. In milliseconds, as what follows.
        package var fileAge: Int64
        /// Files that end longer ago are pruned; none if nil.
        package var retention: Int64?

        package init(headInterval: Duration, fileAge: Int64, retention: Int64?) {
            self.headInterval = headInterval
            self.fileAge = fileAge
            self.retention = retention
        }
    }

    /// How far exporters have read.
    package let exports = ExportProgress()
    /// The exporters from which policies hide records.
    package let partialExports = PartialExports()
    let core: NodeCore
    let archive: AuditArchive
    /// Used only inside `archive.perform`, which runs one read or prune at a time.
    let index: AuditIndex
    let continuations = Mutex(ReadContinuations())
    /// The placement that this node has left and that last kept a file from the schedule, with when it was asked.
    let formerKeeper = Mutex<(keeper: AuditKeeper, askedAt: ContinuousClock.Instant)?>(nil)
    /// The state of the anchoring. It is nil while a task has taken it out.
    private let anchoring: Mutex<AuditAnchoring?>
    private let waitingSince = Mutex<Int64?>(nil)
    private let fault = Mutex<String?>(nil)

    package init(core: NodeCore, directory: String, key: HybridSigningKey) {
        self.core = core
        archive = AuditArchive(directory: directory)
        index = AuditIndex(directory: directory)
        anchoring = Mutex(AuditAnchoring(core: core, archive: archive, key: key))
    }

    /// How long the oldest record has waited that no head covers, as of the last try to anchor it.
    package var unanchoredMilliseconds: Int64 {
        waitingSince.withLock { $0 }.map { max(0, core.wallClock() &- $0) } ?? 0
    }

    /// Why the node signs no more heads, as of the last try to anchor. It names records only by their numbers.
    package var headFault: String? { fault.withLock { $0 } }

    /// Anchors, closes and prunes until cancelled. What fails is observed, and tried again.
    package func run(_ schedule: Schedule, observe: @Sendable (KMSError) -> Void) async {
        while (try? await Task.sleep(for: schedule.headInterval)) != nil {
            do throws(KMSError) {
                let open = try await closeFile(begunBefore: core.wallClock() - schedule.fileAge)
                try await withAnchoring { anchoring throws(KMSError) in
                    try await anchoring.catchUp(until: .now + schedule.headInterval)
                    let lagging = anchoring.scan.lagging
                    for runtime in anchoring.runtimes where !lagging.contains(runtime.name.rawValue) {
                        guard !Task.isCancelled else { return }
                        // With a head in the open file, the closed ones may be moved away.
                        do throws(KMSError) { try await anchoring.anchor(runtime, closed: open - 1) } catch {
                            observe(error)
                        }
                    }
                    try await pruneOnSchedule(schedule, with: &anchoring)
                }
            } catch {
                observe(error)
            }
        }
    }

    /// The latest head of each replica that holds or held the placement. They tell nothing but counts, so they go to
    /// whoever may see the cluster. `fresh` anchors this node's records first.
    package func heads(
        of placement: String, fresh: Bool, in context: RequestContext
    ) async throws(KMSError) -> [(anchor: AuditAnchor, isHolder: Bool)] {
        guard core.access.allowsInFederation(.readCluster, in: context) else {
            throw KMSError.denied(.readCluster, on: .cluster, to: context.principal)
        }
        let runtime = try core.runtime(of: try PlacementName(placement))
        if fresh {
            try await core.serve(.readAudit, in: context) { call in
                call.record.effect = .read(.shown(.freshHead))
                _ = try await core.admitToPlacement(placement, call: &call)
            }
            try await withAnchoring { anchoring throws(KMSError) in
                try await anchoring.catchUp()
                try await anchoring.anchor(runtime)
            }
        }
        return runtime.view.auditAnchors.map { ($0, runtime.view.holder($0.replica) != nil) }
    }

    /// Returns the number of the open file's first record.
    func closeFile(begunBefore cutoff: Int64) async throws(KMSError) -> Int64 {
        let (first, time) = try await archive.perform { archive in
            let first = try archive.firstOfOpenFile()
            return (first, try archive.row(first)?.record?.time)
        }
        if let time, time / 1_000_000 < cutoff { core.audit.closeFile(beginningWith: first) }
        return first
    }

    /// Lets one task at a time anchor, because two statements with the same predecessor would be a fork.
    func withAnchoring<Value>(
        _ body: (inout AuditAnchoring) async throws(KMSError) -> Value
    ) async throws(KMSError) -> Value {
        while true {
            if var taken = anchoring.withLock({ $0.take() }) {
                defer {
                    let left = taken
                    waitingSince.withLock { $0 = left.waitingSince }
                    fault.withLock { $0 = left.fault }
                    anchoring.withLock { $0 = left }
                }
                return try await body(&taken)
            }
            guard (try? await Task.sleep(for: .milliseconds(20))) != nil else {
                throw KMSError(.deadlineExceeded, "the audit log is still being anchored or pruned")
            }
        }
    }
}
