import Audit
import Authority
import ClientAPI
import FederationHarness
import Files
import Foundation
import Identity
import KeyModel
import LocalDeployment
import NIOCore
import TestSupport
import Testing
import Topology
import UnaryGRPC

/// Signers, authorities of jurisdictions and revocation, with the programs as they ship.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct CertificateTests {
    private let domain = "--trust-domain claviger.local"
    private let admin = "spiffe://claviger.local/operator/admin"

    @Test("A token gives one certificate, at its own signer only; files do the same by hand") func join() async throws {
        let folder = try TemporaryFolder()
        let site = try SignerSite(root: folder.path)
        defer { withExtendedLifetime(folder) { site.stop() } }
        let node = SPIFFEID.node(trustDomain: "claviger.local", region: "eu-west", name: "new")
        for name in ["eu", "other"] { try await site.run("ca init --dir @/\(name) \(domain) --jurisdiction EU") }
        let token = try await site.run("node add new --region eu-west --ca @/eu --signer \(site.address())")
        try folder.write([0xEF, 0xBB, 0xBF] + Array((token + "\r\n").utf8), "token")
        try folder.write(Array(token.utf8.dropLast(9)), "short")
        try await site.run("node join --token-file @/short --identity @/a", refused: "truncated")
        try await site.serve("other")
        try await site.run("node join --token-file @/token --identity @/a", refused: "not issued by a trusted")
        try await site.serve("eu")
        for _ in 0..<2 { try await site.run("node join --token-file @/token --identity @/a") }
        let joined = try IdentityMaterial(reading: site.identity("a")).check(expecting: node)
        try await site.serve("eu")
        try await site.run("node join --token-file @/token --identity @/b", refused: "was already used")
        try await site.run("ca renew --identity @/a --signer \(site.address())", refused: "without --endpoint")

        try await site.run("ca request --uri \(node) --identity @/a")
        let sign = "ca sign --ca @/eu --request @/a/request.pem --out @/signed.pem --uri"
        try await site.run("\(sign) \(admin)", refused: "the request is for")
        try await site.run("\(sign) \(node)")
        try await site.run("ca accept @/signed.pem --identity @/b", refused: "matches no key")
        try await site.run("ca accept @/signed.pem --identity @/a")
        try await site.run("ca renew --identity @/a --ca @/eu --days 8")
        let last = try IdentityMaterial(reading: site.identity("a")).check(expecting: node)
        #expect(last.key != joined.key && (7...8).contains(last.daysLeft()))
    }

    @Test("A revoked certificate loses its open connections and is not renewed") func revocation() async throws {
        try await TestFederation.run { federation, client in
            let site = try SignerSite(root: federation.federation.layout.root)
            defer { site.stop() }
            try await site.serve("ca", for: federation)
            try await site.run("federation upgrade --dir @")
            try await site.run("ca issue --ca @/ca --uri \(admin) --out @/lost")
            let key = try site.identity("lost").summary().key
            let renew = "ca renew --identity @/lost --signer \(site.address())"
            try await site.run(renew)
            let topology = federation.federation.topology
            let open = try topology.nodes.map { try topology.connection(to: $0, identity: site.identity("lost").path) }
            #expect(await codes(open) == [.ok])
            try await site.run("ca revoke --key \(key) --dir @ --identity @/identities/kms-eu", refused: "manageNodes")
            try await site.run("ca revoke --uri \(admin) --dir @", refused: "lock you out")
            try await site.run("ca revoke --cert @/identities/admin/cert.pem --dir @", refused: "lock you out")
            try await site.run("ca revoke --cert @/ca/ca.pem --dir @", refused: "a certificate authority")
            #expect(try await client.setRevoked(true, subject: key, reason: "laptop"))
            try await Task.sleep(for: .seconds(1))
            #expect(await !codes(open).contains(.ok))
            try await eventually("the caller is told why") { await codes(open) == [.unauthenticated] }
            try await site.run(renew, refused: "is revoked")
            #expect(try await site.run("ca revoked --dir @").contains("laptop"))
            try await revokeNode(federation, client, site)
            try await site.restart("us-east", of: federation, signer: 0)
            try await eventually("the list outlives a restart") { await codes(open) == [.unauthenticated] }
            try await site.run("ca unrevoke --cert @/lost/cert.pem --dir @")
            try await eventually("the caller is back") { await codes(open) == [.ok] }
            for connection in open { await connection.close() }
            let effects = try topology.nodes.flatMap {
                try AuditReader.tail(directory: "\(federation.files($0.name).dataPath)/audit", limit: 10_000)
            }.map(\.record.effectText)
            #expect(effects.contains("revoke \(key)") && effects.contains("unrevoke \(key)"))
        }
    }

    @Test(
        "Beside released nodes a signer renews, and a certificate is revoked only if their release knows how",
        .enabled(if: Release.arePresent, Release.absence), arguments: Release.all)
    func released(release: Release) async throws {
        try await TestFederation.run(release) { federation, client in
            let site = try SignerSite(root: federation.federation.layout.root)
            defer { site.stop() }
            try await site.serve("ca", for: federation)
            try await site.run("ca renew --identity @/nodes/eu-west/identity --signer \(site.address())")
            try await site.restart("eu-west", of: federation, signer: 0)
            let canRevoke = release.highestFeatureLevel >= FeatureLevel.reconfiguration
            // The first node is of today, and the second is released.
            for (number, endpoint) in federation.federation.topology.clientEndpoints.prefix(2).enumerated() {
                let subject = "\(admin)\(number)"
                try await site.run(
                    "ca revoke --uri \(subject) --dir @ --only --endpoint \(endpoint)",
                    refused: canRevoke ? nil : "federation upgrade")
                guard canRevoke else { continue }
                try await eventually("\(subject) is on the list") {
                    try await site.run("ca revoked --dir @").contains(subject)
                }
            }
            _ = try await client.createKey("eu/acme/afterwards")
        }
    }

    private func revokeNode(_ federation: TestFederation, _ client: FailoverClient, _ site: SignerSite) async throws {
        let peers = { try TestFederation.allNodes.map { try gauge("claviger_peer_connected", of: $0, federation) } }
        try await federation.underLoad(client) {
            try await site.run("ca revoke --cert @/nodes/eu-west/identity/cert.pem --dir @")
            try await eventually("its peers have left it", within: .seconds(3)) { try peers() == [0, 2, 2, 2] }
            try await site.run("ca revoke --cert @/nodes/eu-north/identity/cert.pem --dir @", refused: "too few")
            try await site.run("ca unrevoke --cert @/nodes/eu-west/identity/cert.pem --dir @")
            try await eventually("it is back") {
                try peers() == [3, 3, 3, 3] && LocalFederation.isReady(federation.node("eu-west"))
            }
        }
    }

    @Test("Nodes renew by themselves, and go over to authorities of their jurisdictions without a failed call")
    func rollover() async throws {
        try await TestFederation.run { federation, client in
            let site = try SignerSite(root: federation.federation.layout.root)
            defer { site.stop() }
            let west = federation.files("eu-west").identity
            try CertificateAuthority.load(from: "\(site.root)/ca")
                .issue(#require(try west.summary().identity), days: 30, now: Date() - 21 * 86_400)
                .save(to: west, replacing: true)
            let notDue = try federation.files("eu-north").identity.summary()
            for number in 0...1 { try await site.serve("ca", number: number, for: federation) }
            for name in TestFederation.allNodes {
                try await site.restart(name, of: federation, signer: name == "us-east" ? 1 : 0)
            }
            try await eventually("the old certificate is renewed") {
                try gauge("claviger_certificate_days_left", of: "eu-west", federation) == 29
            }
            #expect(try federation.files("eu-north").identity.summary() == notDue)
            try await site.run("ca issue --ca @/ca --uri \(admin) --out @/old")
            let old = try federation.federation.topology.connection(
                to: federation.node("eu-west"), identity: site.identity("old").path)
            #expect(await codes([old]) == [.ok])
            try await federation.underLoad(client, writes: true) { try await migrate(federation, site) }
            try await eventually("the old authority's connection ends") { await codes([old]) == [.unavailable] }
            await old.close()
            try await refuseForeignAuthority(federation, site)
        }
    }

    private func migrate(_ federation: TestFederation, _ site: SignerSite) async throws {
        struct Row: Decodable { let issuer: String, trusts: [String] }
        let status = {
            try await JSONDecoder().decode([Row].self, from: Data(site.run("ca status --dir @ --output json").utf8))
        }
        for (name, scope) in ["eu": "--jurisdiction EU", "us": "--jurisdiction US", "ops": "--callers-only"] {
            try await site.run("ca init --dir @/\(name) \(domain) \(scope)")
        }
        let all = ["ca", "eu", "us", "ops"].map { "--add @/\($0)/ca.pem" }.joined(separator: " ")
        for name in ["eu", "us", "ops"] { try await site.run("ca trust --ca @/\(name) \(all)") }
        // One node does not hear of the new authorities yet.
        try FileManager.default.copyItem(atPath: "\(site.root)/ca", toPath: "\(site.root)/late")
        try await site.serve("late", number: 1, for: federation)
        try await site.run("ca trust --ca @/ca \(all)")
        try await site.run("ca renew --identity @/identities/admin --signer \(site.address()) --if-due")
        try await eventually("most trust all") { try await status().map(\.trusts.count) == [4, 4, 4, 1] }
        try await site.serve("eu", for: federation)
        try await site.run(
            "ca renew --identity @/nodes/eu-west/identity --signer \(site.address()) --jurisdiction EU",
            refused: "not trusted yet by us-east")
        try await site.run("ca trust --ca @/late \(all)")
        try await eventually("all trust all") { try await status().allSatisfy { $0.trusts.count == 4 } }
        try await site.serve("us", number: 1, for: federation)
        try await site.run("ca renew --identity @/identities/admin --ca @/ops")
        try await eventually("all have renewed") {
            try await status().map { $0.issuer.prefix(2) } == ["EU", "EU", "EU", "US"]
        }
        for name in ["eu", "us", "ops"] { try await site.run("ca trust --ca @/\(name) --remove @/ca/ca.pem") }
        try await eventually("the old one is gone") { try await status().allSatisfy { $0.trusts.count == 3 } }
    }

    /// What the authority of the US makes in European names counts nowhere.
    private func refuseForeignAuthority(_ federation: TestFederation, _ site: SignerSite) async throws {
        for name in ["eu", "us"] { try await site.run("ca issue --ca @/\(name) --uri \(admin) --out @/\(name)-admin") }
        for line in ["key show \(TestFederation.key)", "key list eu/acme"] {
            try await site.run("\(line) --dir @ --identity @/eu-admin")
            try await site.run("\(line) --dir @ --identity @/us-admin", refused: "not accepted in placement eu")
        }
        try await site.run("ca issue --ca @/eu --uri spiffe://claviger.local/workload/w --out @/w")
        try await site.run("ca revoked --dir @ --identity @/w")
        let abroad = "--only --endpoint 127.0.0.1:\(try federation.node("us-east").apiPort) --timeout 2"
        try await site.run("ca revoked --identity @/w \(abroad)", refused: "not issued by an authority")
        let north = "spiffe://claviger.local/region/eu-north/node/eu-north"
        try await site.run("ca issue --ca @/us --uri \(north) --out @/forged")
        try await site.run(
            "ca renew --identity @/forged --signer \(site.address()) --jurisdiction EU",
            refused: "this authority is for EU")
        try await site.run(
            "ca renew --identity @/nodes/eu-west/identity --signer \(site.address(1))",
            refused: "not issued by a trusted")

        _ = try federation.process("eu-north").crash()
        let path = federation.federation.topologyPath
        let arguments = [
            "--node", "eu-north", "--data", "\(site.root)/forged-data", "--identity", "\(site.root)/forged",
        ]
        let honest = try await blocking { try runProgram(Programs.daemon, arguments + ["--topology", path]) }
        #expect(honest.code == 2 && honest.text.contains("cannot vouch"), "\(honest)")
        let wrong = try TextFile.read(path, limit: 1 << 20).replacingOccurrences(of: "[EU]", with: "[US]")
        try PrivateFile.write(wrong, to: "\(path).wrong")
        let process = try DetachedProcess.spawn(
            Programs.daemon, arguments: arguments + ["--topology", "\(path).wrong"], log: "\(site.root)/forged.log")
        defer { process.send(SIGKILL) }
        try await eventually("its peers refuse it") {
            try TextFile.read(federation.files("us-east").logPath, limit: 1 << 24).contains("cannot vouch for \(north)")
        }
        try await eventually("it is no peer") { try gauge("claviger_peer_connected", of: "us-east", federation) == 2 }
    }

    /// How a call ends on each connection.
    private func codes(_ connections: [UnaryClient]) async -> Set<GRPCCode> {
        var codes: Set<GRPCCode> = []
        for connection in connections {
            do throws(GRPCStatus) {
                _ = try await connection.call(FederationMethod.describe, ByteBuffer(), deadline: .now() + .seconds(10))
                codes.insert(.ok)
            } catch {
                codes.insert(error.code)
            }
        }
        return codes
    }

    private func gauge(_ metric: String, of name: String, _ federation: TestFederation) throws -> Double? {
        let node = try federation.node(name)
        let lines = LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics")?.split(
            separator: "\n")
        return lines?.first { $0.hasPrefix(metric) }?.split(separator: " ").last.flatMap { Double($0) }
    }
}
