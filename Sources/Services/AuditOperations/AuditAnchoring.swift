import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft
import ServiceCore

/// Signs heads of this node's log and puts them into the logs of its placements.
///
/// A statement is durable in the audit log before it is proposed: the placement keeps only the latest, and a verifier
/// needs all. A log that does not continue the latest head gets no further one.
struct AuditAnchoring: Sendable {
    struct Series: Sendable {
        /// What the placement has of this replica.
        var anchored: AuditAnchor?
        /// The statement to come, but for its time and end.
        var next: HeadStatement
        /// The head that is signed and recorded. It is proposed again until the placement has it.
        var pending: (anchor: AuditAnchor, head: HeadStatement, waitingSince: Int64?)?
    }

    let core: NodeCore
    let archive: AuditArchive
    let key: HybridSigningKey
    var series: [String: Series] = [:]
    var scan = AuditScan()
    /// Whose records the oldest file has, so that a file which has to stay is read only once.
    var oldestContents: AuditFileContents?

    /// The placements whose logs take heads.
    var runtimes: [PlacementRuntime] {
        core.placements.all.filter {
            let acceptsHeads = $0.view.featureLevel >= FeatureLevel.keyLifecycle
            let isIntactHolder = $0.view.holder(replica) != nil && $0.view.damage == nil
            return acceptsHeads && isIntactHolder
        }
    }

    /// The time of the oldest record that waits for a head.
    var waitingSince: Int64? {
        (scan.placements.values.compactMap(\.waitingSince) + series.values.compactMap { $0.pending?.waitingSince })
            .min()
    }

    /// Why the log does not continue the latest head of a placement; the first by name if there are several.
    var fault: String? { scan.placements.sorted { $0.key < $1.key }.lazy.compactMap(\.value.fault).first }

    private var replica: UInt64 { core.cluster.replica.rawValue }

    /// Learns what the placements have, and reads the log to its end. A placement that is far behind, as a new one is,
    /// holds the others up only until `deadline`.
    mutating func catchUp(until deadline: ContinuousClock.Instant? = nil) async throws(KMSError) {
        let held = runtimes
        for name in Set(series.keys).subtracting(held.map(\.name.rawValue)) {
            series[name] = nil
            scan.placements[name] = nil
        }
        for runtime in held {
            let name = runtime.name.rawValue
            let stored = runtime.view.auditAnchors.first { $0.replica == replica }
            if let pending = series[name]?.pending, pending.anchor.statement == stored?.statement { accept(name) }
            // After a fault the files are looked at anew: somebody may have put them back.
            if series[name] == nil || series[name]?.anchored?.statement != stored?.statement
                || scan.placements[name]?.fault != nil
            {
                try await resume(runtime, from: stored)
            }
        }
        try await scan.advance(through: core.audit.statistics.sequence, in: archive, until: deadline)
        for (name, progress) in scan.placements where progress.fault != nil && progress.waitingSince == nil {
            scan.placements[name]?.waitingSince = series[name]?.next.time
        }
    }

    /// Goes on from this replica's head, from that of an earlier replica with the same log, or from the first record.
    private mutating func resume(_ runtime: PlacementRuntime, from stored: AuditAnchor?) async throws(KMSError) {
        let name = runtime.name.rawValue
        let oldest = try await archive.perform { try $0.oldest() }
        var next = HeadStatement(
            placement: name, node: core.node, replica: replica, log: oldest.log, start: AuditPosition(oldest.start))
        next.time = core.wallClock()
        var fault: String?
        if let stored {
            if let head = HeadStatement(stored) { next = head.successor }
            if try await !contains(next, from: oldest) || next.number == 1 {
                fault = "record \(next.end.sequence), which the latest head covers, is gone or changed"
            }
        } else {
            let earlier = runtime.view.auditAnchors.compactMap(HeadStatement.init).filter { $0.log == oldest.log }
            var head = earlier.max { $0.end.sequence < $1.end.sequence }
            // A restored placement has no anchors, and saved heads count the records that are gone.
            if head == nil, oldest.start.sequence > 0 { head = try await lastKeptHead(of: name, oldest) }
            if let head, try await contains(head, from: oldest) {
                next.start = head.start
                next.end = head.end
            }
        }
        series[name] = Series(anchored: stored, next: next)
        scan.placements[name] = AuditScan.Progress(position: next.end, fault: fault)
    }

