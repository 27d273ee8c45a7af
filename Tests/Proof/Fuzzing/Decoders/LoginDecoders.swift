import HTTPFormats
import KeyModel
import LoginOperations
import ServiceCore
import WebTokens

/// Tokens, JWTs, the files of login methods, and their stored rows.
enum LoginDecoders {
    static let all = [token, jwt, keySet, method] + rows

    /// The Ed25519 key of the test vectors in RFC 8032, and the generator of P-256.
    static let webKeys = """
        {"keys":[{"kty":"OKP","crv":"Ed25519","kid":"a","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"},\
        {"kty":"EC","crv":"P-256","alg":"ES256","x":"axfR8uEsQkf4vOblY6RA8ncDfYEt6zOg9KE5RdiYwpY",\
        "y":"T-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU"},{"kty":"RSA","n":"wQ","e":"AQAB"}]}
        """

    /// The proxy reads the placement by itself, and must find the one that a node finds.
    private static let token = FuzzedDecoder(
        "vault-token", from: VaultDecoders.origin, shape: .text, limit: 1024,
        seeds: { VaultDecoders.seeds("clv.eu." + String(repeating: "0123456789abcdef", count: 4)) },
        examine: { input in
            let text = VaultDecoders.text(input)
            let named = VaultWire.placement(ofToken: text)
            guard let secret = TokenSecret(text) else { return .refused }
            guard named == "\(secret.placement)" else { throw FuzzFinding("the proxy reads another placement") }
            guard !"\(secret)".contains(text.suffix(32)) else { throw FuzzFinding("a token prints itself") }
            return .accepted
        })

    private static let jwt = FuzzedDecoder(
        "jwt", from: VaultDecoders.origin, shape: .text,
        seeds: { VaultDecoders.seeds("eyJhbGciOiJFZERTQSJ9.eyJzdWIiOiJqb2IiLCJleHAiOjF9.AQID\n") },
        examine: { input in
            guard SignedJWT(VaultDecoders.text(input)) != nil else { return .refused }
            guard input.count(where: { $0 == UInt8(ascii: ".") }) == 2 else {
                throw FuzzFinding("a JWT has not three parts")
            }
            return .accepted
        })

    /// The stored form must give the same keys again.
    private static let keySet = FuzzedDecoder(
        "web-key-set", from: "an issuer of JWTs", shape: .text, isCanonical: false,
        seeds: { VaultDecoders.seeds(webKeys) }, decode: { try WebKeySet(parsing: $0).bytes }, encode: { $0 })

    private static let method = FuzzedDecoder(
        "login-method", from: "an administrator", shape: .text,
        seeds: {
            VaultDecoders.seeds(
                "type: approle\nroles:\n  - {name: web, ttl: 10m, maxTTL: 1h, secretIDUses: 1, policies: [a]}\n",
                "type: cert\nroles:\n  - {name: web, identities: [\"spiffe://claviger.local/workload/web\"]}\n",
                """
                type: kubernetes
                issuer: https://kubernetes.test
                jwks: '\(webKeys)'
                roles:
                  - {name: web, audiences: [vault], namespaces: [shop], serviceAccounts: [web]}
                """,
                """
                type: jwt
                issuer: https://issuer.test
                keys:
                  - |
                    -----BEGIN PUBLIC KEY-----
                    MCowBQYDK2VwAyEA11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=
                    -----END PUBLIC KEY-----
                roles:
                  - {name: job, audiences: [vault], subjects: ["job-*"], claims: {team: [shop]}, amr: [mfa]}
                """)
        },
        examine: { input in
            guard let method = try? LoginMethod(parsing: VaultDecoders.text(input)) else { return .refused }
            guard Set(method.roles.map(\.name)).count == method.roles.count else {
                throw FuzzFinding("two roles have one name")
            }
            guard method.issuer.isEmpty == [.approle, .cert].contains(method.kind) else {
                throw FuzzFinding("a method for JWTs has no issuer, or another method has one")
            }
            return .accepted
        })

    private static let rows: [FuzzedDecoder] = [
        .body("token-row", seeds: { [tokenSeed.bytes] }, rewriting: { TokenRow(body: $0)?.body }),
        .body(
            "token-tenant-row", seeds: { [BodySeed().texts("acme").bytes] },
            rewriting: { TokenTenantRow(body: $0)?.body }),
        .body(
            "user-token-row", seeds: { [BodySeed().texts("CLVTABCDEFGHIJKLMNOP").numbers(7, as: UInt64.self).bytes] },
            rewriting: { UserTokenRow(body: $0)?.body }),
        .body(
            "secret-id-row",
            seeds: {
                let role = BodySeed().texts("web").numbers(7, as: UInt64.self)
                return [role.numbers(1, as: UInt32.self).list(of: "team").list(of: "shop").bytes]
            }, rewriting: { SecretIDRecord(body: $0)?.body }),
    ]

    private static var tokenSeed: BodySeed {
        let kind = BodySeed().numbers(1, as: UInt8.self)
        let origin = kind.texts("acme").numbers(1, as: UInt8.self).texts("web", "approle").numbers(7, as: UInt64.self)
        let rights = origin.texts("parent").numbers(1, 1, as: UInt8.self).list(of: "readers").numbers(
            0, as: UInt16.self)
        let lifetime = rights.numbers(1000, as: Int64.self).numbers(60, 0, 600, 0, as: UInt32.self)
        let uses = lifetime.numbers(1, as: UInt8.self).numbers(3, as: UInt32.self)
        return uses.texts("auth/approle/login", "approle").list(of: "role_name").list(of: "web")
    }
}
