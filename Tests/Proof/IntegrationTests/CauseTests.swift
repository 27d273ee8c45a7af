import Authority
import ClientAPI
import Files
import Foundation
import Glibc
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// What an operator reads when programs do not come together: the file, the date or the address that is to blame.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct CauseTests {
    @Test("A node whose certificate has run out is not ready and says why; the command line names each cause")
    func causes() async throws {
        try await TestFederation.run { federation, client in
            try await commands(federation)
            let node = try federation.node("eu-north")
            #expect(try await client.nodeStatus(node: "eu-north").certificateEnds == end(federation, "eu-north"))
            try renew(federation, "eu-north", seconds: 15)
            try #require(try federation.process("eu-north").send(SIGHUP))
            try await eventually("the node tells the new end") {
                try await client.nodeStatus(node: "eu-north").certificateEnds == end(federation, "eu-north")
            }
            try await eventually("the node is not ready any more") {
                LoopbackProbe.status(host: node.host, port: node.metricsPort, path: "/readyz") == 503
            }
            try await eventually("the log tells of the end", within: .seconds(45)) {
                says(federation, "eu-north", "this node's certificate has expired")
            }
            // An operator's new connection finds the same from outside.
            let outside = try await run(federation, ["--endpoint", node.apiEndpoint])
            #expect(outside.text.contains("\(node.apiEndpoint): its certificate expired on 20"), "\(outside)")
        }
    }

    /// `claviger federation status` with something wrong about it.
    private func commands(_ federation: TestFederation) async throws {
        let node = try federation.node("eu-west")
        let closed = "127.0.0.1:1"
        let refused = try await run(federation, ["--endpoint", closed])
        #expect(refused.code == 1 && refused.text.contains("\(closed): nothing listens there"), "\(refused)")
        let metrics = try await run(federation, ["--endpoint", "\(node.host):\(node.metricsPort)"])
        // It answers in HTTP and closes, and the answer may be lost with that.
        let sentences = ["it does not speak TLS", "it ended the connection without a reason"]
        #expect(sentences.contains { metrics.text.contains($0) }, "\(metrics)")
        let peers = try await run(federation, ["--endpoint", node.peerEndpoint])
        #expect(peers.text.contains("it speaks TLS but not this protocol"), "\(peers)")

        let root = federation.federation.layout.root
        let authority = try CertificateAuthority.load(from: federation.federation.layout.authorityPath)
        let admin = try SPIFFEID("spiffe://claviger.local/operator/admin")
        let old = IdentityDirectory("\(root)/old")
        try authority.issue(admin, days: 1, now: Date() - 2 * 86_400).save(to: old)
        let expired = try await run(federation, ["--identity", old.path, "--endpoint", node.apiEndpoint])
        #expect(expired.text.contains("the certificate \(old.certificatePath) expired on 20"), "\(expired)")
        try await eventually("the node tells whose certificate ended") {
            says(federation, "eu-west", "its certificate expired on 20")
        }

        let foreign = IdentityDirectory("\(root)/foreign")
        try CertificateAuthority.create(trustDomain: "claviger.local").issue(admin).save(to: foreign)
        let stranger = try await run(federation, ["--identity", foreign.path, "--endpoint", node.apiEndpoint])
        #expect(stranger.text.contains("not issued by an authority in \(foreign.authorityPath)"), "\(stranger)")
        try await eventually("the node tells that it is not trusted") {
            says(federation, "eu-west", "it does not know the authority that issued it")
        }
    }

    private func run(_ federation: TestFederation, _ options: [String]) async throws -> OperatorCommand.Ending {
        try await OperatorCommand.run(["federation", "status", "--timeout", "2"] + options, in: federation)
    }

    private func renew(_ federation: TestFederation, _ name: String, seconds: TimeInterval) throws {
        let authority = try CertificateAuthority.load(from: federation.federation.layout.authorityPath)
        let identity = federation.federation.topology.identity(of: try federation.node(name))
        try authority.issue(identity, days: 1, now: Date() - 86_400 + seconds)
            .save(to: federation.files(name).identity, replacing: true)
    }

    /// When a node's certificate ends, in milliseconds since 1970.
    private func end(_ federation: TestFederation, _ name: String) throws -> Int64 {
        Int64(try federation.files(name).identity.summary().notAfter.timeIntervalSince1970) * 1000
    }

    private func says(_ federation: TestFederation, _ name: String, _ text: String) -> Bool {
        TextFile.lastLines(200, of: federation.files(name).logPath).contains { $0.contains(text) }
    }
}
