import ClientAPI
import FederationHarness
import FoundationEssentials
import LocalDeployment
import NIOCore
import NIOPosix
import StrictJSON
import TestSupport

/// The tokens and login methods for the attacked node's Vault API, and the calls of a healthy client.
struct VaultAccess: Sendable {
    /// The key is a test vector of RFC 8032. The volleys sign nothing with it.
    private static let methods = [
        "approle": "{type: approle, roles: [{name: web, ttl: 1m}]}",
        "jwt": """
        type: jwt
        issuer: https://issuer.test
        keys:
          - |
            -----BEGIN PUBLIC KEY-----
            MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=
            -----END PUBLIC KEY-----
        roles: [{name: job, audiences: [vault], subjects: [job]}]
        """,
    ]

    let volleys: VaultVolleys
    /// Those who are authenticated, and may leave an audit record for each call.
    let principals: Set<String>
    private let client: VaultClient
    private let scope: String
    private let login: JSON

    /// Returns when the node serves the client.
    init(_ setup: HostileSetup, by admin: FailoverClient) async throws {
        let placement = setup.plugin.placement
        let scope = "\(placement)/\(setup.tenant)"
        func user(_ name: String, _ actions: [String]) async throws -> VaultUser {
            try await VaultUser(name, placement: placement, tenant: setup.tenant, actions: actions, by: admin)
        }
        let attacker = try await user("vault-attacker", ["use", "secrets"])
        let healthy = try await user("vault-healthy", ["use", "manage", "secrets", "createSecretId"])
        var principals: Set = [attacker.principal, healthy.principal]
        for (name, document) in Self.methods {
            let stored = try await admin.putLoginMethod(name, document: document, in: scope)
            principals.formUnion(stored.method.roles.map(\.principal))
        }
        let client = VaultClient(
            healthy, at: try HTTP1Target(setup.target, trusting: setup.operatorCredentials()),
            on: MultiThreadedEventLoopGroup.singleton.any())
        try await retrying("the Vault API does not serve") { _ = try await client.call("POST", "transit/keys/vault") }
        let roleID = try await client.call("GET", "auth/approle/role/web/role-id")["role_id"]
        let secretID = try await client.call("POST", "auth/approle/role/web/secret-id")["secret_id"]
        let ciphertext = try await Self.encrypt("AQID", with: client)
        self.client = client
        self.scope = scope
        self.principals = principals
        login = JSON(["role_id": roleID, "secret_id": secretID])
        volleys = VaultVolleys(user: attacker, scope: scope, roleID: roleID?.text ?? "", ciphertext: ciphertext)
    }

    /// Every so many calls one comes over a new connection.
    func callers(newcomer: Int) -> [Callers] {
        [
            Callers("write and read a secret", perSecond: 10) { number in
                if number % newcomer == 0 { await client.close() }
                try await writeAndRead(number)
            },
            Callers("encrypt and decrypt by transit", perSecond: 20) { try await crypt($0) },
            Callers("log in by AppRole", perSecond: 2) { _ in
                try await client.call("POST", "auth/\(scope)/approle/login", login)
            },
        ]
    }

    func close() async { await client.close() }

    /// Some values are large, so that they compete with the volleys' uploads for the node's memory.
    private func writeAndRead(_ number: Int) async throws {
        let value = "\(number)" + String(repeating: "x", count: number % 20 == 0 ? 200_000 : 100)
        let version = try await client.write(value, to: "healthy")
        let found = try await client.read("healthy")
        guard found.version == version, found.value == value else { throw TestFailure("another secret came back") }
    }

    private func crypt(_ number: Int) async throws {
        let plaintext = Data("message \(number)".utf8).base64EncodedString()
        let request = JSON(["ciphertext": .string(try await Self.encrypt(plaintext, with: client))])
        guard try await client.call("POST", "transit/decrypt/vault", request)["plaintext"]?.text == plaintext else {
            throw TestFailure("another plaintext came back")
        }
    }

    private static func encrypt(_ plaintext: String, with client: VaultClient) async throws -> String {
        let answer = try await client.call("POST", "transit/encrypt/vault", JSON(["plaintext": .string(plaintext)]))
        guard let ciphertext = answer["ciphertext"]?.text else { throw TestFailure("the answer has no ciphertext") }
        return ciphertext
    }
}
