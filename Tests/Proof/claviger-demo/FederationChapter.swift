import ClientAPI
import FederationHarness
import LocalDeployment
import ProgramSupport
import Topology

/// Six nodes come up and agree on a topology.
struct FederationChapter: Sendable {
    let demo: DemoFederation
    let report: DemoReport

    func run() async throws {
        report.chapter("A federation of six regions, three clouds, two jurisdictions")
        let began = ContinuousClock.now
        let report = report
        try await demo.running.begin(progress: report.progress)
        let count = demo.running.topology.nodes.count
        report.check(true, "\(count) nodes are ready", DemoTime.text(ContinuousClock.now - began))
        // The nodes run already: this applies the topology, and waits until keys can be used.
        try await demo.command("local", "up", "--topology", demo.running.local.topologyPath)
        let client = try await demo.running.client()
        do {
            try await judge(client, count)
        } catch {
            await client.close()
            throw error
        }
        await client.close()
    }

    private func judge(_ client: FailoverClient, _ count: Int) async throws {
        let described = try await client.describeFederation()
        var versions: [String] = []
        for node in described.nodes {
            if let status = try? await client.nodeStatus(node: node.name) { versions.append(status.version) }
        }
        let isUnoptimized = versions.contains(where: ProgramVersion.isUnoptimized(reported:))
        report.check(
            described.nodes.count == count && versions.count == count,
            "the directory knows all nodes, and each answers for itself",
            "they run the \(isUnoptimized ? "unoptimized" : "optimized") build")
        if isUnoptimized {
            report.note("That build is quick to compile and slow to run; `make build` makes the fast one.")
        }
        for name in ["eu", "us"] {
            let holders = described.placements.first { $0.name == name }?.holders ?? []
            let leader = try await client.leader(of: name)
            let allowed = demo.nodes(in: name.uppercased()).map(\.name)
            report.check(
                holders.count == 3 && holders.allSatisfy(allowed.contains) && allowed.contains(leader),
                "placement '\(name)' has three holders, all in \(name.uppercased())",
                "\(holders.joined(separator: ", ")); \(leader) leads")
        }
    }
}
