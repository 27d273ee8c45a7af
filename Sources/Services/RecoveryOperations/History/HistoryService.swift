import Audit
import Backup
import Bytes
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a caller is told of a placement's history.
package struct HistoryReport: Sendable {
    package let featureLevel: UInt32
    package var history: KnownHistory
    /// Nil while the placement is open.
    package let restoration: Restoration?
    /// The steps of a redo that wait, because the placement lacks their key or version.
    package var waitingSteps: [RedoStep] = []

    init(_ view: KeyView) {
        featureLevel = view.featureLevel
        history = view.history
        restoration = view.placement?.restoration
    }
}

/// Tells where a placement's rows come from, repeats its lost writes, and ends its hold.
package struct HistoryService: Sendable {
    /// What a caller asks for.
    package enum Request: Sendable {
        case redo([LostWrite])
        case acknowledge(raised: UInt64)
        case awaitSources(attempt: UInt64)
        case conclude(attempt: UInt64)
    }

    /// The most bytes of steps and warnings in one call.
    package static let longestRedo = 24 << 10

    private let core: NodeCore

    package init(core: NodeCore) { self.core = core }

    /// As a quorum confirms it. Warnings name keys, so the right to make backups does not show them.
    package func describe(_ placement: String, in context: RequestContext) async throws(KMSError) -> HistoryReport {
        try await core.serve(.recoverPlacement, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            let mayRecover = try authorize(orToMakeBackups: true, at: runtime, call: &call)
            call.record.effect = .read(.shown(.restoreState))
            var report = HistoryReport(runtime.view)
            if !mayRecover { report.history.ledger.warnings = [] }
            return report
        }
    }

    /// Nobody has authenticated the manifest, so it can only make receipts wait.
    package func noteBackup(_ file: [UInt8], of placement: String, in context: RequestContext) async throws(KMSError)
        -> HistoryReport
    {
        try await core.serve(.recoverPlacement, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            try authorize(orToMakeBackups: true, at: runtime, call: &call)
            try await core.noteBackup(file, at: runtime, call: &call)
            var report = HistoryReport(runtime.view)
            report.history.ledger.warnings = []
            return report
        }
    }

    /// Proposes the request, and returns the history after it.
    package func carryOut(_ request: Request, in placement: String, idempotencyKey: [UInt8], in context: RequestContext)
        async throws(KMSError) -> HistoryReport
    {
        try await core.serve(.recoverPlacement, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            try authorize(orToMakeBackups: false, at: runtime, call: &call)
            try FeatureLevel.require(FeatureLevel.markedHistories, inForce: runtime.view.featureLevel)
            let (command, effect) = try Self.command(for: request)
            call.record.effect = .restore(effect)
            try await core.proposer.propose(.backup(.history(command)), idempotencyKey: idempotencyKey, call: &call)
            var report = HistoryReport(runtime.view)
            if case .redo(let writes) = request {
                let pending = Set(report.history.ledger.pendingSteps)
                report.waitingSteps = writes.flatMap(\.steps).filter { step in
                    pending.contains(step) && step.change.key != nil && !runtime.view.subscriptionKeeps(step.change)
                }
            }
            return report
        }
    }

    private static func command(for request: Request) throws(KMSError) -> (HistoryCommand, RestoreEffect) {
        switch request {
        case .redo(let writes):
            guard writes.reduce(0, { $0 + $1.size }) <= longestRedo else {
                throw KMSError(.invalidRequest, "one call repeats writes of at most \(longestRedo) bytes")
            }
            return (.redo(writes), .lostWritesRepeated(count: writes.count))
        case .acknowledge(let raised): return (.acknowledge(raised: raised), .warningsAcknowledged)
        case .awaitSources(let attempt): return (.awaitSources(attempt: attempt), .redoEnded)
        case .conclude(let attempt): return (.conclude(attempt: attempt), .concluded)
        }
    }

    /// No policy of a backup keeps an operator from finishing a recovery, since it might never be changed otherwise.
    /// Returns false for a caller who may only make backups.
    @discardableResult
    private func authorize(orToMakeBackups: Bool, at runtime: PlacementRuntime, call: inout Call) throws(KMSError)
        -> Bool
    {
        if core.access.isOperator(in: call.context) {
            call.allow(by: "operator")
            return true
        }
        try core.requireOpen(in: runtime.view.rules.stage, call: &call)
        let target = AccessTarget(placement: runtime.name)
        let actions: [Action] = [.recoverPlacement, .restoreBackup] + (orToMakeBackups ? [.createBackup] : [])
        for action in actions {
            let decision = core.access.decide(call.context.request(action, on: target), by: runtime.view.policies)
            guard decision.isAllowed, !decision.isPartial else { continue }
            call.allow(at: runtime, by: decision.statements)
            // Every run of a backup job asks, and must not look like a recovery in the audit log.
            if action == .createBackup { call.record.action = action.rawValue }
            return action != .createBackup
        }
        try core.authorize(target, call: &call)
        return true
    }
}

extension NodeCore {
    /// Puts a backup on the placement's record, unless it is there.
    @discardableResult
    func noteBackup(_ file: [UInt8], at runtime: PlacementRuntime, call: inout Call) async throws(KMSError)
        -> MergeSource
    {
        try FeatureLevel.require(FeatureLevel.markedHistories, inForce: runtime.view.featureLevel)
        let manifest: BackupManifest
        do { manifest = try BackupManifest(file: file) } catch { throw KMSError(.invalidRequest, error.description) }
        guard manifest.cluster == Hexadecimal.encode(clusterID), manifest.placement == runtime.name.rawValue else {
            throw KMSError(.invalidRequest, "backup \(manifest.id) is of another placement or federation")
        }
        var source = MergeSource(
            SourceName(backup: manifest.id), digest: try sha256(of: file), end: manifest.trail?.end)
        source.generation = manifest.generation ?? 0
        source.epochKeys = manifest.epochs.map {
            MergeSource.EpochKey(number: EpochNumber($0.number), checkValue: Hexadecimal.decode($0.checkValue) ?? [])
        }
        let effect = exchange(&call.record.effect, with: .restore(.sourceNoted(source.name.description)))
        defer { if effect != .empty { call.record.effect = effect } }
        guard runtime.view.ledger.source(source.name)?.digest != source.digest else { return source }
        let note = HistoryCommand.noteBackup(source, custodians: manifest.custodians, time: manifest.latestDate)
        try await proposer.propose(.backup(.history(note)), idempotencyKey: [], call: &call)
        return source
    }
}
