package import Administration
package import ClientAPI
import HistoryMessages
package import KeyModel
import NIOCore
import ProgramSupport

/// Repeats what a restore or a recovery has undone, while the placement serves nobody. From feature level
/// `markedHistories` on, it also works on an open placement.
package struct PlacementOpening {
    /// What a redo has done.
    package struct Outcome: Encodable, Sendable {
        /// The changes that were made.
        var repeated = 0
        /// The lost writes that were not repeated, because the placement lacks their key or version.
        var skipped: [LostChange] = []
        var revoked: [String] = []
        /// The stage that the placement is in now: `open` or `held`.
        package var stage = RestoreStage.open
        /// The lost writes that may have taken access away, and that only a person can make again.
        package var warnings: [String] = []

        var textOfChanges: String { "repeated \(repeated.counted("change")) in the placement" }

        package var text: String { "\(textOfChanges), and \(revoked.count.counted("revocation"))" }
    }

    private let client: FailoverClient
    private let placement: String
    private let evidence: AuditEvidence
    private let trustsStrangers: Bool

    /// `trustsStrangers` lets the exports of another federation count, which this one replaces.
    package init(
        _ client: FailoverClient, _ placement: String, _ evidence: AuditEvidence, trustsStrangers: Bool = false
    ) {
        self.trustsStrangers = trustsStrangers
        self.client = client
        self.placement = placement
        self.evidence = evidence
    }

    /// Throws unless the files can be the basis of a redo. To be asked before anything is closed.
    package static func check(_ evidence: AuditEvidence) throws {
        guard evidence.hasRecords else {
            throw CommandFailure(
                "the audit files have no record of \(evidence.subject), so --redo would repeat nothing: specify its "
                    + "exports with --audit")
        }
        // The command line of 0.2 does not mark an export as partial.
        guard evidence.placement.isEmpty || evidence.hasRecordsOfNoTenant else {
            throw CommandFailure(
                "the audit files have only records of tenants, and none of a backup or a signed head, so they look "
                    + "like a partial export: use an export by a caller who has readAudit for every tenant and key")
        }
    }

    /// Ends the stage `redoing`, after which the placement opens or is held. A failure leaves it closed.
    ///
    /// `awaitingSources` is for `claviger recover`, and needs no audit file. The placement is then held until its
    /// sources are merged, or below feature level `markedHistories` if a lost write narrows.
    @discardableResult
    package func run(awaitingSources: Bool = false) async throws -> Outcome {
        if !awaitingSources { try Self.check(evidence) }
        do {
            let outcome = try await redo(awaitingSources: awaitingSources)
            if !outcome.skipped.isEmpty { Console.complain(warning(about: outcome.skipped)) }
            if !awaitingSources, let text = text(ofWarnings: outcome) { Console.complain(text) }
            return outcome
        } catch let error as ClientError where !awaitingSources {
            throw CommandFailure(
                "\(error)\nthe redo has not finished: run `claviger placement open \(placement) --redo --audit FILE`")
        }
    }

    private func redo(awaitingSources: Bool) async throws -> Outcome {
        var state = try await client.restoreState(of: placement)
        let history = try await client.markedHistory(of: placement).map(KnownHistory.init(_:))
        guard state.knownStage == .redoing || state.knownStage == .held || state.knownStage == .open && history != nil
        else { throw CommandFailure("nothing was repeated: \(state.knownStage.text(of: placement))") }
        var outcome = Outcome()
        if !evidence.files.isEmpty { state = try await repeatAll(from: state, beside: history, noting: &outcome) }
        guard state.knownStage == .redoing else {
            outcome.stage = state.knownStage
            return outcome
        }
        if awaitingSources, history != nil {
            try await client.history(of: placement, .awaitSources, attempt: state.attempt)
            outcome.stage = .held
            return outcome
        }
        if awaitingSources, !outcome.warnings.isEmpty, !state.holds {
            state = try await client.restoreState(of: placement, .repeatChanges, attempt: state.attempt, holds: true)
            // A node of 0.3 cannot add the hold, so the placement stays closed.
            outcome.stage = state.knownStage
            guard state.holds else { return outcome }
        }
        outcome.stage = try await client.restoreState(of: placement, .finishRedo, attempt: state.attempt).knownStage
        return outcome
    }

    /// Returns the state afterwards. Records without a mark need the origin, which only a closed placement has.
    private func repeatAll(
        from start: Claviger_V1_RestoreState, beside history: KnownHistory?, noting outcome: inout Outcome
    ) async throws -> Claviger_V1_RestoreState {
        var state = start
        let directory = Trail(try await client.describeFederation().directoryTrail)
        if !trustsStrangers { try refuseStrangers(to: directory, history) }
        outcome.revoked = try await revokeCertificates()
        var unmarked: [LostChange] = []
        if state.knownStage != .open {
            let known = history ?? KnownHistory()
            unmarked =
                evidence.changes(after: state.origin, beside: known)
                + evidence.narrowingDirectoryChanges(after: state.origin, beside: known, directory: directory)
            unmarked.removeAll { $0.isOffTrail && history != nil }
        }
        var skipped: Set<String> = []
        for batch in Self.batches(unmarked.flatMap(\.redo)) {
            state = try await client.restoreState(of: placement, .repeatChanges, attempt: start.attempt, changes: batch)
            outcome.repeated += batch.count - state.skippedChanges.count
            skipped.formUnion(state.skippedChanges)
        }
        outcome.skipped = unmarked.filter { $0.redo.contains { skipped.contains($0.text) } }
        var writes = unmarked.filter(\.narrows).map { LostWrite(at: nil, warning: $0.warning) }
        if let history {
            writes += evidence.lostWrites(beside: history, directory: directory)
            try await repeatMarked(writes, beside: history, directory: directory, noting: &outcome)
        }
        let spared = outcome.warnings
        let warnings = writes.map(\.warning).filter { !$0.isEmpty }
        outcome.warnings = warnings + spared.filter { !warnings.contains($0) }
        return state
    }

    private func refuseStrangers(to directory: Trail, _ history: KnownHistory?) throws {
        let ancestry = Ancestry(own: directory.root, ledgers: history.map { [$0.ledger] } ?? [])
        guard let path = try evidence.filesOfStrangers(to: ancestry).first else { return }
        throw CommandFailure(
            "nothing was repeated, because \(path) has records of another federation: run `claviger placement open "
                + "\(placement) --redo` without that file. If this federation replaces that one, run `claviger "
                + "recover --original-is-lost` with it")
    }

    private func repeatMarked(
        _ writes: [LostWrite], beside history: KnownHistory, directory: Trail, noting outcome: inout Outcome
    ) async throws {
        guard !writes.isEmpty else { return }
        let answers = try await client.repeat(writes, in: placement)
        let waiting = answers.flatMap(\.waitingSteps).compactMap(RedoStep.init(text:)).map(\.change)
        outcome.repeated += writes.reduce(0) { $0 + $1.steps.count } - waiting.count
        let lacking = Set(waiting)
        outcome.skipped += evidence.lostChanges(beside: history, directory: directory).filter {
            $0.redo.contains(where: lacking.contains)
        }
        // The placement adds warnings of its own, about the deletions that it has not repeated.
        outcome.warnings = (answers.last?.warnings ?? []).filter { !history.ledger.warnings.contains($0) }
    }

    /// What a released command says of the lost writes that narrow. Nil if there are none.
    private func text(ofWarnings outcome: Outcome) -> String? {
        guard !outcome.warnings.isEmpty else { return nil }
        let lines = outcome.warnings.map { "WARNING: not repeated, and may have taken access away: \($0)" }
        let advice =
            outcome.stage == .open
            ? "placement \(placement) serves without these changes: make them again now, and then run `claviger "
                + "placement open \(placement)`. With --hold, a restore or a recovery serves only operators until then"
            : "make these changes again before you open placement \(placement)"
        return (lines + [advice]).joined(separator: "\n")
    }

    private func warning(about skipped: [LostChange]) -> String {
        "NOT REPEATED, because placement \(placement) lacks the key or the version:\n"
            + LostChange.briefTable(skipped)
            + "\nif you add them later with `claviger restore --key` or `--tenant`, use --redo and the same audit files"
    }

    /// Revokes the certificates again whose revocation the directory lacks, and returns their subjects.
    func revokeCertificates() async throws -> [String] {
        let revoked = try await client.revocations().entries.map(\.subject)
        let lost = evidence.lostRevocations(revoked: revoked).compactMap(\.revokes)
        for subject in lost { _ = try await client.setRevoked(true, subject: subject, reason: "repeated after a loss") }
        guard !lost.isEmpty, client.asksOthers else { return lost }
        // A holder answers once it has the list. One that does not answer here learns of it from the directory.
        let described = try await client.describeFederation().placements.first { $0.name == placement }
        for holder in described?.auditedHolders ?? [] {
            _ = try? await client.revocations(node: holder, timeout: .seconds(3))
        }
        return lost
    }

    private static func batches(_ changes: [RepeatedChange]) -> [[String]] {
        var batches: [[String]] = []
        var room = 0
        var seen: Set<RepeatedChange> = []
        for change in changes where seen.insert(change).inserted || change.dependsOnOrder {
            let size = change.text.utf8.count + RepeatedChange.separator.utf8.count
            if size > room {
                batches.append([])
                room = RepeatedChange.longestList
            }
            batches[batches.count - 1].append(change.text)
            room -= size
        }
        return batches
    }
}

