import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import Glibc

extension BackupCommand {
    /// `claviger backup init`
    struct Init: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sets up backups interactively or from a file, creates the first backup, and tests it.",
            discussion: "The command changes only the settings that differ. Run it again after a failure, or after "
                + "approvers have signed.")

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
            let start = BackupStart(of: name, settingsFile: file, timeout: federation.transferTimeout, in: federation)
            let result = try await start.run(setup, units: units)
            try federation.output.item(result, text: result.text)
        }

        private func askAtTerminal() async throws -> BackupSetup {
            try await federation.use { client in
                BackupDialogue(
                    placement: placement.name, settings: try await client.backupSettings(of: placement.name),
                    retention: PeriodArgument(try await client.epochs(of: placement.name).backupRetentionMs))
            }.run()
        }
    }
}
