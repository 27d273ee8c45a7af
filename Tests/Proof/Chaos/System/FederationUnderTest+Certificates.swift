import FederationHarness
import Files
import FoundationEssentials
import Glibc
import Identity
import LocalDeployment
import Synchronization
import TestSupport
import Topology

/// What an operator does at the certificate authority.
extension FederationUnderTest {
    /// A row of `claviger ca status`.
    private struct CertificateStatus: Decodable {
        let issuer: String
        let trusts: [String]
    }

    /// A new node makes its key on its own host, and gets its certificate from a signer by a token.
    func join(_ name: String) async throws {
        let (node, files, authority) = (try topology.existing(name), federation.layout.node(name), authorityPath)
        try PrivateFile.makeDirectory(files.dataPath)
        try PrivateFile.write(UUID().uuidString, to: files.passphrasePath)
        // On loopback the signer borrows a port of the node, which does not run yet.
        let (host, port) = (network.harnessHost?.address ?? node.host, node.peerPort)
        let (token, log) = ("\(folder)/\(name).token", "\(folder)/signer.log")
        let serve =
            ["ca", "serve", "--ca", authority, "--listen", "\(host):\(port)"]
            + topology.nodes.flatMap { ["--endpoint", $0.apiEndpoint] }
        try await claviger([
            "node", "add", name, "--region", node.region, "--ca", authority, "--signer", "\(host):\(port)", "--out",
            token,
        ])
        let (network, command) = (network, programs.command)
        let spawn = { @Sendable in try DetachedProcess.spawn(command, arguments: serve, log: log) }
        let signer = try await blocking { try network.harnessHost?.run(spawn) ?? spawn() }
        defer {
            signer.send(SIGKILL)
            signer.wait()
        }
        try await retrying("\(name) does not join; see \(log)", for: .seconds(20)) {
            let end = try await blocking {
                try network.run(at: .node(name, region: node.region)) {
                    try runProgram(command, ["node", "join", "--token-file", token, "--identity", files.identity.path])
                }
            }
            guard end.code == 0 else { throw TestFailure("\(end)") }
        }
    }

    private var authorityPath: String { state.withLock { $0.authority } ?? federation.layout.authorityPath }

    /// Everybody trusts both authorities, then has a certificate of the new one, then trusts only that.
    func rollOverAuthority() async throws {
        let (old, new, former) = (authorityPath, "\(folder)/ca-\(now)", "\(folder)/admin-\(now)")
        let issuers = Set(try await certificates().map(\.issuer))
        try await claviger(["ca", "init", "--dir", new, "--trust-domain", trustDomain])
        try await claviger(["ca", "trust", "--ca", new, "--add", "\(old)/ca.pem"])
        try await changeIdentities(["ca", "trust", "--add", "\(new)/ca.pem"]) { $0.trusts.count == 2 }
        try FileManager.default.copyItem(atPath: adminIdentity, toPath: former)
        try await changeIdentities(["ca", "renew", "--ca", new]) { !issuers.contains($0.issuer) }
        let asFormer = ["placement", "list", "--identity", former] + federationOptions
        try await claviger(asFormer)
        try await claviger(["ca", "trust", "--ca", new, "--remove", "\(old)/ca.pem"])
        try await changeIdentities(["ca", "trust", "--remove", "\(old)/ca.pem"]) { $0.trusts.count == 1 }
        state.withLock { $0.authority = new }
        guard try await runCommand(asFormer + ["--timeout", "2"]).code == 1 else {
            throw TestFailure("a certificate of the former authority is not refused")
        }
    }

    /// Runs a command for every identity, and waits until nodes and plugins use what it wrote.
    private func changeIdentities(_ command: [String], until isMet: (CertificateStatus) -> Bool) async throws {
        let layout = federation.layout
        let callers = try FileManager.default.contentsOfDirectory(atPath: layout.identitiesPath).sorted()
        let renewals = try plugins.renewals()
        for identity in callers.map(layout.identity(named:)) + nodes.map({ layout.node($0).identity }) {
            try await claviger(command + ["--identity", identity.path])
        }
        for node in topology.nodes { _ = federation.process(of: node).send(SIGHUP) }
        let step = command.prefix(3).joined(separator: " ")
        try await eventually("plugins follow '\(step)'", within: .seconds(30)) {
            try plugins.renewals().allSatisfy { $0.value > renewals[$0.key] ?? 0 }
        }
        try await eventually("nodes follow '\(step)'", within: .seconds(30)) {
            try await certificates().count(where: isMet) == nodes.count
        }
    }

    private func certificates() async throws -> [CertificateStatus] {
        let text = try await claviger(["ca", "status", "--output", "json"] + federationOptions)
        return try JSONDecoder().decode([CertificateStatus].self, from: Data(text.utf8))
    }
}
