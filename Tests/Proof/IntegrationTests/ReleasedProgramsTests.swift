import ClientAPI
import FederationHarness
import Files
import Foundation
import KubernetesKMS
import LocalDeployment
import TestSupport
import Testing
import Topology

/// Commands and plugins of one version with nodes of another, as they meet while a federation is upgraded.
@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: Release.arePresent, Release.absence), .timeLimit(.minutes(3)))
struct ReleasedProgramsTests {
    @Test("Released commands and plugins work with today's nodes", arguments: Release.all)
    func releasedCallers(release: Release) async throws {
        let callers = try await release.programs()
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            try await work(federation, client, callers: callers)
        }
    }

    @Test("Today's commands and plugins work with released nodes", arguments: Release.all)
    func releasedNodes(release: Release) async throws {
        try await TestFederation.run(release, of: TestFederation.holders) { federation, client in
            try await work(federation, client, callers: Programs.built)
        }
    }

    private func work(_ federation: TestFederation, _ client: FailoverClient, callers: FederationPrograms) async throws
    {
        let tour = CommandTour(federation: federation, programs: callers)
        try await tour.useKeys()
        try await tour.usePolicies()
        try await tour.lookAtTheFederation()
        try await tour.moveLeadership()
        try await usePlugin(federation, client, callers)
        try await federation.expectGood()
    }

    /// A plugin serves, and follows the key to its next version.
    private func usePlugin(_ federation: TestFederation, _ client: FailoverClient, _ callers: FederationPrograms)
        async throws
    {
        try await federation.allowPlugins(client)
        let seed = [UInt8](repeating: 7, count: 32)
        try await federation.withPlugin("eu", key: TestFederation.key, of: callers) { socket in
            let sealed = try await socket.encrypt(seed)
            #expect(try await socket.decrypt(sealed) == seed)
            _ = try await client.rotateKey(TestFederation.key)
            try await eventually("the plugin names the new version", within: .seconds(60)) {
                try await socket.status().keyID != sealed.keyID
            }
            #expect(try await socket.decrypt(sealed) == seed)
            let next = try await socket.encrypt(seed)
            #expect(next.keyID != sealed.keyID)
            #expect(try await socket.decrypt(next) == seed)
        }
    }
}

/// What an operator does in a day, with the commands of one build.
private struct CommandTour {
    let federation: TestFederation
    let programs: FederationPrograms

    private static let key = "eu/acme/tour"

    func useKeys() async throws {
        let root = federation.federation.layout.root
        let (plain, sealed, opened) = ("\(root)/plain", "\(root)/sealed", "\(root)/opened")
        try PrivateFile.write("order 7\n", to: plain)
        try await run("key", "create", Self.key, "--tag", "team=shop")
        try await pipe(["encrypt", Self.key, "--context", "shop=berlin"], plain, sealed)
        try await run("key", "rotate", Self.key)
        // The answer comes before the activation if a holder is slow.
        try await eventually("the new version is primary") {
            try await run("key", "show", Self.key, "--output", "json").decoded(ListedKey.self).primaryVersion == 2
        }
        try await run("key", "tag", Self.key, "team=office")
        try await pipe(["decrypt", "--context", "shop=berlin"], sealed, opened)
        #expect(try TextFile.read(opened, limit: 1024) == "order 7\n")
        try await pipe(["decrypt", "--context", "shop=madrid"], sealed, opened, code: 1)
        try await run("key", "disable", Self.key)
        try await eventually("a disabled key is refused") {
            try await pipe(["encrypt", Self.key], plain, opened, code: 1)
            return true
        }
        try await run("key", "enable", Self.key)
        try await eventually("an enabled key encrypts") {
            try await pipe(["encrypt", Self.key], plain, sealed)
            return true
        }

        let listing = try await run("key", "list", "eu/acme", "--output", "json").decoded([ListedKey].self)
        let key = try #require(listing.first { $0.name == Self.key })
        #expect(listing.count == 2 && key.enabled && key.tags == ["team": "office"])
        #expect(key.primaryVersion == 2 && key.generation == 6 && key.versions.count == 2)
        let shown = try await run("key", "show", Self.key, "--output", "json").decoded(ListedKey.self)
        #expect(shown == key)
        try await run("key", "create", Self.key, code: 1)
    }

    func usePolicies() async throws {
        let text = """
            statements:
              - id: shop
                effect: allow
                principals: ["spiffe://claviger.local/workload/shop"]
                actions: [use]
                keys: {tenant: acme}

            """
        let file = "\(federation.federation.layout.root)/shop.yaml"
        try PrivateFile.write(text, to: file)
        try await run("policy", "put", "eu", "shop", file)
        #expect(try await run("policy", "get", "eu", "shop").text.hasPrefix(text))
        let question = ["--principal", "spiffe://claviger.local/workload/shop", "--action", "encrypt"]
        try await eventually("the policy allows what it says") {
            try await OperatorCommand.run(["policy", "explain", Self.key] + question, in: federation, of: programs)
                .text.hasPrefix("allowed\n")
        }
    }

    func lookAtTheFederation() async throws {
        let status = try await run("cluster", "status", "--output", "json").decoded(StatusReport.self)
        #expect(Set(status.nodes.map(\.node)) == Set(TestFederation.holders))
        #expect(status.nodes.allSatisfy { $0.health == "good" }, "\(status.nodes)")
        try await run("placement", "list")
        try await run("placement", "verify")
        try await run("topology", "plan", federation.federation.topologyPath)
        try await run("topology", "apply", federation.federation.topologyPath)
    }

    func moveLeadership() async throws {
        try await run("leadership", "transfer", "eu")
        let drained = "eu-north"
        try await run("node", "drain", drained)
        let process = try federation.process(drained)
        try await eventually("node \(drained) ends") { process.pid() == nil }
        try await federation.start(drained)
    }

    // MARK: Running

    @discardableResult
    private func run(_ arguments: String..., code: Int32 = 0) async throws -> OperatorCommand.Ending {
        let ending = try await OperatorCommand.run(arguments, in: federation, of: programs)
        try #require(ending.code == code, "claviger \(arguments.joined(separator: " ")): \(ending)")
        return ending
    }

    private func pipe(_ arguments: [String], _ input: String, _ output: String, code: Int32 = 0) async throws {
        let command = try OperatorCommand(arguments, from: input, to: output, in: federation, of: programs)
        let ending = try await command.end(within: .seconds(30))
        guard ending.code == code else { throw TestFailure("claviger \(arguments.joined(separator: " ")): \(ending)") }
    }

    private struct StatusReport: Decodable {
        struct Node: Decodable {
            let node: String
            let health: String
        }

        let nodes: [Node]
    }
}
