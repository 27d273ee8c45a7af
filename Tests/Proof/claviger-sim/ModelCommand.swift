import ArgumentParser
import ProgramSupport
import WitnessModel

struct ModelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "model",
        abstract: "Search every order of the steps of a placement in two regions and its witness.",
        discussion: "Exits with 1 when the design violates a check, or when a mistake violates none.")

    @Option(help: "Search only with this mistake, and print the shortest way to its violation.")
    var mistake: ModeModel.Mistake?

    @Option(help: ArgumentHelp("Also write the counts to this file.", valueName: "file")) var json: String?

    private struct Summary: Encodable {
        var states = 0
        var violations = 0
        var found = 0
        var missed = 0
    }

    private static let sizes: [ModeModel.Size] = [
        .init(1, 1, terms: 5, writes: 1), .init(1, 1, terms: 4, replaces: true),
        .init(1, 1, terms: 4, recovers: true), .init(3, 1, terms: 3), .init(3, 1, terms: 2, recovers: true),
        .init(3, 3, terms: 2),
    ]

    func run() throws {
        let file = try JSONFile.emptied(at: json)
        var summary = Summary()
        for size in mistake == nil ? Self.sizes : [] {
            let result = ModeModel(size).search()
            try report(result, of: "\(size)", withTrace: true)
            summary.states += result.states
            if result.violation != nil { summary.violations += 1 }
        }
        for seeded in mistake.map({ [$0] }) ?? ModeModel.Mistake.allCases {
            let result = ModeModel(seeded.size, with: seeded).search()
            try report(result, of: "with the mistake \(seeded.rawValue)", withTrace: mistake != nil)
            if result.violation == nil { summary.missed += 1 } else { summary.found += 1 }
        }
        try file?.write(summary)
        if summary.violations + summary.missed > 0 { throw ExitCode(1) }
    }

    private func report(_ result: ModeModel.Result, of search: String, withTrace: Bool) throws {
        try Console.say("\(search): \(result.states) states, \(result.violation ?? "no violation")")
        for step in withTrace ? result.trace : [] { try Console.say("  \(step)") }
    }
}

extension ModeModel.Mistake: ExpressibleByArgument {}
