import ClientAPI
import FederationHarness
import Foundation
import NIOCore
import TestSupport
import Testing
import Verification

/// A placement with three custodians, and keys whose secrets the test knows.
struct BackupSite {
    static let custodians = ["ann", "bob", "cleo"]
    static let imported = "eu/acme/canary-imported"
    /// Has two versions, of which the first is to be destroyed.
    static let doomed = "eu/acme/canary-doomed"

    let shell: OperatorShell
    let client: FailoverClient
    private let material = (0..<32).map { _ in UInt8.random(in: .min ... .max) }
    /// Of every key but the imported one, by its name.
    private var ciphertexts: [String: [UInt8]] = [:]
    private var doomedCiphertext: [UInt8] = []

    static func principal(_ custodian: String) -> String { "spiffe://claviger.local/custodian/\(custodian)" }
    private static func plaintext(_ key: String) -> [UInt8] { Array("the plaintext of \(key)".utf8) }

    init(_ shell: OperatorShell, _ client: FailoverClient) async throws {
        (self.shell, self.client) = (shell, client)
        try await shell.federation.completeUpgrade(client)
        _ = try await client.putPolicy(placement: "eu", name: "canary-policy", document: Self.policy)
        for name in Self.custodians {
            try await shell.run(
                "claviger custodian keygen \(name).key; "
                    + "claviger ca issue --ca ca --uri \(Self.principal(name)) --out \(name)")
        }
        try shell.write(material, to: "material")
        try await shell.run(
            """
            claviger key create eu/acme/inbound --algorithm ml-kem-768 --purpose import
            claviger key import \(Self.imported) --algorithm hmac-sha256 --wrapping-key eu/acme/inbound \
                --material material
            claviger mac \(Self.imported) <<< message > tag
            """)
        _ = try await client.createKey(Self.doomed)
        doomedCiphertext = Array(try await client.encrypt(key: Self.doomed, plaintext: [1]).ciphertext)
        _ = try await client.rotateKey(Self.doomed)
        // More keys than one chunk takes.
        let names = (0..<520).map { "eu/canary-tenant-\($0 % 3)/canary-\($0)" }
        let made = await answers(for: names) { (try? await client.createKey($0, timeout: .seconds(30))) != nil }
        try #require(!made.contains(false))
        for name in names + [Self.doomed] {
            let answer = try await retrying(name) {
                try await client.encrypt(
                    key: name, plaintext: Self.plaintext(name), version: name == Self.doomed ? 2 : 0)
            }
            ciphertexts[name] = Array(answer.ciphertext)
        }
    }

    private static let policy = """
        statements:
          - id: canary
            effect: allow
            principals: ["spiffe://claviger.local/operator/admin"]
            actions: [use, manage, read, destroy, importKey]
          - id: agents
            effect: allow
            principals: ["spiffe://claviger.local/region/*/backup/*"]
            actions: [createBackup]
        """

    /// Every key works as it did, and the destroyed version does not.
    func expectAllKeys() async throws {
        try await shell.insist("claviger verify \(Self.imported) --mac tag <<< message")
        let failures = await answers(for: Array(ciphertexts)) { [client] name, ciphertext -> String? in
            do {
                return Array(try await client.decrypt(ciphertext: ciphertext).plaintext) == Self.plaintext(name)
                    ? nil : "\(name) opens wrongly"
            } catch {
                return "\(name): \(error)"
            }
        }.compactMap(\.self)
        #expect(failures.isEmpty, "\(failures.count) keys: \(failures.prefix(3))")
        let refusal = await #expect(throws: ClientError.self) { try await client.decrypt(ciphertext: doomedCiphertext) }
        #expect(refusal?.code == .invalidKeyState)
    }

    /// The labels of the known secrets and names that are in the files of a folder, in any spelling.
    func canaries(in folder: String) async throws -> Set<String> {
        let secrets = ["material": material, "name": Array("canary-".utf8), "plaintext": Self.plaintext("eu/")]
        let search = CanarySearch(patterns: secrets.flatMap { CanarySearch.patterns(label: $0, secret: $1) })
        let files = try await shell.files(in: folder)
        try #require(!files.isEmpty)
        return Set(try files.flatMap { try shell.bytes($0).withUnsafeBytes(search.hits).map(\.pattern.label) })
    }

    /// Has custodians release their shares to a node, and returns the options that name the files.
    func release(by custodians: [String], from shares: String, to node: String) async throws -> String {
        for name in custodians {
            try await shell.insist(
                "rm -f \(name).share; claviger custodian release eu --shares '\(shares)' --key \(name).key "
                    + "--node \(node) --out \(name).share --identity \(name)")
        }
        return custodians.map { "--share \($0).share" }.joined(separator: " ")
    }
}
