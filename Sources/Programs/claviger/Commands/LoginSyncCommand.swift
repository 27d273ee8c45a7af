import Administration
import ArgumentParser
import BackupJobs
import ClientAPI
import ProgramSupport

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

        private struct Outcome: Encodable {
            let method: String
            let keys: UInt32
            let changed: Bool
        }

        /// A put may come between reading a method and storing its keys.
        private static let maximumAttempts = 3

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

        /// One issuer that is down holds up no other.
        private func syncAll() async throws {
            try await federation.use(needing: LoginCommand.feature) { client in
                var outcomes: [Outcome] = []
                var failed: [String] = []
                for method in try await methods(at: client) {
                    do {
                        outcomes.append(try await sync(method, at: client))
                    } catch {
                        guard name == nil else { throw error }
                        Console.complain("claviger: \(method.name): \(error)")
                        failed.append(method.name)
                    }
                }
                let lines = outcomes.map {
                    "\(scope) \($0.method): the keys are \($0.changed ? "stored" : "unchanged") (\($0.keys))"
                }
                if !outcomes.isEmpty { try federation.output.item(outcomes, text: lines.joined(separator: "\n")) }
                guard failed.isEmpty else {
                    throw CommandFailure("these methods keep their former keys: \(failed.joined(separator: ", "))")
                }
            }
        }

        private func methods(at client: FailoverClient) async throws -> [Claviger_V1_LoginMethod] {
            var methods: [Claviger_V1_LoginMethod]
            if let name {
                methods = [try await client.loginMethod(name, in: scope).method]
            } else {
                methods = try await client.listLoginMethods(in: scope)
            }
            methods.removeAll { $0.keySource == nil }
            guard !methods.isEmpty else {
                let subject = name.map { "the method \($0) has no" } ?? "no login method of \(scope) has a"
                throw CommandFailure("\(subject) discoveryURL or jwksURL, so there is nothing to fetch")
            }
            return methods
        }

        private func sync(_ listed: Claviger_V1_LoginMethod, at client: FailoverClient) async throws -> Outcome {
            let fetcher = IssuerKeyFetcher(authorities: caFile, tokenFile: tokenFile)
            var method = listed
            var attempts = 0
            while true {
                attempts += 1
                let keySet = try await fetcher.keySet(of: method)
                do throws(ClientError) {
                    let stored = try await client.setLoginKeys(of: method, to: keySet, in: scope)
                    return Outcome(method: method.name, keys: stored.keyCount, changed: stored.changed)
                } catch {
                    guard error.code == .generationConflict, attempts < Self.maximumAttempts else { throw error }
                }
                method = try await client.loginMethod(method.name, in: scope).method
                guard method.keySource != nil else {
                    throw CommandFailure("the method was replaced meanwhile, and no longer has a URL for its keys")
                }
            }
        }
    }
}
