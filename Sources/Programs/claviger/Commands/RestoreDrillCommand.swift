import ArgumentParser
import Backup
import ClientAPI
import Files
import FoundationEssentials
import ProgramSupport
import Verification

/// `claviger drill restore`
struct RestoreDrill: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restores a backup into a scratch copy on a holder, and opens every version.",
        discussion: "Without --share the holder uses its own epoch keys, which it has until their turnover.")

    @OptionGroup var federation: FederationOptions
    @OptionGroup var choice: BackupChoice
    @OptionGroup var released: ReleasedShares

    @Option(help: ArgumentHelp("Repeats the drill until it is stopped, as 24h.", valueName: "time"))
    var every: PeriodArgument?

    @Option(help: ArgumentHelp("Where to write the figures as Prometheus text.", valueName: "file"))
    var metrics: String?

    func validate() throws { try Schedule.check(every) }

    func run() async throws {
        guard let every else { return try await once() }
        try await Schedule.run(every: every, once)
    }

    private func once() async throws {
        let (started, began) = (Date().timeIntervalSince1970, ContinuousClock.now)
        var outcome: RestoreOutcome?
        let export = {
            guard let metrics else { return }
            let text = DrillMetrics.text(restoreOf: choice.source.placement.name, started: started, outcome)
            try PrivateFile.write(text, to: metrics, mode: 0o644, replacing: true)
        }
        do {
            outcome = try await choice.source.use { archive in
                let (manifest, file, _) = try await choice.choose(in: archive)
                let versions = try await federation.use {
                    try await RestoreTransfer($0, archive, options: federation)
                        .restore(file, shares: released.read(), node: released.node, isRehearsal: true)
                }
                return RestoreOutcome(
                    backup: manifest.id, keys: manifest.keys, versions: versions,
                    recoverySeconds: ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000,
                    dataLossSeconds: max(0, (started * 1000).rounded() - Double(manifest.time)) / 1000)
            }
        } catch {
            try export()
            throw error
        }
        try export()
        try federation.output.item(outcome, text: outcome?.text ?? "")
    }
}
