import Administration
import ArgumentParser
import ClientAPI
import Glibc
import ProgramSupport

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

extension FailoverClient {
    /// Takes the next steps towards a topology, unless it would make a removal that is not among `limit`, or act
    /// outside of `scope`.
    func advance(
        to topology: String, abandoning: [String] = [], within limit: [String]?, scope: Claviger_V1_TopologyScope? = nil
    ) async throws -> FederationChange.Answer {
        if let limit { try await checkRemovals(of: topology, abandoning: abandoning, among: limit) }
        return try await applyTopology(topology, abandoning: abandoning, allowingRemovals: limit, scope: scope)
    }

    private func checkRemovals(of topology: String, abandoning: [String], among limit: [String]) async throws {
        // The federation may have changed since the plan, and an older node takes no notice of the limit.
        let plan = FederationChange(
            try await applyTopology(topology, dryRun: true, repeats: true, abandoning: abandoning))
        let further = plan.removals.filter { !limit.contains($0) }
        guard further.isEmpty else {
            throw CommandFailure(
                "stopped: the federation has changed in the meantime, so the topology would now "
                    + "\(further.joined(separator: ", ")); review it with `claviger topology plan`")
        }
    }
}
