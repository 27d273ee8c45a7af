import ArgumentParser
import Glibc
import ProgramSupport
import TopologyJobs

/// Whether a topology may remove nodes, non-voters and placements, which cannot be undone.
struct RemovalConsent: ParsableArguments {
    @Flag(help: "Changes nothing if the topology would remove a node, a non-voter or a placement.")
    var refuseRemovals = false

    @Flag(help: "Removes nodes, non-voters and placements without asking for confirmation.")
    var yes = false

    /// Throws unless the plan's removals may go ahead. Returns the only removals that later calls may make, or nil for
    /// any: a script that has not refused them is not asked.
    func limit(for plan: FederationChange) throws -> [String]? {
        if refuseRemovals {
            try plan.refuseRemovals()
            return []
        }
        guard !yes, isatty(STDIN_FILENO) == 1 else { return nil }
        guard !plan.removals.isEmpty else { return [] }
        Console.complain((["This cannot be undone:"] + plan.removals.map { "  \($0)" }).joined(separator: "\n"))
        try Consent.ask("Go on?", otherwise: "nothing was changed")
        return plan.removals
    }
}
