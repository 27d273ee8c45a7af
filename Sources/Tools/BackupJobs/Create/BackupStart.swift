package import Administration
import ClientAPI
import FoundationEssentials
import KeyModel
package import NIOCore
import ObjectStorage
import ProgramSupport

/// Gives a placement the settings of a `BackupSetup`, makes its first backup, and tests that. It changes only the
/// settings that differ, so it can be repeated.
package struct BackupStart {
    /// What was changed and checked, and what is left to the operator.
    package struct Outcome: Encodable {
        var changed: [String] = []
        var backup = ""
        var checks: [String] = []
        var sharesChecked = false
        @Nullable var envFile: String?
        var left: [String] = []

        package var text: String {
            let done = (changed.isEmpty ? ["the settings were already in place"] : changed) + checks
            let steps = left.enumerated().map { "\($0.offset + 1). \($0.element)" }
            return (done + (envFile.map { ["wrote \($0)"] } ?? []) + ["", "Remaining steps:"] + steps)
                .joined(separator: "\n")
        }
    }

    /// How long the first backup waits for the turnover that new custodians begin.
    private static let turnoverPatience = Duration.seconds(120)

    private let placement: String
    /// The file that the setup was read from; nil if it was typed.
    private let settingsFile: String?
    /// For one call of a transfer.
    private let timeout: TimeAmount
    private let federation: any FederationConnector

    package init(
        of placement: String, settingsFile: String?, timeout: TimeAmount, in federation: any FederationConnector
    ) {
        self.placement = placement
        self.settingsFile = settingsFile
        self.timeout = timeout
        self.federation = federation
    }

    /// Throws before any backup if a change waits for approvers. `units` gets the settings for systemd at the end.
    package func run(_ setup: BackupSetup, units: JobSettingsFile?) async throws -> Outcome {
        guard units == nil || setup.every != nil else {
            throw CommandFailure(
                "the systemd units require an interval: set 'every', for example to 1h. Nothing was changed")
        }
        // A location that cannot be used shows here, before anybody signs for it.
        _ = try await BackupArchive.using(setup.backups.location, placement: placement) { try await $0.listing() }
        try await BackupArchive.usingShares(setup.shares.location, placement: placement) { _ in }
        var result = Outcome()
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
        return result
    }

    // MARK: - Settings

    /// Asks for every change before it fails for approvals, so that approvers get all requests at once.
    private func configure(_ setup: BackupSetup, by client: FailoverClient) async throws -> [String] {
        let present = try await client.backupSettings(of: placement)
        guard !setup.custodians.isEmpty || !present.custodians.isEmpty else {
            throw CommandFailure("placement \(placement) has no custodians yet: set 'custodians' and 'required'")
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
            try await client.epochs(of: placement).backupRetentionMs != retention.milliseconds
        {
            try await change("retention \(retention)") {
                _ = try await client.configureTurnover(
                    of: placement, epochPeriod: nil, backupRetention: retention.milliseconds)
            }
        }
        let members = setup.members
        if !members.isEmpty, members != present.custodians || setup.required != Int(present.threshold) {
            await federation.warnOfOutsiders(amongCustodians: members, in: placement)
            try await change("custodians \(setup.required) of \(members.count)") {
                _ = try await client.backupSettings(of: placement, .setCustodians) {
                    $0.custodians = members
                    $0.threshold = UInt32(setup.required)
                }
                if !present.custodians.isEmpty { try await awaitTurnover(by: client) }
            }
        }
        guard waiting.isEmpty else {
            let advice =
                "Have these changes approved (`claviger approval list \(placement)`), then run this command again."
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
            _ = try await client.backupSettings(of: placement, .setDestination) {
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
        settingsFile.map { "'\(section).\(field)' in \($0)" } ?? "\(field) of the \(section)"
    }

    /// Waits, because the former custodians' epoch key encrypts no further backup. If that takes too long, the backup
    /// fails and says why.
    private func awaitTurnover(by client: FailoverClient) async throws {
        Console.progress("waiting for the turnover that the change of custodians has started")
        let deadline = ContinuousClock.now + Self.turnoverPatience
        while ContinuousClock.now < deadline, try await !client.epochs(of: placement).complete {
            try await Task.sleep(for: .milliseconds(250))
        }
    }

    // MARK: - The first backup

    private func backUpAndTry(_ setup: BackupSetup, by client: FailoverClient, _ result: inout Outcome) async throws {
        let written = try await BackupTransfer.backUp(
            placement, to: setup.backups.location, setting: setting("location", of: "backups"),
            shares: setup.shares.location,
            interval: setup.every?.milliseconds ?? 0, by: client, timeout: timeout)
        result.backup = written.backup
        result.checks = [written.text]
        let manifest = try await BackupArchive.using(setup.backups.location, placement: placement) { archive in
            let (manifest, file) = try await archive.manifest(written.backup)
            try await archive.checkChunks(of: manifest)
            let versions = try await RestoreTransfer(client, archive, timeout: timeout)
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
                    + "claviger-{backup,prune,drill}@\(placement).timer`.")
        } else {
            let timing = setup.every.map { "every \($0), with --every \($0)" } ?? "regularly"
            steps.append(
                "Run `claviger backup create` \(timing), and `backup prune` and `drill restore` daily. With "
                    + "--write-env this command prepares the systemd units for that.")
        }
        return steps + [
            "Have each custodian run `claviger custodian wipe \(placement)` daily, on their own machine.",
            "Test the custodians' keys, which have not been checked yet: run `claviger custodian release`, then "
                + "`claviger drill restore \(placement)` with --node and --share.",
            "Keep copies of the topology file and the certificate authority away from the nodes, and export the "
                + "audit log.",
        ]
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
