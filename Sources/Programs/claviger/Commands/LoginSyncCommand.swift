import Administration
import ArgumentParser
import BackupJobs

extension LoginCommand {
    /// `claviger login sync`
    struct Sync: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "sync", abstract: "Fetches the keys of issuers on this machine, and stores them.",
            discussion: """
                Nodes call no issuer. This command reads the discoveryURL or jwksURL of each method. If that fails, or \
                if the issuer has no usable key, the stored keys stay in force.

                Example:
                  claviger login sync eu/acme prod --every 1h --ca-file ca.crt --token-file token
                """)

        @OptionGroup var federation: FederationOptions

        @Argument(help: ArgumentHelp("placement/tenant", valueName: "tenant"))
        var scope: String

        @Argument(help: ArgumentHelp("Fetches only the keys of this method.", valueName: "method"))
        var name: String?

        @Option(
            help: ArgumentHelp("Repeats this until the command is stopped.", valueName: "duration"),
            transform: PeriodArgument.parse)
        var every: PeriodArgument?

        @Option(help: ArgumentHelp("The authorities to trust in place of the system's.", valueName: "file"))
        var caFile: String?

        @Option(help: ArgumentHelp("A bearer token for the issuer. It requires a method.", valueName: "file"))
        var tokenFile: String?

        func validate() throws {
            try Schedule.check(every)
            guard tokenFile == nil || name != nil else {
                throw ValidationError(
                    "--token-file requires the name of a method, so that no other issuer gets the token")
            }
        }

        func run() async throws {
            guard let every else { return try await syncAll() }
            try await Schedule.run(every: every) { try await syncAll() }
        }

        private func syncAll() async throws {
            let sync = LoginKeySync(of: name, in: scope, authorities: caFile, tokenFile: tokenFile)
            try await federation.use(needing: LoginCommand.feature) { client in
                let (outcomes, failed) = try await sync.run(at: client)
                let lines = outcomes.map {
                    "\(scope) \($0.method): the keys are \($0.changed ? "stored" : "unchanged") (\($0.keys))"
                }
                if !outcomes.isEmpty { try federation.output.item(outcomes, text: lines.joined(separator: "\n")) }
                guard failed.isEmpty else {
                    throw CommandFailure("these methods keep their former keys: \(failed.joined(separator: ", "))")
                }
            }
        }
    }
}
