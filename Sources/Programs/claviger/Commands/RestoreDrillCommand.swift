import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import Files
import FoundationEssentials
import ProgramSupport
import Verification

/// `claviger drill restore`
struct RestoreDrill: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restores a backup into a temporary copy on a holder, and decrypts every version.",
        discussion: """
            Without --share, the holder uses its own epoch keys, which it keeps until their turnover. In that case the \
            drill counts the custodians' shares at their location, but does not open them.
            """)

    @OptionGroup var federation: FederationOptions
    @OptionGroup var choice: BackupChoice
    @OptionGroup var released: ReleasedShares
    @OptionGroup var shareOptions: ShareCheckOptions

    @Option(
        help: ArgumentHelp(
            "Repeats the drill at this interval, such as 24h, until the command is stopped.", valueName: "time"),
        transform: PeriodArgument.parse)
    var every: PeriodArgument?

    @Option(help: ArgumentHelp("A file to which the results are written as Prometheus text.", valueName: "file"))
    var metrics: String?

    func validate() throws { try Schedule.check(every) }

    func run() async throws {
        guard let every else { return try await once() }
        try await Schedule.run(every: every, once)
    }

    private func once() async throws {
        let started = Date().timeIntervalSince1970
        let result: (outcome: RestoreOutcome, shares: String)
        do {
            result = try await federation.use { client in
                try await choice.source.use { try await rehearse(from: $0, by: client, started: started) }
            }
        } catch {
            // The drill's own error matters more than a file that cannot be written.
            try? export(nil, started: started)
            throw error
        }
        try export(result.outcome, started: started)
        try federation.output.item(result.outcome, text: "\(result.outcome.text); \(result.shares)")
    }

    /// Also returns what is known of the custodians' shares, in words.
    private func rehearse(
        from archive: BackupArchive, by client: FailoverClient, started: Double
    ) async throws -> (outcome: RestoreOutcome, shares: String) {
        let began = ContinuousClock.now
        let owner = BackupOwner(try await client.describeFederation())
        let (manifest, file, _) = try await choice.choose(in: archive, for: owner)
        let versions = try await RestoreTransfer(client, archive, timeout: federation.transferTimeout)
            .restore(file, shares: released.read(), node: released.node, isRehearsal: true)
        let seconds = ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000
        if manifest.time > BackupArchive.now + BackupCatalog.clockTolerance {
            Console.complain("warning: backup \(manifest.id) is dated in the future, so its age (RPO) is not known")
        }
        await archive.tryToCompare(try await archive.latestCatalog().made(by: owner), with: client)
        let areSharesTried = !released.share.isEmpty
        let counted =
            areSharesTried && shareOptions.shares == nil ? nil : try await shareOptions.check.run(for: manifest)
        let outcome = RestoreOutcome(
            backup: manifest.id, keys: manifest.keys, versions: versions, recoverySeconds: seconds,
            dataLossSeconds: max(0, (started * 1000).rounded() - Double(manifest.time)) / 1000,
            sharesChecked: areSharesTried || counted?.found != nil)
        return (outcome, counted?.text ?? "the released shares open the backup")
    }

    private func export(_ outcome: RestoreOutcome?, started: Double) throws {
        guard let metrics else { return }
        let text = DrillMetrics.text(restoreOf: choice.source.placement.name, started: started, outcome)
        try PrivateFile.write(text, to: metrics, mode: 0o644, replacing: true)
    }
}
