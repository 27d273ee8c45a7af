import ClientAPI
import FederationHarness
import Glibc
import KeyModel
import LocalDeployment
import TestSupport
import Testing
import Topology

extension TestFederation {
    /// As `run(of:)`, with the nodes of a release at the highest feature level that they know.
    static func run(
        _ release: Release, of names: [String] = allNodes, leaders: [String] = ["eu-west"],
        _ body: (TestFederation, FailoverClient) async throws -> Void
    ) async throws {
        let programs = try await release.programs()
        try await run(of: names, leaders: leaders, programs: programs) { federation, client in
            if release.highestFeatureLevel > FeatureLevel.first {
                // A new federation stays at the first level if one of its nodes joins late.
                try await eventually("the released nodes switch on what they know") {
                    try await OperatorCommand.run(["cluster", "upgrade"], in: federation, of: programs).code == 0
                }
            }
            try await federation.expectLevel(release.highestFeatureLevel, client)
            try await body(federation, client)
        }
    }

    /// Fails unless every group comes to have this feature level on every node.
    func expectLevel(_ level: UInt32, _ client: FailoverClient) async throws {
        try await eventually("every group has feature level \(level) on every node") {
            for node in federation.topology.nodes {
                // Nodes of 0.1 report no level.
                let levels = try await client.nodeStatus(node: node.name).groups.map {
                    max($0.featureLevel, FeatureLevel.first)
                }
                guard Set(levels) == [level] else { throw TestFailure("node \(node.name) has \(levels)") }
            }
            return true
        }
    }

    /// Ends a node in order, and starts another program on its files.
    func replace(_ name: String, by programs: FederationPrograms) async throws {
        let process = try process(name)
        try #require(process.send(SIGTERM))
        try await eventually("node \(name) ends") { process.pid() == nil }
        try await start(name, daemon: programs.daemon)
    }

    /// Makes a node lead the directory and the placement.
    func moveLeadership(to name: String, _ client: FailoverClient) async throws {
        for group in ["directory", "eu"] {
            try await eventually("node \(name) leads '\(group)'") {
                let groups = try await client.nodeStatus(node: name).groups
                let placement = group == "directory" ? "" : group
                if groups.contains(where: { $0.placement == placement && $0.leader == name }) { return true }
                let ending = try await OperatorCommand.run(["leadership", "transfer", group, "--to", name], in: self)
                throw TestFailure("\(ending)")
            }
        }
    }
}
