package import Administration
import Backup
import ClientAPI
import KeyModel
import ProgramSupport

/// Restores a whole backup into an empty placement.
package struct PlacementRestore {
    /// What was restored, or would be.
    package struct Outcome: Encodable {
        let backup: String
        @Nullable var time: String?
        let keys: Int
        let laterBackups: [String]
        var resourceCounts = ResourceTally()
        var later: [LostChange] = []
        var auditReach: [String] = []
        @Nullable var missingApprovals: UInt32? = nil
        @Nullable var federation: FederationPart? = nil
        @Nullable var protections: BackupProtections? = nil
        var restored = false
        @Nullable var stage: RestoreStage? = nil
        @Nullable var redo: PlacementOpening.Outcome? = nil
        var seconds = 0.0
        /// The last backup of each branch that the restored one does not contain.
        var otherBranches: [String] = []
        /// Whether the federation is a copy.
        var copy = false

        /// The outcome for people.
        package func text(of placement: String) -> String {
            let others: String? = resourceCounts.text.map { "also restored \($0)" }
            let lines: [String?] = [
                "restored \(keys.counted("key")) in \(seconds) s; make a backup, and "
                    + "remove the released shares",
                others,
                federation?.topologyFile.map { "the backup's topology was written to \($0), and was not applied" },
                redo?.text, stage == .open ? nil : stage?.text(of: placement),
            ]
            return restored ? lines.compactMap(\.self).joined(separator: "\n") : "nothing was changed"
        }
    }

    /// Whether the placement serves only operators afterwards.
    package var hold = false
    /// Whether an unopened restore or recovery is removed first.
    package var replace = false
    /// Whether the federation becomes a copy, which never disturbs the original.
    package var asCopy = false
    /// The file for the backup's topology. Without it, that is written only after a restore, under a default name.
    package var topologyOut: String?
    /// The subjects of revocations in the backup that were withdrawn later.
    package var skippedRevocations: [String] = []

    private let inputs: RestoreInputs
    private let federation: any FederationConnector

    package init(_ inputs: RestoreInputs, in federation: any FederationConnector) {
        self.inputs = inputs
        self.federation = federation
    }

    /// Tests the backup first, and changes nothing unless every version can be decrypted and `confirm` agrees.
    package func run(confirm: RestoreInputs.Confirm) async throws -> Outcome {
        let began = ContinuousClock.now
        let (shares, records) = try await inputs.read(for: federation)
        var result = try await inputs.withArchive { archive in
            let owner = await federation.backupOwner()
            let (manifest, file, later) = try await archive.choose(inputs.selection, for: owner)
            let catalog = try await archive.catalog(latest: BackupArchive.maximumManifests)
            var result = Outcome(
                backup: manifest.id, time: Timestamp.text(manifest.time), keys: manifest.keys, laterBackups: later)
            result.otherBranches = catalog.branches(beside: BackupSummary(manifest)).heads
            result.copy = asCopy || owner?.copy != nil
            for id in result.otherBranches {
                Console.complain(
                    "warning: backup \(id) is of another branch, and may have keys that \(manifest.id) lacks: after "
                        + "the restore, \(archive.adviceForSources)")
            }
            try await federation.use { client in
                let transfer = RestoreTransfer(client, archive, timeout: inputs.timeout)
                var options = Claviger_V1_StartRestoreRequest()
                options.redo = inputs.redo
                options.hold = hold
                options.replace = replace
                options.generation = catalog.nextGeneration(after: manifest)
                options.asCopy = asCopy
                options.rehearsal = true
                options.skipRevocations = skippedRevocations
                let rehearsed = try await transfer.restore(file, shares: shares, node: inputs.node, as: options)
                result.missingApprovals = rehearsed.missingApprovals
                result.federation = rehearsed.federation
                result.protections = rehearsed.protections
                result.resourceCounts = rehearsed.resourceCounts
                if topologyOut != nil { try result.federation?.writeTopology(to: topologyOut, ofBackup: manifest.id) }
                let loss = try await LossReport(
                    records, after: manifest.origin, beside: manifest.history,
                    restoring: rehearsed.federation?.trail ?? Trail(), redoes: inputs.redo, client)
                result.later = loss.changes
                result.auditReach = loss.reach
                guard try confirm(consequences(manifest, result, loss)) else { return }
                options.rehearsal = false
                try await transfer.restore(file, shares: shares, node: inputs.node, as: options)
                result.restored = true
                if topologyOut == nil { try result.federation?.writeTopology(to: nil, ofBackup: manifest.id) }
                result.missingApprovals = 0
                if let owner, !asCopy { await archive.tryToCompare(catalog.made(by: owner), with: client) }
                if inputs.redo {
                    result.redo = try await PlacementOpening(client, inputs.placement, records, trustsStrangers: true)
                        .run()
                }
                result.stage = result.redo?.stage ?? (hold ? .held : .open)
                // The hold of a recovery in two regions outlasts the restore.
                if result.stage == .open, (try? await client.restoreState(of: inputs.placement))?.knownStage == .held {
                    result.stage = .held
                }
            }
            return result
        }
        result.seconds = ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000
        return result
    }

    private func consequences(_ manifest: BackupManifest, _ result: Outcome, _ loss: LossReport) -> String {
        let unchecked =
            "the node runs an older release, which has not checked your permission, the holders or the approvers"
        let others: String? = result.resourceCounts.text.map { "it also has \($0)" }
        let lines: [String?] = [
            "backup \(manifest.id) opens: \(manifest.keys.counted("key")) of placement \(manifest.placement)",
            others,
            result.missingApprovals.map(RestoreInputs.text(ofMissingApprovals:)) ?? unchecked,
            replace ? "the data of an unopened restore or recovery is removed from the placement first" : nil,
            replace ? "so are secrets that the backup may have deleted: 'claviger doctor' then names a remnant" : nil,
            "\(result.laterBackups.count.counted("later backup is", "later backups are")) skipped",
            "writes after \(result.time ?? "-") (entry \(manifest.index)) are lost, \(effectOfLoss)",
            result.protections?.text, result.federation?.text ?? FederationPart.absence, loss.text,
            result.copy ? FederationPart.effectOfCopy : nil,
        ]
        return lines.compactMap(\.self).joined(separator: "\n")
    }

    private var effectOfLoss: String {
        inputs.redo
            ? "but --redo repeats the disables, revocations and destructions in the audit files; only those that it "
                + "does not repeat are undone"
            : "so anything that they disabled, revoked or destroyed is usable again"
    }
}
