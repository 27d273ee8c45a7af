import ClientAPI
import Files
import Foundation
import Identity
import LocalDeployment
import NIOCore
import NIOPosix
import SwiftProtobuf
import TestSupport
import Testing
import Topology
import Transport
import UnaryGRPC

/// Where nodes are, and where they listen.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct AddressTests {
    @Test(
        "A client that knows one node learns the others at their IPv6 addresses, and refusals name them",
        .enabled(if: IPv6.isAvailable, "\(IPv6.absence)"))
    func sixth() async throws {
        try await TestFederation.run(hosts: ["::1", "::ffff:127.0.0.1", "127.0.0.1", "::1"]) { federation, _ in
            let first = try federation.node("eu-west")
            let admin = federation.federation.layout.identity(named: "admin").path
            let client = try await FailoverClient(
                try ClientConfiguration(
                    endpoints: [ClientEndpoint(host: first.host, port: Int(first.apiPort))], identityDirectory: admin))
            for node in federation.federation.topology.nodes {
                #expect(try await client.nodeStatus(node: node.name).node == node.name)
            }
            await client.close()
            let endpoint = "[::1]:\(first.apiPort)"
            for text in [endpoint, "::1:\(first.apiPort)"] {
                let status = try await OperatorCommand.run(
                    ["federation", "status", "--endpoint", text, "--identity", admin], in: federation)
                #expect(status.code == 0, "\(status)")
            }
            #expect(try await refusal(by: "us-east", in: federation).contains(endpoint))
        }
    }

    /// The endpoints in the refusal of a node outside the placement.
    private func refusal(by name: String, in federation: TestFederation) async throws -> [String] {
        let node = try federation.node(name)
        let client = try UnaryClient(
            target: .tls(
                host: node.host, port: Int(node.apiPort),
                credentials: try TLSCredentials(
                    directory: federation.federation.layout.identity(named: "admin").path), accepts: { _ in true }),
            eventLoop: MultiThreadedEventLoopGroup.singleton.any())
        var request = Claviger_V1_EncryptRequest()
        request.key = TestFederation.key
        request.plaintext = Data([1])
        let bytes: [UInt8] = try request.serializedBytes()
        do throws(GRPCStatus) {
            _ = try await client.call(KeyMethod.encrypt, ByteBuffer(bytes: bytes), deadline: .now() + .seconds(10))
            await client.close()
            throw GRPCStatus(.ok, "it was served")
        } catch {
            await client.close()
            return ClientError(error).endpoints
        }
    }

    @Test("A node whose host is no address of the machine says which one, and serves where it is told to listen")
    func listen() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let path = folder.path
        // An address for documentation (RFC 5737). Only this node runs, so nobody calls it.
        let foreign = "198.51.100.7"
        let text = try TestFederation.text([foreign] + TestFederation.localHosts.dropFirst())
        let topology = "\(path)/topology.yaml"
        try PrivateFile.write(text, to: topology)
        let federation = try LocalFederation(topologyPath: topology, layout: try LocalLayout(path), hosts: .any)
        try federation.prepare()
        let node = try #require(federation.topology.nodes.first)
        let files = federation.layout.node(node.name)
        let start = {
            try DetachedProcess.spawn(
                Programs.daemon, arguments: files.daemonArguments(topologyPath: topology), log: files.logPath)
        }

        let refused = try start()
        defer { refused.stop() }
        try await eventually("the node gives up") { refused.status != nil }
        #expect(refused.status.map { $0 >> 8 } == 1)
        let reason = "cannot listen on \(foreign):\(node.metricsPort): this machine has no such address"
        let log = TextFile.lastLines(20, of: files.logPath).joined(separator: "\n")
        #expect(log.contains(reason) && log.contains("'listen' of node \(node.name)"), "\(log)")

        let told = text.replacingOccurrences(of: "\"\(foreign)\"", with: "\(foreign), listen: 127.0.0.1")
        try PrivateFile.write(told, to: topology, replacing: true)
        let served = try start()
        defer { served.stop() }
        try await eventually("the node answers") {
            LoopbackProbe.status(host: "127.0.0.1", port: node.metricsPort, path: "/livez") == 200
        }
    }
}
