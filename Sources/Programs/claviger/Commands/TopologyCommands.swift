import Administration
import ArgumentParser
import ProgramSupport
import TopologyJobs

/// `claviger topology`
struct TopologyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "topology", abstract: "Compares the federation with a topology file, or applies the file.",
        subcommands: [Plan.self, Apply.self])

    struct Plan: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "plan", abstract: "Shows what a topology file would change. Changes nothing.")

        @OptionGroup var topology: TopologyOptions

        @Flag(help: "Exits with 1 if the topology would remove a node, a non-voter or a placement.")
        var refuseRemovals = false

        func run() async throws {
            let file = try TopologyFile(reading: topology.file)
            try await topology.federation.reconfigure { client in
                let plan = try await file.plan(client).change
                try plan.show(on: topology.federation.output)
                Console.progress("note: each node reads its own \(TopologyFile.uncompared), which are not compared")
                if refuseRemovals { try plan.refuseRemovals() }
            }
        }
    }

    struct Apply: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "apply",
            abstract: "Shows what a topology file changes, and applies it. It is safe to retry the command.")

        @OptionGroup var topology: TopologyOptions
        @OptionGroup var change: ChangeOptions
        @OptionGroup var consent: RemovalConsent

        @Flag(help: "Exits with 1 if a step is not done at the end, or if a part of the file is not in force.")
        var strict = false

        func run() async throws {
            let file = try TopologyFile(reading: topology.file)
            try await topology.federation.reconfigure { client in
                let output = topology.federation.output
                let application = try await TopologyApplication(
                    of: file, abandoning: change.abandon, isPatient: strict, by: client)
                let result = try await application.run(
                    within: change.wait, progress: output.narrate, consent: consent.limit)
                try result.showOutcome(of: application.plan, on: output)
                await application.remainders(after: result).warn()
                if strict { try result.requireAll(of: topology.file) }
            }
        }
    }
}

/// The topology file that a command is about.
struct TopologyOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The topology file.", valueName: "file"))
    var file: String
}
