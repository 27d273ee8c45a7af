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
            let file = try topology.read()
            try await topology.federation.reconfigure { client in
                let plan = try await file.plan(client, abandoning: change.abandon, isPatient: strict)
                var scope = plan.scope
                let before = try await client.describeFederation()
                let founded = before.placements.filter { $0.group != 0 }.map(\.name)
                let names = file.topology.placements.map(\.name)
                var limit: [String]?
                let result = try await plan.change.carryOut(within: change.wait, on: topology.federation.output) {
                    limit = try consent.limit(for: plan.change)
                } call: {
                    let answer = try await client.advance(
                        to: file.text, abandoning: change.abandon, within: limit, scope: scope)
                    if answer.hasScope { scope = answer.scope }
                    return answer
                } finally: { result in
                    try await awaitPlacements(names.filter { !founded.contains($0) }, client)
                    let policies = InitialPolicies(client: client, topology: file.topology)
                    try await policies.store()
                    guard !plan.change.isEmpty else { return }
                    let stored = try await policies.plan()
                    let rules = await HeldBackRules(
                        among: names.filter(founded.contains), by: client, isPatient: strict)
                    result.notInForce = stored.leftOut + rules.notInForce
                    result.notChecked = stored.notChecked + rules.notChecked
                }
                if !result.diff.isEmpty {
                    await client.remainders(
                        afterApplying: file.topology, to: before, diff: result.diff, abandoning: change.abandon
                    ).warn()
                }
                if strict { try Self.requireAll(of: file.path, in: result) }
            }
        }

        private static func requireAll(of path: String, in result: FederationChange) throws {
            let open = result.shortfalls
            guard !open.isEmpty else { return }
            let lines = ["\(path) may be in force only in part, so run the command again when this is settled:"] + open
            throw CommandFailure(lines.joined(separator: "\n  "))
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
    /// What the file would change.
    struct Plan {
        var change: FederationChange
        /// Nodes of 0.2 give none.
        let scope: Claviger_V1_TopologyScope?
    }

    /// The fields that the directory does not store.
    static let uncompared = "listen, listenPorts, metricsPort, httpPort and timing"

    let path: String
    let text: String
    let topology: FederationTopology

    /// Asks what the file would change.
    func plan(_ client: FailoverClient, abandoning: [String] = [], isPatient: Bool = false) async throws -> Plan {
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