    /// Among the latest million records: a new placement has none, and the others wait meanwhile.
    private func lastKeptHead(of name: String, _ oldest: AuditArchive.File) async throws(KMSError) -> HeadStatement? {
        let last = core.audit.statistics.sequence
        let start = max(oldest.start.sequence, last - 1_000_000)
        for through in stride(from: last, to: start, by: -2000) {
            guard !Task.isCancelled else { throw KMSError(.deadlineExceeded, "the audit log was not read in time") }
            let heads = try await archive.perform {
                try $0.rows(after: max(start, through - 2000), through: through, limit: 2000)
                    .compactMap(HeadStatement.init(keptIn:))
            }
            if let head = heads.last(where: { $0.placement == name && $0.log == oldest.log }) { return head }
        }
        return nil
    }

    private func contains(_ head: HeadStatement, from oldest: AuditArchive.File) async throws(KMSError) -> Bool {
        guard head.log == oldest.log else { return false }
        if head.end.head == oldest.start { return true }
        return try await archive.perform { try $0.row(head.end.sequence)?.hash } == head.end.head.hash
    }

    /// Anchors what `catchUp` has read, if a record waits or the head lies before `closed`. A new `start` is signed
    /// with it.
    mutating func anchor(
        _ runtime: PlacementRuntime, closed: Int64 = 0, start: AuditPosition? = nil
    ) async throws(KMSError) {
        let name = runtime.name.rawValue
        try await proposePending(runtime)
        guard var head = series[name]?.next, let progress = scan.placements[name] else {
            throw KMSError(
                .unsupported, "placement \(name) does not accept audit heads yet: run `claviger federation upgrade`")
        }
        if let fault = progress.fault {
            throw KMSError(.corruption, "node \(core.node) has stopped signing heads for its audit log: \(fault)")
        }
        let hasUncoveredRecords = progress.waitingSince != nil || head.end.sequence < closed
        let marksStart = head.number == 1 || start != nil
        guard hasUncoveredRecords || marksStart else { return }
        head.time = core.wallClock()
        head.start = start ?? head.start
        head.end = progress.position
        let statement = Array(head.text.utf8)
        let signature: [UInt8]
        do {
            signature = try key.sign(statement, purpose: HeadStatement.purpose)
        } catch {
            throw KMSError(.internalError, "an audit head cannot be signed", cause: error)
        }
        try await writeOwnRecord(HeadStatement.action, in: name, effect: .node(.head(head)), for: core.ownContext)
        let anchor = AuditAnchor(
            replica: replica, publicKeys: key.publicKeys, previous: head.previous, statement: statement,
            signature: signature)
        series[name]?.pending = (anchor, head, progress.waitingSince)
        scan.placements[name]?.waitingSince = nil
        try await proposePending(runtime)
    }

    private mutating func proposePending(_ runtime: PlacementRuntime) async throws(KMSError) {
        guard let pending = series[runtime.name.rawValue]?.pending else { return }
        try await core.proposer.proposeOnce(.maintenance(.anchorAudit(pending.anchor)), at: runtime)
        accept(runtime.name.rawValue)
    }

    private mutating func accept(_ name: String) {
        guard let pending = series[name]?.pending else { return }
        series[name] = Series(anchored: pending.anchor, next: pending.head.successor)
    }
}

extension HeadStatement {
    init?(_ anchor: AuditAnchor) { self.init(text: String(decoding: anchor.statement, as: UTF8.self)) }
}

extension AuditAnchoring {
    /// Makes a record about the log itself durable.
    func writeOwnRecord(
        _ action: String, in placement: String, effect: AuditEffect, for context: RequestContext
    ) async throws(KMSError) {
        var record = AuditRecord(
            time: core.wallClock() * 1_000_000, action: action, decision: .allow, outcome: .done, node: core.node,
            region: core.region.name)
        record.principal = context.principal
        record.source = context.source
        record.door = context.door
        record.traceParent = core.recordedTrace(of: context)
        record.requestID = RequestContext.ownID("audit")
        record.placement = placement
        record.effect = effect
        try await core.recorder.write([record])
    }
}
