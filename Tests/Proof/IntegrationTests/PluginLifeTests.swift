import Audit
import ClientAPI
import Files
import Foundation
import Glibc
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// The Kubernetes plugin on a host, with the capabilities of the shipped unit and pod.
@Suite(
    .serialized, .enabled(if: Programs.areBuilt, Programs.absence),
    .enabled(if: getuid() == 0, "SKIPPED: only root can give a socket away"), .timeLimit(.minutes(3)))
struct PluginLifeTests {
    private static let socketName = "run/kms.sock"

    @Test("It takes up what it left behind, notices what was taken away, and leaves few records while nobody calls")
    func life() async throws {
        try await TestFederation.run { federation, client in
            _ = try await client.putPolicy(placement: "eu", name: "plugin", document: Self.policy)
            let root = federation.federation.layout.root
            let socket = "\(root)/\(Self.socketName)"
            try PrivateFile.makeDirectory("\(root)/run")
            try configure(federation)

            let first = try start(root)
            defer { first.stop() }
            try await eventually("the plugin serves") { LoopbackProbe.isServed(socketPath: socket) }
            try await refuseSecond(root)
            first.send(SIGKILL)
            try await eventually("the plugin is dead") { first.status != nil }
            #expect(FileManager.default.fileExists(atPath: socket))

            let next = try start(root)
            defer { next.stop() }
            try await eventually("the next one takes the socket up") { LoopbackProbe.isServed(socketPath: socket) }
            try FileManager.default.removeItem(atPath: socket)
            try await eventually("the socket is made anew") { LoopbackProbe.isServed(socketPath: socket) }
            try FileManager.default.removeItem(atPath: "\(root)/run")
            try PrivateFile.makeDirectory("\(root)/run")
            try await eventually("it is made in the new directory") { LoopbackProbe.isServed(socketPath: socket) }
            #expect(next.status == nil)
            // It looks at its key ten times a second, and uses it once a second.
            try await eventually("the key is proved eight times") {
                let counts = try countRecords(federation)
                return counts["encrypt", default: 0] >= 8 && counts["decrypt", default: 0] >= 8
            }
            // One for each node that was asked, and one more where it did not know of the policy yet.
            let counts = try countRecords(federation)
            #expect((1...6).contains(counts["describeKey"] ?? 0), "\(counts)")

            try FileManager.default.removeItem(atPath: "\(root)/run")
            try await eventually("a plugin that cannot have a socket ends") { next.status != nil }
            #expect(next.status.map { $0 >> 8 } == 1)
            #expect(log(root).contains("the socket was removed, and cannot be created again"), "\(log(root))")
        }
    }

    /// A running plugin's socket is never taken, though the second one may not connect to it.
    private func refuseSecond(_ root: String) async throws {
        let second = try start(root)
        defer { second.stop() }
        try await eventually("the second plugin gives up") { second.status != nil }
        #expect(second.status.map { $0 >> 8 } == 1)
        #expect(log(root).contains("is in use by a running process"))
        #expect(LoopbackProbe.isServed(socketPath: "\(root)/\(Self.socketName)"))
    }

    /// The plugin's audit records at all holders, by action.
    private func countRecords(_ federation: TestFederation) throws -> [String: Int] {
        var counts: [String: Int] = [:]
        for name in TestFederation.holders {
            let directory = "\(federation.files(name).dataPath)/audit"
            for entry in try AuditReader.tail(directory: directory, limit: 10_000)
            where entry.record.principal.hasSuffix("/workload/kms-eu") {
                counts[entry.record.action, default: 0] += 1
            }
        }
        return counts
    }

    private func start(_ root: String) throws -> DetachedProcess {
        try DetachedProcess.spawn(
            "/usr/bin/setpriv",
            arguments: [
                "--bounding-set=-all,+chown,+fowner", "--no-new-privs", Programs.plugin, "--config",
                "\(root)/plugin.yaml",
            ], log: "\(root)/plugin.log")
    }

    private func log(_ root: String) -> String {
        TextFile.lastLines(20, of: "\(root)/plugin.log").joined(separator: "\n")
    }

    private func configure(_ federation: TestFederation) throws {
        let layout = federation.federation.layout
        let endpoints = try TestFederation.holders.map { "\"\(try federation.node($0).apiEndpoint)\"" }
        let text = """
            socket: \(layout.root)/\(Self.socketName)
            socketOwner: 1001
            socketGroup: 1001
            key: \(TestFederation.key)
            endpoints: [\(endpoints.joined(separator: ", "))]
            regions: [\(TestFederation.holders.joined(separator: ", "))]
            identity: \(layout.identity(named: "kms-eu").path)
            statusRefresh: 100ms
            proofInterval: 1s

            """
        try PrivateFile.write(text, to: "\(layout.root)/plugin.yaml")
    }

    private static let policy = """
        statements:
          - id: plugin
            effect: allow
            principals: ["spiffe://claviger.local/workload/kms-eu"]
            actions: [use, describeKey]
            keys: {tenant: acme}

        """
}
