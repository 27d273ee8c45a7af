import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import Files
import FoundationEssentials
import KeyModel
import NIOCore
import ProgramSupport
import SwiftProtobuf

/// `claviger restore`
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores a backup into an empty placement, or one tenant or key into a running one.",
        discussion: """
            The command first tests the backup, and changes nothing unless every version can be decrypted. To resume \
            an interrupted restore, run the command again.
            """)

    private struct Result: Encodable {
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
    }

    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("The location of the backups"))
    var from: String?

    @Option(
        help: ArgumentHelp(
            "The backup's name, as `backup list` shows it. The default is the newest backup.", valueName: "id"))
    var backup: String?

    @Option(
        help: ArgumentHelp(
            "Selects the newest backup up to this time, such as 2031-05-01T12:00:00Z.", valueName: "time"))
    var at: String?

    @OptionGroup var released: ReleasedShares
    @OptionGroup var evidence: AuditFiles

    @Flag(help: "Repeats the disables and revocations in the audit files before the placement opens.")
    var redo = false

    @Flag(help: "Serves only operators until you run `placement open`.")
    var hold = false

    @Flag(help: "Replaces a restore or a recovery whose placement has not opened yet.")
    var replace = false

    @Flag(help: "Abandons a restore whose placement has not opened yet, and leaves the placement empty.")
    var abandon = false

    @Option(
        help: ArgumentHelp(
            "The file for the backup's topology. The default is topology-BACKUP.yaml.", valueName: "file"))
    var topologyOut: String?

    @Option(
        help: ArgumentHelp(
            "Skips a revocation that the backup contains, but that was withdrawn later.", valueName: "subject"))
    var skipRevocation: [String] = []

    @Option(help: ArgumentHelp("Adds only the parts of this key that a running placement lacks.", valueName: "name"))
    var key: String?

    @Option(
        help: ArgumentHelp(
            "Adds only the parts of this tenant's keys that a running placement lacks.", valueName: "name"))
    var tenant: String?

    @Flag(help: "Makes this new federation a copy for a rehearsal, which never disturbs the original.")
    var asCopy = false

    @OptionGroup var consent: Consent

    func validate() throws {
        guard !asCopy || !abandon && key == nil && tenant == nil else {
            throw ValidationError("--as-copy cannot be combined with --abandon, --key or --tenant")
        }
        let hasWholeOptions = hold || replace || topologyOut != nil || !skipRevocation.isEmpty
        if abandon {
            let namesBackup = [from, backup, at, key, tenant, released.node].contains { $0 != nil }
            guard !namesBackup, !hasWholeOptions, !redo, evidence.audit.isEmpty else {
                throw ValidationError(
                    "--abandon does not accept a backup; to restore another backup instead, use --replace")
            }
            return
        }
        _ = try choice()
        if try part() != nil {
            guard !hasWholeOptions else {
                throw ValidationError(
                    "--hold, --replace, --topology-out and --skip-revocation cannot be combined with --key or --tenant")
            }
            guard redo == !evidence.audit.isEmpty else {
                throw ValidationError("with --key or --tenant, specify both --redo and --audit, or neither")
            }
            return
        }
        guard released.node != nil else {
            throw ValidationError("--node and the custodians' --share files are required")
        }
        guard !redo || !evidence.audit.isEmpty else {
            throw ValidationError("--redo requires exports of the audit log in --audit")
        }
    }

    /// These options are not a group of this command, because `--abandon` does without the required `--from`.
    func choice() throws -> BackupChoice {
        let given = [("from", from), ("backup", backup), ("at", at)].compactMap { name, value in
            value.map { "--\(name)=\($0)" }
        }
        do {
            return try BackupChoice.parse([placement.name] + given)
        } catch {
            throw ValidationError(BackupChoice.message(for: error))
        }
    }

    func run() async throws {
        try await CommandFailure.ifUnsupported {
            if abandon { return try await giveUp() }
            if let part = try part() { return try await restore(part) }
            try await restoreWhole()
        }
    }

    private func restoreWhole() async throws {
        let began = ContinuousClock.now
        let shares = try released.read()
        let records = try await evidence.read(placement: placement.name, for: federation)
        if redo { try PlacementOpening.check(records) }
        let choice = try choice()
        var result = try await choice.source.use { archive in
            let owner = await federation.backupOwner()
            let (manifest, file, later) = try await choice.choose(in: archive, for: owner)
            let catalog = try await archive.catalog(latest: BackupArchive.maximumManifests)
            var result = Result(
                backup: manifest.id, time: Timestamp.text(manifest.time), keys: manifest.keys, laterBackups: later)
            result.otherBranches = catalog.branches(beside: BackupSummary(manifest)).heads
            result.copy = asCopy || owner?.copy != nil
            for id in result.otherBranches {
                Console.complain(
                    "warning: backup \(id) is of another branch, and may have keys that \(manifest.id) lacks: after "
                        + "the restore, \(archive.adviceForSources)")
            }
            try await federation.use { client in
                let transfer = RestoreTransfer(client, archive, timeout: federation.transferTimeout)
                var options = Claviger_V1_StartRestoreRequest()
                options.redo = redo
                options.hold = hold
                options.replace = replace
                options.generation = catalog.nextGeneration(after: manifest)
                options.asCopy = asCopy
                options.rehearsal = true
                options.skipRevocations = skipRevocation
                let rehearsed = try await transfer.restore(file, shares: shares, node: released.node, as: options)
                result.missingApprovals = rehearsed.missingApprovals
                result.federation = rehearsed.federation
                result.protections = rehearsed.protections
                result.resourceCounts = rehearsed.resourceCounts
                if topologyOut != nil { try result.federation?.writeTopology(to: topologyOut, ofBackup: manifest.id) }
                let loss = try await LossReport(
                    records, after: manifest.origin, beside: manifest.history,
                    restoring: rehearsed.federation?.trail ?? Trail(), redoes: redo, client)
                result.later = loss.changes
                result.auditReach = loss.reach
                guard try consent.isGiven(to: "Restore", after: consequences(manifest, result, loss)) else { return }
                options.rehearsal = false
                try await transfer.restore(file, shares: shares, node: released.node, as: options)
                result.restored = true
                if topologyOut == nil { try result.federation?.writeTopology(to: nil, ofBackup: manifest.id) }
                result.missingApprovals = 0
                if let owner, !asCopy { await archive.tryToCompare(catalog.made(by: owner), with: client) }
                if redo {
                    result.redo = try await PlacementOpening(client, placement.name, records, trustsStrangers: true)
                        .run()
                }
                result.stage = result.redo?.stage ?? (hold ? .held : .open)
            }
            return result
        }
        result.seconds = ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000
        try show(result)
    }

    private func show(_ result: Result) throws {
        let others: String? = result.resourceCounts.text.map { "also restored \($0)" }
        let lines: [String?] = [
            "restored \(result.keys.counted("key")) in \(result.seconds) s; make a backup, and "
                + "remove the released shares",
            others,
            result.federation?.topologyFile.map { "the backup's topology was written to \($0), and was not applied" },
            result.redo?.text, result.stage == .open ? nil : result.stage?.text(of: placement.name),
        ]
        try federation.output.item(
            result, text: result.restored ? lines.compactMap(\.self).joined(separator: "\n") : "nothing was changed")
    }

    private func consequences(_ manifest: BackupManifest, _ result: Result, _ loss: LossReport) -> String {
        let unchecked =
            "the node runs an older release, which has not checked your permission, the holders or the approvers"
        let others: String? = result.resourceCounts.text.map { "it also has \($0)" }
        let lines: [String?] = [
            "backup \(manifest.id) opens: \(manifest.keys.counted("key")) of placement \(manifest.placement)",
            others,
            result.missingApprovals.map(Self.text(ofMissingApprovals:)) ?? unchecked,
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
        redo
            ? "but --redo repeats the disables, revocations and destructions in the audit files; only those that it "
                + "does not repeat are undone"
            : "so anything that they disabled, revoked or destroyed is usable again"
    }

    static func text(ofMissingApprovals count: UInt32) -> String? {
        count == 0
            ? nil
            : "the restore requires \(count.counted("more approval")): running it "
                + "opens the approval request and names it"
    }

    private func giveUp() async throws {
        struct Result: Encodable {
            let backup: String
            let keys: UInt64
            let resourceCounts: ResourceTally
            var abandoned = false
        }
        let name = placement.name
        let result = try await federation.use { client in
            let state = try await client.restoreState(of: name)
            guard state.knownStage != .open else {
                throw CommandFailure("placement \(name) is open, so there is no restore to abandon")
            }
            guard state.abandonRefusal.isEmpty else { throw CommandFailure(state.abandonRefusal) }
            var result = Result(backup: state.backup, keys: state.keys, resourceCounts: ResourceTally(state.resources))
            let others: String = result.resourceCounts.text.map { "\nthat also removes \($0)" } ?? ""
            let loss =
                "\(state.keys.counted("key")) and all policies of placement \(name) are removed; "
                + "its backups stay"
            guard try consent.isGiven(to: "Abandon", after: loss + others) else { return result }
            _ = try await client.restoreState(
                of: name, .abandonRestore, attempt: state.attempt, timeout: .seconds(Int64(federation.seconds ?? 120)))
            result.abandoned = true
            return result
        }
        try federation.output.item(
            result, text: result.abandoned ? "abandoned; placement \(name) is empty" : "nothing was changed")
    }
}

/// What custodians have released, and to which node.
struct ReleasedShares: ParsableArguments {
    @Option(help: ArgumentHelp("The node that the shares were released to.", valueName: "name"))
    var node: String?

    @Option(
        help: ArgumentHelp(
            "A file written by `custodian release`. Repeat the option for each custodian.", valueName: "file"))
    var share: [String] = []

    func validate() throws {
        guard share.isEmpty || node != nil else { throw ValidationError("--share requires --node") }
    }

    func read() throws -> [EpochShare] { try Self.read(share) }

    static func read(_ paths: [String]) throws -> [EpochShare] {
        try paths.flatMap { path in
            let lines = try TextFile.read(path, limit: 16 << 20, droppingMark: true).split(whereSeparator: \.isNewline)
                .filter { !$0.allSatisfy(\.isWhitespace) }
            guard !lines.isEmpty, let shares = try? lines.map({ try EpochShare(file: Array($0.utf8)) }) else {
                throw CommandFailure("\(path) was not written by `claviger custodian release`")
            }
            return shares
        }
    }
}
