import Administration
import ArgumentParser
import ProgramSupport
import TopologyJobs

/// How long a change of the federation is waited for, and for whom not.
struct ChangeOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("How long all steps together may take. (default: 600)", valueName: "seconds"),
        transform: DurationParser.seconds)
    var wait = 600

    @Option(
        help: ArgumentHelp("A node that is permanently lost. It is removed without wiping its keys.", valueName: "node")
    )
    var abandon: [String] = []

    func validate() throws {
        guard (0...86_400).contains(wait) else {
            throw ValidationError("--wait: \(wait) is not in the range 0 to 86400")
        }
    }
}

extension FederationChange {
    /// Prints the plan, and throws if it cannot be carried out.
    func show(on output: Output) throws {
        try output.item(self, text: text)
        if unconfirmed {
            Console.complain("warning: the directory has no quorum, so the plan may be outdated: see `claviger doctor`")
        }
        try checkObstacles()
    }

    /// Prints the end of a change that was carried out. The plan and the steps have named the rest.
    func showOutcome(of plan: FederationChange, on output: Output) throws {
        guard output.format == .json || !plan.isEmpty else { return }
        try output.item(self, text: (doubts(beyond: plan) + ["applied"]).joined(separator: "\n"))
    }
}

extension Output {
    /// Prints a line for people, which JSON leaves out.
    func narrate(_ line: String) throws {
        if format == .table { try Console.say(line) }
    }
}
