import Audit
import ClavigerClient
import ClientAPI
import FederationHarness
import Files
import Identity
import KeyModel
import LocalDeployment
import TestSupport
import Testing
import Topology

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(5)))
struct AlgorithmTests {
    private static let python = "\(Programs.root)/.build/cryptography/bin/python"

    private static func policy(_ effect: String, _ actions: String) -> String {
        """
        statements:
          - {id: a, effect: \(effect), principals: ["spiffe://claviger.local/operator/admin"], actions: [\(actions)],
             keys: {tenant: acme}}
        """
    }

    @Test(
        "Every algorithm works through the command line, as openssl and Python's cryptography judge it",
        .enabled(if: TextFile.exists(python), "SKIPPED: there is no cryptography; run 'make deps-interop'"))
    func foreignJudges() async throws {
        try await TestFederation.run { federation, client in
            let root = federation.federation.layout.root
            let topology = "\(root)/topology.yaml"
            let more = "  wide: {jurisdictions: [EU, US], regions: [eu-central, eu-north, us-east], replicas: 3}\n"
            try PrivateFile.write(TextFile.read(topology, limit: 1 << 16) + more, to: topology, replacing: true)
            let applied = try await OperatorCommand.run(["topology", "apply", topology], in: federation)
            try #require(applied.code == 0, "\(applied)")
            for placement in ["eu", "wide"] {
                try await eventually("the policy of \(placement) is stored") {
                    let document = Self.policy("allow", "use, manage, destroy, exportKey")
                    _ = try await client.putPolicy(placement: placement, name: "all", document: document)
                    return true
                }
            }
            let script = "\(Programs.root)/Tests/Proof/IntegrationTests/interop/algorithms.py"
            let halves = try ["eu-west", "us-east"].map { try federation.node($0).apiEndpoint }
            let end = try await blocking {
                try runProgram(Self.python, [script, Programs.built.command, root] + halves)
            }
            try #require(end.code == 0, "\(end.text)")

            let records = try TestFederation.holders.flatMap {
                try AuditReader.tail(directory: "\(federation.files($0).dataPath)/audit", limit: 5000).map(\.record)
            }
            let served = Set(records.filter { $0.outcome == .done }.map(\.action))
            #expect(
                (ActionGroup.use.actions + [.importKey, .exportKey]).filter { !served.contains($0.rawValue) } == [])
            let exports = records.filter { $0.action == "exportKey" }
            for (outcome, effect) in [(.done, "to the public key"), (AuditOutcome(.approvalRequired), "request ")] {
                let effects = exports.filter { $0.outcome == outcome }.map(\.effectText)
                #expect(!effects.isEmpty && effects.allSatisfy { $0.hasPrefix(effect) && $0.contains("SHA-256") })
            }
            let marked = records.filter { $0.effectText == "used a compromised version" }
            #expect(Set(marked.map(\.action)) == ["decrypt", "reEncryptFrom", "verify"])
            let counts = try TestFederation.holders.map(federation.node).compactMap { node in
                LoopbackProbe.text(host: node.host, port: node.metricsPort, path: "/metrics")?
                    .firstMatch(of: /\nclaviger_compromised_uses_total (\d+)/).flatMap { Int($0.1) }
            }
            #expect(counts.reduce(0, +) == marked.count)
        }
    }

    @Test("The library has every operation, and forbidding decrypt forbids ReEncrypt")
    func library() async throws {
        try await TestFederation.run { federation, client in
            let keys = try await KeyClient(
                endpoints: [federation.node("eu-west").apiEndpoint],
                identity: federation.federation.layout.identity(named: "admin").path)
            func make(_ algorithm: String, _ purpose: String? = nil) async throws -> KeyReference {
                KeyReference(
                    try await keys.createKey("eu/acme/\(algorithm)", algorithm: algorithm, purpose: purpose).name)
            }
            let (signer, options) = (try await make("ecdsa-p256"), SignatureOptions(hash: .sha512))
            let signature = try await keys.sign([1], key: signer, options: options).bytes
            #expect(try await keys.isValid(signature: signature, of: [1], key: signer, options: options))
            #expect(try await !keys.isValid(signature: signature, of: [1], key: signer))
            let hmac = try await make("hmac-sha256")
            #expect(try await keys.isValid(mac: keys.mac([1], key: hmac).bytes, of: [1], key: hmac))
            let rsa = try await make("rsa-2048", "encrypt")
            #expect(
                try await keys.asymmetricDecrypt(keys.asymmetricEncrypt([1], key: rsa).bytes, key: rsa).bytes == [1])
            let kem = try await make("x-wing")
            let shared = try await keys.encapsulate(key: kem)
            #expect(try await keys.decapsulate(shared.ciphertext, key: kem).bytes == shared.plaintext)
            #expect(
                try await keys.sharedSecret(with: keys.publicKey(signer).bytes, key: make("ecdh-p256")).bytes.count
                    == 32)
            #expect(try await keys.randomBytes(5, scope: "eu/acme").count == 5)
            let aes = try await make("aes-256")
            let pair = try await keys.dataKeyPair("ed25519", under: aes, withPlaintext: false)
            #expect(pair.plaintext == nil && pair.publicKey?.count == 44)
            let data = try await keys.dataKey(under: KeyReference(TestFederation.key))
            #expect(try await keys.decrypt(keys.reEncrypt(data.ciphertext, to: aes).bytes) == data.plaintext)

            _ = try await client.putPolicy(placement: "eu", name: "no", document: Self.policy("forbid", "decrypt"))
            try await eventually("ReEncrypt is forbidden") {
                do throws(ClientError) {
                    _ = try await keys.reEncrypt(data.ciphertext, to: aes)
                    return false
                } catch {
                    return error.code == .permissionDenied
                }
            }
            await keys.close()
        }
    }
}
