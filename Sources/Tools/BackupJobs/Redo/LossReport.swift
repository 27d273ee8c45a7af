import Administration
package import ClientAPI
import HistoryMessages
package import KeyModel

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
    /// `history` is that of the state of `origin`, and `saved` the trail of the directory that a backup brings along.
    /// An open placement has no origin, so only records with a mark count for it.
    package init(
        _ evidence: AuditEvidence, after origin: Restoration.Origin?, beside history: KnownHistory,
        restoring saved: Trail = Trail(), redoes: Bool, _ client: FailoverClient
    ) async throws {
        guard !evidence.files.isEmpty else {
            self.init(evidence, changes: [], reach: [], redoes: redoes)
            return
        }
        let revoked = try await client.revocations().entries.map(\.subject)
        let lostRevocations = evidence.lostRevocations(revoked: revoked)
        if redoes { try await Self.rehearse(lostRevocations.compactMap(\.revokes), client) }
        let federation = try await client.describeFederation()
        let directory = Trail(federation.directoryTrail)
        let known = history.restoring(directory: saved, into: directory)
        var reach = evidence.reach(after: origin?.time ?? 0, backup: origin?.backup ?? "", in: federation)
        guard let origin else {
            if evidence.hasUnmarkedWrites {
                reach.append("writes below feature level 6 have no mark, so they are not judged for an open placement")
            }
            let changes = evidence.lostChanges(beside: known, directory: directory) + lostRevocations
            self.init(evidence, changes: changes, reach: reach, redoes: redoes)
            return
        }
        if let caveat = evidence.caveat(about: origin) { reach.append(caveat) }
        let changes =
            evidence.changes(after: origin, beside: known) + lostRevocations
            + evidence.narrowingDirectoryChanges(after: origin, beside: known, directory: directory)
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
