import Backup
package import KeyModel
import KeyReplication
import RemnantOperations
import ServiceCore

/// What a merge has done with the rows that end with one chunk.
package struct MergedChunk: Sendable {
    package internal(set) var findings: [MergeFinding] = []
    /// With the last chunk: where the source may have taken access away.
    package internal(set) var warnings: [String] = []
}

/// One source on its way into a running placement. Chunks come in the order of the manifest.
actor MergeJob {
    /// How long one chunk waits for pending rotations.
    private static let patience = Duration.seconds(10)
    /// How often a row is decided, if other writers get in its way.
    private static let attempts = 4

    /// A chunk that was read. After a failure the job goes on with the row that failed.
    private struct Work {
        let rows: [SourceRows.Row]
        let writes: [LostWrite]
        let facts: [BackupItem]
        var handledRows = 0
    }

    let runtime: PlacementRuntime
    let name: SourceName
    /// Whether an earlier merge has come to the source's end. Its warnings may have been acknowledged since.
    private let wasReadBefore: Bool
    /// Nil after the last chunk, so that the source's epoch keys do not stay in memory.
    private var run: MergeRun?
    private var rows = SourceRows()
    private var resources: MergedResources
    private var comparison: SourceComparison
    private var federationBytes: [UInt8] = []
    private var branches: [Branch] = []
    private var trail = Trail()
    private var isComplete = true
    private var next = 0
    private var work: Work?
    /// Of the latest chunk, for a caller who repeats it.
    private var report = MergedChunk()
    private var isBusy = false

    init(_ run: MergeRun, takingSecrets: [SecretName], wasReadBefore: Bool) {
        self.run = run
        self.wasReadBefore = wasReadBefore
        runtime = run.runtime
        name = run.source.name
        resources = MergedResources(takingSecrets: takingSecrets)
        comparison = SourceComparison(of: name)
    }

    /// Takes the next chunk, or the last one once more.
    func take(_ chunk: [UInt8], as number: Int, in context: RequestContext) async throws -> MergedChunk {
        guard !isBusy else { throw KMSError(.overloaded, "the previous chunk is still being merged") }
        if number + 1 == next, work == nil { return report }
        guard let run else { throw KMSError(.invalidRequest, "this merge has ended") }
        isBusy = true
        defer { isBusy = false }
        let contents = try await run.source.read(chunk, as: number, expected: next)
        let isLast = number + 1 == run.source.chunkCount
        let current = try work ?? begin(contents, isLast: isLast, of: run)
        work = current
        // The steps wait in the ledger for the keys that follow.
        if current.handledRows == 0 { try await run.redo(current.writes, in: context) }
        let patience = ContinuousClock.now + min(Self.patience, context.remaining / 2)
        for row in current.rows.dropFirst(current.handledRows) {
            note(try await mergeBesideOthers(row, by: run, patience: patience, in: context))
            work?.handledRows += 1
            // A rehearsal waits for nothing, and would keep the thread from other calls.
            await Task.yield()
        }
        try await run.record(current.facts, in: context)
        if isLast { try await finish(run, in: context) }
        work = nil
        next += 1
        return report
    }

    private func begin(_ contents: RestoreSource.Chunk, isLast: Bool, of run: MergeRun) throws -> Work {
        report = MergedChunk()
        let items = contents.items.map(\.item)
        var read = rows
        let whole = try read.take(items, isLast: isLast)
        let image = { [bytes = federationBytes] in bytes.isEmpty ? nil : try FederationImage(bytes: bytes) }
        var writes: [LostWrite] = []
        var facts: [BackupItem] = []
        for item in items {
            switch item {
            case .write(let write): if write.place != nil || !wasReadBefore { writes.append(write) }
            case .formerHolder(let former):
                facts.append(.formerHolder(try former.adapted(to: run.core.directory.state, from: image())))
            case .usage(let usage) where !usage.releases.isEmpty:
                facts.append(.usage(KeyUsage(key: usage.key, callers: usage.releases)))
            case .escrow, .lifecycle: facts.append(item)
            default: break
            }
        }
        let due = run.due(among: writes)
        if run.isRehearsal { comparison.assume(due) }
        note(due.flatMap(\.steps).map { run.finding(of: $0.change) })
        rows = read
        federationBytes += contents.federationBytes
        return Work(rows: whole, writes: writes, facts: facts)
    }

    /// Another merge of the source may write the same row between the decision and its entry.
    private func mergeBesideOthers(
        _ row: SourceRows.Row, by run: MergeRun, patience: ContinuousClock.Instant, in context: RequestContext
    ) async throws -> [MergeFinding] {
        for _ in 1..<Self.attempts {
            do {
                return try await merge(row, by: run, patience: patience, in: context)
            } catch let error as KMSError where error.code == .generationConflict {
                continue
            }
        }
        return try await merge(row, by: run, patience: patience, in: context)
    }

    private func merge(
        _ row: SourceRows.Row, by run: MergeRun, patience: ContinuousClock.Instant, in context: RequestContext
    ) async throws -> [MergeFinding] {
        switch row {
        case .key(let saved, let grants):
            let merge = try await run.merge(saved, under: rows.tenants[saved.tenant], patience: patience, in: context)
            resources.note(merge)
            return merge.findings + comparison.take(merge, grants: grants, beside: run.view, now: run.core.wallClock())
        case .resource(let saved, let parts):
            let kind = try run.view.kind(restoring: saved.id, atLevel: run.view.featureLevel)
            let tenant = saved.id.tenant.flatMap { rows.tenants[$0] }
            // The copy goes back only on success, and no other call runs meanwhile.
            var changed = resources
            let finding = try await changed.merge(saved, of: kind, parts: parts, under: tenant, by: run, in: context)
            resources = changed
            comparison.take(saved, of: kind, beside: run.view)
            return finding.map { [$0] } ?? []
        case .other(.branch(let branch)): branches.append(branch)
        case .other(.trail(let whole)): trail = whole
        case .other(let item): return comparison.take(item, beside: run.view)
        }
        return []
    }

    private func note(_ findings: [MergeFinding]) {
        report.findings += findings
        if findings.contains(where: { $0.result == .left }) { isComplete = false }
    }

    private func finish(_ run: MergeRun, in context: RequestContext) async throws {
        note(resources.missedValues.filter { !report.findings.contains($0) })
        let logStart = run.source.remnant?.manifest.logStart
        if !wasReadBefore, SourceComparison.isNeeded(logStart: logStart, trail: run.view.history.trail) {
            let warnings = comparison.warnings(beside: run.view, now: run.core.wallClock())
            report.warnings = warnings.map(\.warning)
            try await run.redo(warnings, in: context)
        }
        try await run.finish(trail: trail, branches: branches, isComplete: isComplete, in: context)
        self.run = nil
        rows = SourceRows()
    }
}
