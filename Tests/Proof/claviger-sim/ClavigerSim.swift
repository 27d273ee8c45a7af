import ArgumentParser
import ProgramSupport

@main
struct ClavigerSim: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "claviger-sim", abstract: "Deterministic judges of the consensus core and the federation.",
        discussion: "Exit codes: 0 done, 1 something differs, 2 usage, 3 not known.",
        version: ProgramVersion.line(of: "claviger-sim"),
        subcommands: [
            ConformanceCommand.self, RunCommand.self, ReplayCommand.self, ShrinkCommand.self, PinCommand.self,
            CheckHistoryCommand.self, CrashCommand.self, BitrotCommand.self, MutantsCommand.self, ModelCommand.self,
        ])

    static func main() async { await Program().run(Self.self) }
}
