import Administration
import ArgumentParser
import BackupJobs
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
        let drill = RestoreRehearsal(
            released.inputs(for: choice, in: federation), shares: shareOptions.check,
            areSharesLocated: shareOptions.shares != nil, metricsPath: metrics)
        let result = try await drill.run(in: federation)
        try federation.output.item(result.outcome, text: "\(result.outcome.text); \(result.shares)")
    }
}
