import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// What a caller does with a placement that a restore or a recovery has closed.
package enum StageRequest: Sendable {
    case describe
    case abandon
    /// Texts of `RepeatedChange`. A held placement is closed to everybody for them. With `holds`, the placement is
    /// held after the redo.
    case redo([String], holds: Bool = false)
    case finishRedo
    case open
    /// The placement is to await no restore.
    case forgo
}

/// Where the restore or recovery of a placement stands.
package struct RestoreState: Sendable {
    package let record: PlacementRecord
    package let keys: Int
    /// Of the kinds that backups have, by name.
    package var resources: [String: Int] = [:]
    /// The changes of a redo that had no effect, because the placement lacks their key or version.
    package var skipped: [RepeatedChange] = []

    /// Why the rows cannot be given up, or nil.
    package var abandonRefusal: KMSError? {
        do {
            try record.checkAbandonable(record.restoration?.attempt ?? 0, for: nil)
            return nil
        } catch {
            return KMSError(error)
        }
    }
}

extension RestoreService {
    /// Carries the request out for the attempt that the caller has seen, and returns the state after it.
    package func advance(
        _ placement: String, by request: StageRequest, attempt: UInt64, idempotencyKey: [UInt8],
        in context: RequestContext
    ) async throws(KMSError) -> RestoreState {
        try await serve(.restoreBackup, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            try authorize(request, at: runtime, call: &call)
            try FeatureLevel.require(FeatureLevel.safeRestores, inForce: runtime.view.featureLevel)
            var step: RestoreStep?
            switch request {
            case .describe: call.record.effect = .read(.shown(.restoreState))
            case .abandon:
                call.record.effect = .restore(.abandoned)
                try await core.proposer.abandonRestore(
                    attempt, for: nil, at: runtime, idempotencyKey: idempotencyKey, call: &call)
            case .redo(let texts, let holds):
                let changes = try Self.changes(texts, limit: RepeatedChange.longestList)
                for change in changes {
                    try FeatureLevel.require(change.featureLevel, inForce: runtime.view.featureLevel)
                }
                try await closeForRedo(runtime, attempt: attempt, holds: holds, call: &call)
                call.record.effect = .restore(.repeated(changes))
                step = .redo(changes, attempt: attempt)
            case .finishRedo:
                call.record.effect = .restore(.redoEnded)
                step = .finishRedo(attempt: attempt)
            case .open:
                call.record.effect = .restore(.opened)
                step = .open(attempt: attempt)
            case .forgo:
                call.record.effect = .restore(.restoreForgone)
                try await federation.forgoRestore(at: runtime, in: context)
            }
            if let step {
                try await core.proposer.propose(
                    .backup(.restoration(step)), idempotencyKey: idempotencyKey, call: &call)
            }
            var state = try Self.state(of: runtime.view)
            if case .redo(let changes, _) = step { state.skipped = changes.filter { Self.lacks($0, runtime.view) } }
            return state
        }
    }

    /// Founds the group as a restore does, and loads nothing. A group that works is left as it is.
    package func startEmpty(_ placement: String, in context: RequestContext) async throws(KMSError) -> RestoreState {
        try await serve(.restoreBackup, in: context) { call in
            let runtime = try await core.enter(.placement(PlacementName(placement)), call: &call)
            try authorize(.restoreBackup, at: runtime, call: &call)
            try federation.authorizeGoingWithoutRestore(in: context)
            let start = HistoryPosition(generation: 0, term: 0, index: 0)
            call.record.effect = .read(.shown(.restoreState))
            if case .found = try await founder.check(runtime, for: start) {
                call.record.effect = .restore(.startedEmpty)
                try await founder.prepare(runtime, for: start, in: context) {}
            }
            return try Self.state(of: runtime.view)
        }
    }

    private static func state(of view: KeyView) throws(KMSError) -> RestoreState {
        guard let present = view.placement else { throw KMSError(Refusal(.groupNotInitialized)) }
        return RestoreState(record: present, keys: view.keyCount, resources: view.backedUpResourceCounts)
    }

    private static func lacks(_ change: RepeatedChange, _ view: KeyView) -> Bool {
        // A resource that is absent needs no deletion.
        guard let id = change.key else { return false }
        if view.subscriptionKeeps(change) { return false }
        guard let key = view.key(id)?.key else { return true }
        return change.version.map { key.version($0) == nil } ?? false
    }

    /// Reads the texts of changes, which have at most `limit` bytes together.
    static func changes(_ texts: [String], limit: Int) throws(KMSError) -> [RepeatedChange] {
        guard texts.reduce(0, { $0 + $1.utf8.count + RepeatedChange.separator.utf8.count }) <= limit else {
            throw KMSError(.invalidRequest, "one call repeats changes of at most \(limit) bytes")
        }
        let changes = texts.compactMap(RepeatedChange.init(text:))
        guard changes.count == texts.count else { throw KMSError(.invalidRequest, "a repeated change is malformed") }
        return changes
    }

    private func closeForRedo(
        _ runtime: PlacementRuntime, attempt: UInt64, holds: Bool, call: inout Call
    ) async throws(KMSError) {
        guard let held = runtime.view.placement?.restoration, held.attempt == attempt,
            held.stage == .held || held.stage == .redoing && holds && !held.holds
        else { return }
        call.record.effect = .restore(.closedForRedo)
        let step = RestoreStep.close(held.origin, Restoration.Opening(redoes: true, holds: true))
        try await core.proposer.propose(.backup(.restoration(step)), idempotencyKey: [], call: &call)
    }

    /// No policy of a backup keeps an operator from opening the placement, since it might never be changed otherwise.
    private func authorize(
        _ request: StageRequest, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) {
        switch request {
        case .abandon, .forgo: try authorize(.restoreBackup, at: runtime, call: &call)
        case _ where core.access.isOperator(in: call.context): call.allow(by: "operator")
        default:
            let isRecovery = runtime.view.placement?.restoration?.origin.isRecovery == true
            try authorize(isRecovery ? .recoverPlacement : .restoreBackup, at: runtime, call: &call)
        }
    }
}

extension KeyView {
    /// Whether the change disables a copy that a subscription has yet to pull, and so keeps disabled.
    func subscriptionKeeps(_ change: RepeatedChange) -> Bool {
        guard case .disableKey(let id) = change else { return false }
        return subscriptions.contains { $0.key == id }
    }
}
