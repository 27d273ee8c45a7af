import Audit
import KeyModel
import ServiceCore

extension AuditAnchoring {
    /// Removes the oldest file if it is closed and ends before `cutoff`, in milliseconds since 1970, unless a minimum
    /// audit retention keeps it. Every placement first gets a signed head that names the new beginning.
    mutating func prune(before cutoff: Int64, for context: RequestContext) async throws(KMSError) -> PruneResult {
        let file = try await archive.perform { try $0.oldest() }
        guard let last = file.last, let end = try await archive.end(of: file), end < cutoff else {
            return PruneResult()
        }
        let held = runtimes
        guard !held.isEmpty, held.count == core.placements.all.count else {
            throw KMSError(
                reason: .auditHeadMissing,
                "node \(core.node) cannot prune yet: each of its placements must first store an audit head")
        }
        if let keeper = try await keeper(of: file, endingAt: end, in: context) { return PruneResult(keeper: keeper) }
        try await catchUp()
        for runtime in held { try await anchor(runtime, closed: last) }
        let starts = try await positions(at: last, in: file)
        let removed = file.start.sequence + 1...last
        let effect = AuditEffect.node(.pruned(removed))
        for name in series.filter({ $1.next.start.sequence < last }).keys.sorted() {
            try await writeOwnRecord("audit.prune", in: name, effect: effect, for: context)
        }
        try await catchUp()
        for runtime in held { try await anchor(runtime, start: starts[runtime.name.rawValue]) }
        try await archive.perform { try $0.remove(file) }
        return PruneResult(removed: removed)
    }

    /// Where each placement stands at the end of the file, unless its head begins there already. Where earlier files
    /// were moved away and this one has no head of a placement, nothing tells: its beginning moves with a later file.
    private func positions(at last: Int64, in file: AuditArchive.File) async throws(KMSError) -> [String: AuditPosition]
    {
        var scan = AuditScan()
        var unknown = Set<String>()
        for (name, series) in series where series.next.start.sequence < last {
            let start = series.next.start
            let known = start.sequence >= file.start.sequence ? start : try await firstHead(of: name, in: file)
            if known == nil { unknown.insert(name) }
            // The chain is checked in any case.
            scan.placements[name] = AuditScan.Progress(position: known ?? AuditPosition(file.start))
        }
        try await scan.advance(through: last, in: archive)
        if let fault = scan.placements.values.compactMap(\.fault).first {
            throw KMSError(.corruption, "the audit file is damaged, so it is not pruned: \(fault)")
        }
        return scan.placements.filter { !unknown.contains($0.key) }.mapValues(\.position)
    }

    /// A position inside the file, for when those before it were moved away.
    private func firstHead(of name: String, in file: AuditArchive.File) async throws(KMSError) -> AuditPosition? {
        let start = file.start.sequence
        let last = file.last ?? 0
        for after in stride(from: start, to: last, by: 2000) {
            let heads = try await archive.perform {
                try $0.rows(after: after, through: last, limit: 2000).compactMap(HeadStatement.init(keptIn:))
            }
            if let head = heads.first(where: { $0.placement == name && $0.end.sequence >= start }) { return head.end }
        }
        return nil
    }
}
