import Audit
import KeyModel
import KeyReplication
import ServiceCore

/// What all parts of one merge have in common, and its entries that are about no single row.
struct MergeRun: Sendable {
    /// Bytes of facts or of lost writes after which an entry ends.
    private static let entryBytes = 24 << 10
    private static let branchesInEntry = 512

    let source: RestoreSource
    let isRehearsal: Bool
    let adder: RowAdder

    init(_ source: RestoreSource, isRehearsal: Bool, at runtime: PlacementRuntime, of core: NodeCore) {
        self.source = source
        self.isRehearsal = isRehearsal
        adder = RowAdder(core: core, runtime: runtime, source: source.name.description) { [name = source.name] in
            .backup(.merge(.resources($0), of: name))
        }
    }

    var core: NodeCore { adder.core }
    var runtime: PlacementRuntime { adder.runtime }
    var view: KeyView { runtime.view }

    /// The writes that the placement has lost and not repeated.
    func due(among writes: [LostWrite]) -> [LostWrite] {
        let history = view.history
        return writes.filter { write in write.place.map { history.hasLost($0) && !history.hasRepeated($0) } ?? true }
    }

    func finding(of change: RepeatedChange) -> MergeFinding {
        let view = view
        return change.finding { id in
            view.key(id).map { "\($0.key.name)" }
        } and: { id in
            let kind = try? view.kind(restoring: id, atLevel: view.featureLevel)
            return kind.map { MergedResources.name(of: id, of: $0, in: runtime.name) } ?? "of an unknown kind"
        }
    }

    /// Repeats the writes that are due, and raises the warnings.
    func redo(_ writes: [LostWrite], in context: RequestContext) async throws(KMSError) {
        for batch in Self.batches(of: due(among: writes), size: \.size) {
            try await write(.history(.redo(batch)), as: .lostWritesRepeated(count: batch.count), in: context)
        }
    }

    func record(_ facts: [BackupItem], in context: RequestContext) async throws(KMSError) {
        for batch in Self.batches(of: facts, size: { $0.bytes.count }) { try await propose(.facts(batch), in: context) }
    }

    /// `branches` are those of the source's own ledger.
    func finish(trail: Trail, branches: [Branch], isComplete: Bool, in context: RequestContext) async throws(KMSError) {
        let merged = branches.filter { isComplete && $0.mergedThrough > 0 }.map { theirs in
            var branch = Branch(mark: theirs.mark)
            branch.mergedThrough = theirs.mergedThrough
            return branch
        }
        for start in stride(from: 0, to: merged.count, by: Self.branchesInEntry) {
            try await propose(.branches(Array(merged[start...].prefix(Self.branchesInEntry))), in: context)
        }
        try await write(
            .history(.finishMerge(source.name, trail: trail, isComplete: isComplete)),
            as: .sourceMerged(source.name.description, isComplete: isComplete), in: context)
    }

    private func propose(_ step: MergeStep, in context: RequestContext) async throws(KMSError) {
        guard !isRehearsal else { return }
        try await core.proposer.proposeRepeatable(.backup(.merge(step, of: source.name)), at: runtime, in: context)
    }

    private func write(_ command: BackupCommand, as effect: RestoreEffect, in context: RequestContext)
        async throws(KMSError)
    {
        guard !isRehearsal else { return }
        try await core.serve(.restoreBackup, in: context) { call in
            call.allow(at: runtime, by: ["session"])
            call.record.effect = .restore(effect)
            try await core.proposer.propose(.backup(command), idempotencyKey: [], call: &call)
        }
    }

    private static func batches<Element>(of elements: [Element], size: (Element) -> Int) -> [[Element]] {
        var batches: [[Element]] = []
        var bytes = entryBytes
        for element in elements {
            let own = size(element)
            if bytes + own > entryBytes {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(element)
            bytes += own
        }
        return batches
    }
}
