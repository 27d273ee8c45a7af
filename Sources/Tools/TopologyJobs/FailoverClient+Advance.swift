import Administration
package import ClientAPI

extension FailoverClient {
    /// Takes the next steps towards a topology, unless it would make a removal that is not among `limit`, or act
    /// outside of `scope`.
    package func advance(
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
