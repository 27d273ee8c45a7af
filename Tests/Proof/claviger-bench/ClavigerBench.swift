import ArgumentParser
import ProgramSupport

/// The load generator. Each subcommand stands in its own file in Commands.
@main
struct ClavigerBench: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger-bench",
        abstract: "Measures a federation: a running one, or one that it starts and removes.",
        discussion: "Exit codes: 0 done, 1 failed, a promise broken or an acknowledged write lost, 2 usage.",
        version: ProgramVersion.line(of: "claviger-bench"),
        subcommands: [
            CryptoCommand.self, WritesCommand.self, FailoverCommand.self, KillLoopCommand.self, HostileCommand.self,
            FairnessCommand.self, BalanceCommand.self, TurnoverCommand.self, RestoreCommand.self, IdleCommand.self,
            KeysCommand.self, GrowthCommand.self, CoresCommand.self, SecretsCommand.self, KMIPCommand.self,
            SnapshotCommand.self,
            AuditSearchCommand.self, CacheCommand.self,
        ])

    static func main() async { await Program(cleanUp: Cleanup.run).run(Self.self) }
}

/// A failure that a measurement explains in one sentence.
struct BenchFailure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }

    /// - Parameter subject: the sentence's subject and verb, such as "node eu-west runs".
    init(unoptimized subject: String) {
        description =
            "\(subject) an unoptimized build, whose figures would mislead; "
            + "run `make build` and use the programs in .build/release"
    }
}
