import ClientAPI
import FederationHarness
import Files
import FoundationEssentials
import Glibc
import LocalDeployment
import NIOCore
import Synchronization
import TestSupport
import Topology

/// Runs `claviger drill region-loss --hard` while the load goes on.
extension FederationUnderTest {
    private struct DrillReport: Decodable {
        struct Objective: Decodable {
            let objective: String
            let measured: Double?
        }

        let objectives: [Objective]
    }

    /// How long the nodes may need to return after the time of their silence.
    private static let returnTime = Duration.seconds(10)

    package func drill(_ region: String, hold: Duration, killsCommand: Bool) async throws {
        let nodes = topology.nodes.filter { $0.region == region }.map(\.name)
        let path = "\(folder)/drill-\(now)"
        let milliseconds = Int64(hold / .milliseconds(1))
        let arguments =
            ["drill", "region-loss", "--hard", "--region", region, "--hold", "\(milliseconds)ms", "--around", "1s"]
            + ["--out", "\(path).json", "--out", "\(path).html"] + federationOptions
        let spawn = { @Sendable [programs] in
            try DetachedProcess.spawn(programs.command, arguments: arguments, log: "\(path).log")
        }
        let command = try await blocking { [network] in try network.harnessHost?.run(spawn) ?? spawn() }
        defer { if command.status == nil { command.stop() } }
        let log = { (try? TextFile.read("\(path).log", limit: 1 << 20)) ?? "" }
        _ = await eventually { log().contains("fall silent") || command.status != nil }
        var run = RunRecord.DrillRun(from: now, until: now + RunTime.nanoseconds(hold))
        if killsCommand {
            try await Task.sleep(for: hold / 2)
            guard command.status == nil, command.send(SIGKILL) else { throw TestFailure("the drill", log()) }
            guard await !isAnyAnswering(nodes) else { throw TestFailure(region, "was not silent during the drill") }
        } else {
            guard try await blocking({ command.wait() }) == 0 else { throw TestFailure("the drill", log()) }
            let text = try TextFile.read("\(path).json", limit: 1 << 20)
            let objectives = try JSONDecoder().decode(DrillReport.self, from: Data(text.utf8)).objectives
            run.reportedRTO = objectives.first { $0.objective == "RTO" }?.measured
        }
        for node in nodes {
            try await eventually("\(node) returns by itself", within: hold + Self.returnTime) {
                await isAnyAnswering([node])
            }
        }
        state.withLock { [run] in $0.operations.drills.append(run) }
    }

    /// Lets the operator use the key of a drill's probes.
    func allowDrills() async throws {
        let document = """
            statements:
              - id: drill
                effect: allow
                principals: ["spiffe://\(topology.trustDomain)/operator/admin"]
                actions: [use, createKey, describeKey, tagKey]
                keys: {tenant: drill, name: canary}
            """
        for placement in topology.placements.map(\.name) {
            _ = try await commander.putPolicy(
                placement: placement, name: "drill", document: document, timeout: .seconds(10))
        }
    }

    private func isAnyAnswering(_ nodes: [String]) async -> Bool {
        for node in nodes where (try? await statusClient.status(of: node, timeout: .milliseconds(500))) != nil {
            return true
        }
        return false
    }
}

extension Scenario {
    /// Whether its schedule has a hard drill.
    var hasDrills: Bool { schedule.contains { if case .drill = $0.fault { true } else { false } } }
}
