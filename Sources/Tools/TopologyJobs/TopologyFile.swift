import Administration
package import ClientAPI
import Files
import ProgramSupport
import Topology

/// A valid topology as it was read.
package struct TopologyFile {
    /// What the file would change.
    package struct Plan {
        package var change: FederationChange
        /// Nodes of 0.2 give none.
        let scope: Claviger_V1_TopologyScope?
    }

    /// The fields that the directory does not store.
    package static let uncompared = "listen, listenPorts, metricsPort, httpPort and timing"

    let path: String
    let text: String
    let topology: FederationTopology

    /// Finds a mistake in the file before any node sees it, with its place in the file.
    package init(reading path: String) throws {
        self.path = path
        text = try TextFile.read(path, limit: FederationTopology.fileLimit)
        topology = try FederationTopology.parse(text, source: path)
        for warning in topology.warnings { Console.complain("warning: \(warning)") }
        topology.warnOfTenants()
    }

    /// Asks what the file would change.
    package func plan(_ client: FailoverClient, abandoning: [String] = [], isPatient: Bool = false) async throws -> Plan
    {
        let plan: FederationChange.Answer
        do throws(ClientError) {
            plan = try await client.applyTopology(text, dryRun: true, repeats: true, abandoning: abandoning)
        } catch {
            // This program could read the text, so a node that cannot is older.
            guard error.reason == ReasonName.topologyUnreadable else { throw error }
            throw CommandFailure(
                "\(error)\n\(path) is valid, but the node runs an older release that cannot read it: upgrade all "
                    + "nodes, then run `claviger federation upgrade`")
        }
        let policies = try await InitialPolicies(client: client, topology: topology).plan()
        var found = Plan(
            change: FederationChange(plan, file: path, policies: policies), scope: plan.hasScope ? plan.scope : nil)
        // While there is something to apply, the directory's rules may not be those of the file.
        guard found.change.isEmpty else { return found }
        let rules = await HeldBackRules(among: topology.placements.map(\.name), by: client, isPatient: isPatient)
        found.change.notInForce += rules.notInForce
        found.change.notChecked += rules.notChecked
        return found
    }
}
