import Administration
import ArgumentParser
import ClientAPI
import Files
import NIOCore
import ProgramSupport
import Topology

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
            let file = try topology.read()
            try await topology.federation.reconfigure { client in
                let plan = try await file.plan(client).change
                try plan.show(on: topology.federation.output)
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

        func run() async throws {
            let file = try topology.read()
            try await topology.federation.reconfigure { client in
                let (plan, plannedScope) = try await file.plan(client, abandoning: change.abandon)
                var scope = plannedScope
                let before = try await client.describeFederation().placements.filter { $0.group != 0 }
                let founded = before.map(\.name)
                var limit: [String]?
                try await plan.carryOut(within: change.wait, on: topology.federation.output) {
                    limit = try consent.limit(for: plan)
                } call: {
                    let answer = try await client.advance(
                        to: file.text, abandoning: change.abandon, within: limit, scope: scope)
                    if answer.hasScope { scope = answer.scope }
                    return answer
                } finally: {
                    try await awaitPlacements(
                        file.topology.placements.map(\.name).filter { !founded.contains($0) }, client)
                    try await InitialPolicies(client: client, topology: file.topology).store()
                }
                if !plan.diff.isEmpty { await client.remainders(afterApplying: file.topology, to: before).warn() }
                // A placement that does not answer this operator is no reason to fail.
                for name in founded where file.topology.placements.contains(where: { $0.name == name }) {
                    try? await client.listApprovals(placement: name, timeout: .seconds(2)).warn(about: name)
                }
            }
        }

        /// Returns when new placements work, so that the next command can use them.
        private func awaitPlacements(_ names: [String], _ client: FailoverClient) async throws {
            let limit = ContinuousClock.now + .seconds(change.wait)
            while !names.isEmpty, let waiting = try await FederationSurvey.take(client).unready(names).first {
                guard .now < limit else { throw CommandFailure("the topology is applied, but not ready: \(waiting)") }
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }
}

/// The topology file that a command is about.
struct TopologyOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions

    @Argument(help: ArgumentHelp("The topology file.", valueName: "file"))
    var file: String

    /// Finds a mistake in the file before any node sees it, with its place in the file.
    fileprivate func read() throws -> TopologyFile {
        let text = try TextFile.read(file, limit: FederationTopology.fileLimit)
        let topology = try FederationTopology.parse(text, source: file)
        for warning in topology.warnings { Console.complain("warning: \(warning)") }
        topology.warnOfTenants()
        return TopologyFile(path: file, text: text, topology: topology)
    }
}

/// A valid topology as it was read.
private struct TopologyFile {
    let path: String
    let text: String
    let topology: FederationTopology

    /// Asks what the file would change. Nodes of 0.2 give no scope.
    func plan(_ client: FailoverClient, abandoning: [String] = []) async throws
        -> (change: FederationChange, scope: Claviger_V1_TopologyScope?)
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
        return (FederationChange(plan, file: path, policies: policies), plan.hasScope ? plan.scope : nil)
    }
}
