import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import FoundationEssentials
import Glibc
import KeyModel
import ObjectStorage
import ProgramSupport
import SwiftProtobuf

extension BackupCommand {
    /// `claviger backup init`
    struct Init: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sets up backups interactively or from a file, creates the first backup, and tests it.",
            discussion: "The command changes only the settings that differ. Run it again after a failure, or after "
                + "approvers have signed.")

        private struct Result: Encodable {
            var changed: [String] = []
            var backup = ""
            var checks: [String] = []
            var sharesChecked = false
            @Nullable var envFile: String?
            var left: [String] = []

            var text: String {
                let done = (changed.isEmpty ? ["the settings were already in place"] : changed) + checks
                let steps = left.enumerated().map { "\($0.offset + 1). \($0.element)" }
                return (done + (envFile.map { ["wrote \($0)"] } ?? []) + ["", "Remaining steps:"] + steps)
                    .joined(separator: "\n")
            }
        }

        /// How long the first backup waits for the turnover that new custodians begin.
        private static let turnoverPatience = Duration.seconds(120)

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Option(
            help: ArgumentHelp("Reads the settings from this YAML file instead of asking for them.", valueName: "file"))
        var file: String?

        @Flag(help: "Writes the settings of the systemd units to /etc/claviger/backup/PLACEMENT.env.")
        var writeEnv = false

        @Option(help: ArgumentHelp("Writes the settings of the systemd units to this file instead.", valueName: "file"))
        var envFile: String?

        func run() async throws {
            let name = placement.name
            guard file != nil || isatty(STDIN_FILENO) == 1 else {
                throw ValidationError("the interactive setup requires a terminal: specify the settings with --file")
            }
            let written = try file.map { try BackupSetup(file: $0, readKey: CustodianKey.publicKey(path:)) }
            let units = try (envFile ?? (writeEnv ? JobSettingsFile.defaultPath(of: name) : nil))
                .map(JobSettingsFile.init(path:))
            let setup = if let written { written } else { try await askAtTerminal() }
            guard units == nil || setup.every != nil else {
                throw CommandFailure(
                    "the systemd units require an interval: set 'every', for example to 1h. Nothing was changed")
            }
            // A location that cannot be used shows here, before anybody signs for it.
            _ = try await BackupArchive.using(setup.backups.location, placement: name) { try await $0.listing() }
            try await BackupArchive.usingShares(setup.shares.location, placement: name) { _ in }
            var result = Result()
            try await federation.use { client in
                result.changed = try await configure(setup, by: client)
                try await backUpAndTry(setup, by: client, &result)
            }
            if let units, let every = setup.every {
                try units.write([
                    ("BACKUP_TO", setup.backups.location.description),
                    ("BACKUP_SHARES", setup.shares.location.description), ("BACKUP_EVERY", every.description),
                ])
                result.envFile = units.path
            }
            result.left = stepsLeft(after: setup, units: units)
            try federation.output.item(result, text: result.text)
        }

        private func askAtTerminal() async throws -> BackupSetup {
            try await federation.use { client in
                BackupDialogue(
                    placement: placement.name, settings: try await client.backupSettings(of: placement.name),
                    retention: PeriodArgument(try await client.epochs(of: placement.name).backupRetentionMs))
            }.run()
        }

        // MARK: - Settings

        /// Asks for every change before it fails for approvals, so that approvers get all requests at once.
        private func configure(_ setup: BackupSetup, by client: FailoverClient) async throws -> [String] {
            let name = placement.name
            let present = try await client.backupSettings(of: name)
            guard !setup.custodians.isEmpty || !present.custodians.isEmpty else {
                throw CommandFailure("placement \(name) has no custodians yet: set 'custodians' and 'required'")
            }
            var changed: [String] = []
            var waiting: [String] = []
            func change(_ what: String, _ call: () async throws -> Void) async throws {
                do {
                    try await call()
                    changed.append(what)
                } catch let error as ClientError where error.code == .approvalRequired {
                    waiting.append("  \(what): \(error.message)")
                }
            }
            // Destinations come first: one outside the placement is refused before any key is replaced.
            for (section, place) in [("backups", setup.backups), ("shares", setup.shares)]
            where !present.vouches(for: place) {
                try await change("destination \(place.location) under \(place.jurisdictions.joined(separator: ", "))") {
                    try await vouch(for: place, of: section, by: client)
                }
            }
            if let retention = setup.retention,
                try await client.epochs(of: name).backupRetentionMs != retention.milliseconds
            {
                try await change("retention \(retention)") {
                    _ = try await client.configureTurnover(
                        of: name, epochPeriod: nil, backupRetention: retention.milliseconds)
                }
            }
            let members = setup.members
            if !members.isEmpty, members != present.custodians || setup.required != Int(present.threshold) {
                await federation.warnOfOutsiders(amongCustodians: members, in: name)
                try await change("custodians \(setup.required) of \(members.count)") {
                    _ = try await client.backupSettings(of: name, .setCustodians) {
                        $0.custodians = members
                        $0.threshold = UInt32(setup.required)
                    }
                    if !present.custodians.isEmpty { try await awaitTurnover(by: client) }
                }
            }
            guard waiting.isEmpty else {
                let advice =
                    "Have these changes approved (`claviger approval list \(name)`), then run this command again."
                let lines =
                    ["approvalRequired: no backup was made, because these changes are waiting for approval:"] + waiting
                    + [advice]
                throw CommandFailure(lines.joined(separator: "\n"))
            }
            return changed
        }

        private func vouch(for place: BackupSetup.Destination, of section: String, by client: FailoverClient)
            async throws
        {
            do throws(ClientError) {
                _ = try await client.backupSettings(of: placement.name, .setDestination) {
                    $0.location = place.location.description
                    $0.jurisdictions = place.jurisdictions
                }
            } catch {
                guard error.code == .sovereigntyViolation else { throw error }
                throw CommandFailure(
                    "\(error); \(place.location) is under \(place.jurisdictions.joined(separator: ", ")), according to "
                        + "the \(setting("jurisdictions", of: section)): choose a location inside the placement's "
                        + "jurisdictions")
            }
        }

        /// Names a setting as the operator has specified it: in the file, or at the terminal.
        private func setting(_ field: String, of section: String) -> String {
            file.map { "'\(section).\(field)' in \($0)" } ?? "\(field) of the \(section)"
        }

        /// The former custodians' epoch key encrypts no further backup. If the wait ends early, the backup says why.
        private func awaitTurnover(by client: FailoverClient) async throws {
            Console.progress("waiting for the turnover that the change of custodians has started")
            let deadline = ContinuousClock.now + Self.turnoverPatience
            while ContinuousClock.now < deadline, try await !client.epochs(of: placement.name).complete {
                try await Task.sleep(for: .milliseconds(250))
            }
        }

        // MARK: - The first backup

        private func backUpAndTry(_ setup: BackupSetup, by client: FailoverClient, _ result: inout Result) async throws
        {
            let written = try await BackupTransfer.backUp(
                placement.name, to: setup.backups.location, setting: setting("location", of: "backups"),
                shares: setup.shares.location,
                interval: setup.every?.milliseconds ?? 0, by: client, timeout: federation.transferTimeout)
            result.backup = written.backup
            result.checks = [written.text]
            let manifest = try await BackupArchive.using(setup.backups.location, placement: placement.name) { archive in
                let (manifest, file) = try await archive.manifest(written.backup)
                try await Verify.checkChunks(of: manifest, in: archive)
                let versions = try await RestoreTransfer(client, archive, timeout: federation.transferTimeout)
                    .restore(file, shares: [], node: nil, isRehearsal: true)
                result.checks.append(
                    "\(manifest.intactChunks); a drill opened \(versions.counted("version"))")
                return manifest
            }
            do {
                result.checks.append(try await ShareCheck.count(at: setup.shares.location, for: manifest).text)
                result.sharesChecked = true
            } catch let error as ObjectStoreError where error.isDenial {
                result.checks.append("the custodians' shares were NOT checked: \(error)")
            }
        }

        private func stepsLeft(after setup: BackupSetup, units: JobSettingsFile?) -> [String] {
            let name = placement.name
            var steps: [String] = []
            if let units {
                let missing = ["CLAVIGER_ENDPOINT", "CLAVIGER_IDENTITY"].filter { !units.has($0) }
                if !missing.isEmpty {
                    steps.append(
                        "Add \(missing.joined(separator: " and ")) to \(units.path). The identity requires "
                            + "createBackup.")
                }
                steps.append(
                    "Give the user claviger-backup access to both locations: the user must own a directory, and "
                        + "requires credentials for a bucket.")
                steps.append(
                    "Run `systemctl daemon-reload`, and `systemctl enable --now "
                        + "claviger-{backup,prune,drill}@\(name).timer`.")
            } else {
                let timing = setup.every.map { "every \($0), with --every \($0)" } ?? "regularly"
                steps.append(
                    "Run `claviger backup create` \(timing), and `backup prune` and `drill restore` daily. With "
                        + "--write-env this command prepares the systemd units for that.")
            }
            return steps + [
                "Have each custodian run `claviger custodian wipe \(name)` daily, on their own machine.",
                "Test the custodians' keys, which have not been checked yet: run `claviger custodian release`, then "
                    + "`claviger drill restore \(name)` with --node and --share.",
                "Keep copies of the topology file and the certificate authority away from the nodes, and export the "
                    + "audit log.",
            ]
        }
    }
}

extension BackupSetup {
    /// The custodians in the order in which a placement lists them.
    fileprivate var members: [Claviger_V1_BackupCustodian] {
        custodians.sorted { $0.principal < $1.principal }.map { custodian in
            var member = Claviger_V1_BackupCustodian()
            member.principal = custodian.principal
            member.publicKey = Data(custodian.publicKey)
            return member
        }
    }
}

extension Claviger_V1_BackupSettings {
    /// Whether an operator has signed for the place, or for one above it, with these jurisdictions.
    fileprivate func vouches(for place: BackupSetup.Destination) -> Bool {
        destinations.contains { signed in
            let destination = BackupDestination(location: signed.location, jurisdictions: [], signedBy: "", signedAt: 0)
            return destination.covers(place.location.description)
                && signed.jurisdictions.sorted() == place.jurisdictions
        }
    }
}