/// What a placement waits for after a restore or a recovery.
package enum RestoreStage: String, Encodable, Sendable {
    case open, loading, redoing, held, discarding
    /// A stage of a newer program.
    case unknown

    /// The state, with the next command.
    package func text(of placement: String) -> String {
        switch self {
        case .open: "placement \(placement) is open"
        case .loading: "placement \(placement) is only partly restored: run `claviger restore \(placement)` again"
        case .redoing:
            "placement \(placement) is waiting for its redo: run `claviger placement open \(placement) --redo --audit "
                + "FILE`"
        case .held: "placement \(placement) serves operators only: open it with `claviger placement open \(placement)`"
        case .discarding: "placement \(placement) is being emptied: run `claviger restore \(placement) --abandon`"
        case .unknown:
            "placement \(placement) is in a stage that this release does not know: use a newer release of claviger"
        }
    }
}

extension Claviger_V1_RestoreState {
    package var knownStage: RestoreStage { RestoreStage(rawValue: stage) ?? .unknown }

    package var origin: Restoration.Origin {
        Restoration.Origin(
            backup: backup, group: group, position: HistoryPosition(generation: generation, term: term, index: index),
            time: time)
    }
}

extension CommandFailure {
    /// Runs calls that nodes of 0.2 do not have.
    package static func ifUnsupported<Value>(_ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch let error as ClientError where error.code == .unsupported {
            throw CommandFailure(
                "a node runs an older release, which does not support this: upgrade all nodes, then run `claviger "
                    + "federation upgrade`")
        }
    }
}
