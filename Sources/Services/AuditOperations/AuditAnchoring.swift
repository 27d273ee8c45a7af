import Audit
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
import Raft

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
        /// Written down, and proposed again until the placement has it.
        var pending: (anchor: AuditAnchor, head: HeadStatement, waitingSince: Int64?)?
    }

    let service: KeyService
    let archive: AuditArchive
    let key: HybridSigningKey
    var series: [String: Series] = [:]
    var scan = AuditScan()
    /// Whose records the oldest file has, so that a file which has to stay is read only once.
    var oldestContents: AuditFileContents?

    /// The placements whose logs take heads.
    var runtimes: [PlacementRuntime] {
        service.placements.all.filter {
            $0.view.featureLevel >= FeatureLevel.keyLifecycle && $0.view.holder(replica) != nil && $0.view.damage == nil
        }
    }

    /// The time of the oldest record that waits for a head.
    var waitingSince: Int64? {
        (scan.placements.values.compactMap(\.waitingSince) + series.values.compactMap { $0.pending?.waitingSince })
            .min()
    }

    private var replica: UInt64 { service.cluster.replica.rawValue }

    /// Learns what the placements have, and reads the log to its end. A placement that is far behind, as a new one is,
    /// holds the others up only until `deadline`.
    mutating func catchUp(until deadline: ContinuousClock.Instant? = nil) async throws(KMSError) {
        let held = runtimes
        for name in Set(series.keys).subtracting(held.map(\.name.rawValue)) {
            (series[name], scan.placements[name]) = (nil, nil)
        }
        for runtime in held {
            let (name, stored) = (runtime.name.rawValue, runtime.view.auditAnchors.first { $0.replica == replica })
            if let pending = series[name]?.pending, pending.anchor.statement == stored?.statement { accept(name) }
            // After a fault the files are looked at anew: somebody may have put them back.
            if series[name] == nil || series[name]?.anchored?.statement != stored?.statement
                || scan.placements[name]?.fault != nil
            {
                try await resume(runtime, from: stored)
            }
        }
        try await scan.advance(through: service.audit.statistics.sequence, in: archive, until: deadline)
        for (name, progress) in scan.placements where progress.fault != nil && progress.waitingSince == nil {
            scan.placements[name]?.waitingSince = series[name]?.next.time
        }
    }

    /// Goes on from this replica's head, from that of an earlier replica with the same log, or from the first record.
    private mutating func resume(_ runtime: PlacementRuntime, from stored: AuditAnchor?) async throws(KMSError) {
        let (name, oldest) = (runtime.name.rawValue, try await archive.perform { try $0.oldest() })
        var next = HeadStatement(
            placement: name, node: service.node, replica: replica, log: oldest.log, start: AuditPosition(oldest.start))
        next.time = service.wallClock()
        var fault: String?
        if let stored {
            if let head = HeadStatement(stored) { next = head.successor }
            if try await !contains(next, oldest) || next.number == 1 {
                fault = "record \(next.end.sequence), which the latest head covers, is gone or changed"
            }
        } else {
            let earlier = runtime.view.auditAnchors.compactMap(HeadStatement.init).filter { $0.log == oldest.log }
            var head = earlier.max { $0.end.sequence < $1.end.sequence }
            // A restored placement has no anchors, and saved heads count the records that are gone.
            if head == nil, oldest.start.sequence > 0 { head = try await lastKeptHead(of: name, oldest) }
            if let head, try await contains(head, oldest) {
                (next.start, next.end) = (head.start, head.end)
            }
        }
        series[name] = Series(anchored: stored, next: next)
        scan.placements[name] = AuditScan.Progress(position: next.end, fault: fault)
    }

    /// Among the latest million records: a new placement has none, and the others wait meanwhile.
    private func lastKeptHead(of name: String, _ oldest: AuditArchive.File) async throws(KMSError) -> HeadStatement? {
        let last = service.audit.statistics.sequence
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

    private func contains(_ head: HeadStatement, _ oldest: AuditArchive.File) async throws(KMSError) -> Bool {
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
            throw KMSError(.unsupported, "placement \(name) takes no audit heads yet: see `claviger cluster upgrade`")
        }
        if let fault = progress.fault {
            throw KMSError(.corruption, "the audit log of node \(service.node) gets no more heads: \(fault)")
        }
        guard progress.waitingSince != nil || head.end.sequence < closed || head.number == 1 || start != nil else {
            return
        }
        (head.time, head.start, head.end) = (service.wallClock(), start ?? head.start, progress.position)
        let statement = Array(head.text.utf8)
        let signature: [UInt8]
        do {
            signature = try key.sign(statement, purpose: HeadStatement.purpose)
        } catch {
            throw KMSError(.internalError, "an audit head cannot be signed", cause: error)
        }
        try await service.writeOwnRecord(HeadStatement.action, in: name, effect: head.text, for: service.ownContext)
        let anchor = AuditAnchor(
            replica: replica, publicKeys: key.publicKeys, previous: head.previous, statement: statement,
            signature: signature)
        series[name]?.pending = (anchor, head, progress.waitingSince)
        scan.placements[name]?.waitingSince = nil
        try await proposePending(runtime)
    }

    private mutating func proposePending(_ runtime: PlacementRuntime) async throws(KMSError) {
        guard let pending = series[runtime.name.rawValue]?.pending else { return }
        try await service.maintain(runtime, by: .maintenance(.anchorAudit(pending.anchor)))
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

extension KeyService {
    /// Makes a record about the log itself durable.
    func writeOwnRecord(
        _ action: String, in placement: String, effect: String, for context: RequestContext
    ) async throws(KMSError) {
        var record = AuditRecord(
            time: wallClock() * 1_000_000, action: action, decision: .allow, outcome: .done, node: node,
            region: region.name)
        (record.principal, record.source, record.door) = (context.principal, context.source, context.door)
        (record.requestID, record.placement, record.effect) = (RequestContext.ownID("audit"), placement, effect)
        do throws(AuditError) {
            _ = try await audit.append([record])
        } catch {
            throw Self.kmsError(error)
        }
    }
}
