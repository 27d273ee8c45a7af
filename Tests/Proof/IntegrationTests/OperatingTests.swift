import FederationHarness
import Foundation
import Glibc
import LocalDeployment
import TestSupport
import Testing
import Topology

/// What watches over nodes: the doctor and the service manager.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct OperatingTests {
    @Test("The doctor sees every host, and what a dead node does to the margins")
    func doctor() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, _ in
            try await expect(
                ["ok quorum eu", "ok loss region eu-west", "ok clock eu-north", "note disk eu-central"], of: federation)
            try await expect(
                ["failure loss eu-west + eu-north"], from: ["--without", "eu-west", "--without", "eu-north"],
                of: federation)
            let unknown = try await OperatorCommand.run(["doctor", "--without", "mars"], in: federation)
            #expect(unknown.code == 2 && unknown.text.contains("no region 'mars'"), "\(unknown)")

            let home = federation.files("eu-north").path
            let host = ["--host", "--data", "\(home)/data", "--identity"]
            try await expect(["ok certificate own identity"], from: host + ["\(home)/identity"], of: federation)
            try await expect(["failure certificate own identity"], from: host + [home], of: federation)

            try await RunningFederation(federation.federation, daemon: Programs.daemon).stop(["eu-north"])
            try await expect(
                [
                    "failure node eu-north", "warning quorum eu", "warning loss region eu-west",
                    "ok loss region eu-north",
                ],
                of: federation)
        }
    }

    @Test(
        "The doctor judges released nodes by what they tell", .enabled(if: Release.arePresent, Release.absence),
        arguments: Release.all)
    func released(release: Release) async throws {
        // Nodes of 0.1 tell nothing of their hosts.
        let hosts: Set<String> = release == .first ? [] : ["ok clock eu-north", "note disk eu-central"]
        try await TestFederation.run(release, of: TestFederation.holders) { federation, _ in
            try await expect(
                hosts.union(["ok quorum eu", "ok quorum directory", "ok version federation", "note version eu-west"]),
                of: federation)
        }
    }

    private func expect(_ wanted: Set<String>, from arguments: [String] = [], of federation: TestFederation)
        async throws
    {
        try await eventually("the doctor finds \(wanted)") {
            let ending = try await OperatorCommand.run(["doctor", "--output", "json"] + arguments, in: federation)
            let findings = try ending.decoded([String: [[String: String]]].self)["findings"] ?? []
            #expect(ending.code == (findings.contains { $0["severity"] == "failure" } ? 1 : 0))
            let found = findings.map { row in
                ["severity", "check", "subject"].compactMap { row[$0] }.joined(separator: " ")
            }
            guard wanted.isSubset(of: found) else { throw TestFailure("\(found)") }
            return true
        }
    }

    @Test(
        "A node tells its service manager that it runs, why it is not ready, and that it stops", arguments: ["", "@"])
    func notifications(prefix: String) async throws {
        try await SoleNode.run { sole in
            let path = "\(sole.files.path)/notify"
            let manager = socket(
                AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
            defer { close(manager) }
            let family = withUnsafeBytes(of: sa_family_t(AF_UNIX)) { Array($0) }
            let address: [UInt8] = family + prefix.map { _ in 0 } + Array(path.utf8)
            let bound = address.withUnsafeBytes {
                bind(manager, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
            }
            try #require(bound == 0)
            let process = try DetachedProcess.spawn(
                Programs.daemon, arguments: sole.files.daemonArguments(topologyPath: sole.federation.topologyPath),
                environment: ["NOTIFY_SOCKET": prefix + path], log: "\(path).log")
            defer { process.send(SIGKILL) }
            for message in ["READY=1", "STATUS=the node is not registered", "STOPPING=1"] {
                if message == "STOPPING=1" { process.send(SIGTERM) }
                try await eventually("the manager is told \(message)") {
                    var bytes = [UInt8](repeating: 0, count: 4096)
                    return recv(manager, &bytes, 4096, 0) > 0 && bytes.starts(with: message.utf8)
                }
            }
        }
    }
}
