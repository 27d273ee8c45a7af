package import Administration
package import ClientAPI
package import KeyModel
import NIOCore
import ProgramSupport

/// Repeats what a restore or a recovery has undone, while the placement serves nobody.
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

        package var text: String {
            "repeated \(repeated.counted("change")) in the placement, and \(revoked.count.counted("revocation"))"
        }
    }

    private let client: FailoverClient
    private let placement: String
    private let evidence: AuditEvidence

    package init(_ client: FailoverClient, _ placement: String, _ evidence: AuditEvidence) {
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
    @discardableResult
    package func run() async throws -> Outcome {
        do {
            return try await redo()
        } catch let error as ClientError {
            throw CommandFailure(
                "\(error)\nthe redo has not finished: run `claviger placement open \(placement) --redo --audit FILE`")
        }
    }

    private func redo() async throws -> Outcome {
        try Self.check(evidence)
        var state = try await client.restoreState(of: placement)
        guard state.knownStage == .redoing || state.knownStage == .held else {
            throw CommandFailure("nothing was repeated: \(state.knownStage.text(of: placement))")
        }
        let attempt = state.attempt
        var outcome = Outcome(revoked: try await revokeCertificates())
        let lost = evidence.changes(after: state.origin)
        var skipped: Set<String> = []
        for batch in Self.batches(lost.flatMap(\.redo)) {
            state = try await client.restoreState(of: placement, .repeatChanges, attempt: attempt, changes: batch)
            outcome.repeated += batch.count - state.skippedChanges.count
            skipped.formUnion(state.skippedChanges)
        }
        outcome.skipped = lost.filter { $0.redo.contains { skipped.contains($0.text) } }
        if !outcome.skipped.isEmpty { Console.complain(warning(about: outcome.skipped)) }
        if state.knownStage == .redoing {
            state = try await client.restoreState(of: placement, .finishRedo, attempt: attempt)
        }
        outcome.stage = state.knownStage
        return outcome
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

/// The writes that a placement lacks when it goes back to an earlier state, and how far that knowledge reaches.
package struct LossReport {
    package let changes: [LostChange]
    package let reach: [String]
    package let text: String

    package init(_ evidence: AuditEvidence, changes: [LostChange], reach: [String], redoes: Bool) {
        self.changes = changes
        self.reach = reach
        text = evidence.text(of: changes, reach: reach, redoes: redoes)
    }

    /// Asks the directory for its revocations and nodes, if there are any files. Throws if a redo could not revoke.
    package init(
        _ evidence: AuditEvidence, after origin: Restoration.Origin, redoes: Bool, _ client: FailoverClient
    ) async throws {
        guard !evidence.files.isEmpty else {
            self.init(evidence, changes: [], reach: [], redoes: redoes)
            return
        }
        let revoked = try await client.revocations().entries.map(\.subject)
        let lostRevocations = evidence.lostRevocations(revoked: revoked)
        if redoes { try await Self.rehearse(lostRevocations.compactMap(\.revokes), client) }
        let changes = evidence.changes(after: origin) + lostRevocations
        var reach = evidence.reach(after: origin.time, backup: origin.backup, in: try await client.describeFederation())
        if let caveat = evidence.caveat(about: origin) { reach.append(caveat) }
        self.init(evidence, changes: changes, reach: reach, redoes: redoes)
    }

    private static func rehearse(_ subjects: [String], _ client: FailoverClient) async throws {
        guard !subjects.isEmpty else { return }
        do {
            try await client.rehearseRevocations(of: subjects)
        } catch {
            guard error.code != .unsupported else { throw error }
            let named = subjects.prefix(5).joined(separator: ", ") + (subjects.count > 5 ? " and more" : "")
            throw CommandFailure("the redo could not revoke \(named): \(error)\nnothing was changed")
        }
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
