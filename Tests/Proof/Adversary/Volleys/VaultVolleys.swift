import Bytes
import FederationHarness
import FoundationEssentials

/// Malformed input and false credentials for the Vault API.
struct VaultVolleys: Sendable {
    /// A change can leave a request valid, but it must never be the node's fault.
    private static let noFault = 200..<500
    private static let nobody = VaultUser(token: "")

    /// Has a valid token, and may use the key `vault` and the tenant's secrets.
    let user: VaultUser
    /// placement/tenant
    let scope: String
    /// Of the role `web`. The volleys have no secret id.
    let roleID: String
    let ciphertext: String

    func all() -> [VolleyKind] { brokenHeads() + brokenBodies() + largeBodies() + falseTokens() + falseLogins() }

    private func brokenHeads() -> [VolleyKind] {
        let paths = [
            "secret/data/../../sys/mounts", "secret/data/%2e%2e/a", "secret/data/%", "secret/data/%zz",
            "secret/data/%00", "secret/data/%ff%fe", "secret/data/", "secret/data/a?version=x", "secret/a", "",
            "secret/data/a?version=99999999999999999999", "secret/data/a?list=perhaps", "nowhere/data/a", "sys/",
            "secret/data/" + String(repeating: "a/", count: 1500), "transit/keys/a%2fb", "auth/a/b/c/d/login",
        ]
        let valid = [
            "secret/data/a/b?version=1", "secret/metadata/a/?list=true", "transit/keys/vault",
            "sys/internal/ui/mounts/secret/a", "auth/token/lookup-self",
        ]
        let headers = [
            "x-vault-namespace: eu/other", "x-vault-namespace: ../..", "x-vault-wrap-ttl: -1", "x-vault-index: AQ==",
            "x-vault-wrap-ttl: 99999999999999999999h", "x-vault-index: %%%", "claviger-proxy-placement: \u{e9}",
        ]
        return [
            .inRow("malformed paths", 0.1) { chance in
                user.request(chance.one(of: ["GET", "LIST"], else: ""), chance.one(of: paths, else: ""))
            },
            .inRow("changed paths", 0.1, statuses: Self.noFault) { chance in
                let bytes = chance.mutated(Array(chance.one(of: valid, else: "").utf8))
                let path = bytes.map { (0x21...0x7e).contains($0) ? Self.text([$0]) : "%" + Hexadecimal.encode([$0]) }
                return user.request(chance.one(of: ["GET", "LIST"], else: ""), path.joined())
            },
            .inRow("malformed headers", 0.04) { chance in
                user.request("GET", "secret/data/absent", headers: [chance.one(of: headers, else: "")])
            },
            .inRow("unknown methods", 0.005, count: 1, statuses: 405..<406) { chance in
                user.request(chance.one(of: ["LIS", "LISTS", "LINK", "SCAN", "BREW"], else: ""), "secret/metadata/")
            },
            .single("changed requests with LIST", 0.04, .leave(after: 10)) { chance in
                let list = user.request("LIST", "secret/metadata/")
                return chance.mutated(list + user.request("POST", "secret/data/a", body: list) + list)
            },
            .single("bad lengths and chunks", 0.02, .leave(after: 10)) { chance in
                HTTP1Volleys.badBody(&chance) { user.head("POST", "secret/data/a", headers: [$0]) }
            },
        ]
    }

    private func brokenBodies() -> [VolleyKind] {
        let malformed = [
            "{", "[]", "1", #"{"data":}"#, #"{"data":[1]}"#, #"{"data":{"a":1,"a":2}}"#, #"{"data":{"a":"\ud800"}}"#,
            #"{"data":{},"options":{"cas":1e999}}"#, #"{"data":{},"options":{"cas":"x"}}"#, #"{"data":{}}}"#,
            #"{"data":{},"options":7}"#, #"{"data":"# + String(repeating: "[", count: 20_000),
        ]
        let calls = [
            ("secret/data/changed", #"{"data":{"a":[1,"\u00e9"]},"options":{"cas":0}}"#),
            ("secret/metadata/changed", #"{"max_versions":3,"delete_version_after":"1h","custom_metadata":{"a":"b"}}"#),
            ("secret/undelete/changed", #"{"versions":[1,"2"]}"#),
            ("transit/encrypt/vault", #"{"batch_input":[{"plaintext":"AQID","associated_data":"AQ=="}]}"#),
            ("transit/decrypt/vault", #"{"ciphertext":"\#(ciphertext)"}"#),
            ("transit/rewrap/vault", #"{"ciphertext":"\#(ciphertext)","key_version":"1"}"#),
            ("transit/datakey/wrapped/vault", #"{"bits":256}"#),
            ("sys/capabilities-self", #"{"paths":["secret/data/a","transit/keys/b"]}"#),
        ]
        return [
            .inRow("malformed JSON", 0.12) { chance in
                user.request("POST", "secret/data/malformed", body: Array(chance.one(of: malformed, else: "").utf8))
            },
            .inRow("changed JSON", 0.2, statuses: Self.noFault) { chance in
                let (path, body) = chance.one(of: calls, else: calls[0])
                return user.request("POST", path, body: chance.mutated(Array(body.utf8)))
            },
        ]
    }

    private func largeBodies() -> [VolleyKind] {
        [
            .inRow("oversize length", 0.005, count: 1, statuses: 413..<414) { chance in
                let length = chance.number(((2 << 20) + 1)...(1 << 40))
                return user.head("POST", "secret/data/a", headers: ["content-length: \(length)"])
            },
            .inRow("large body without a token", 0.005, count: 1, statuses: 413..<414) { _ in
                Self.nobody.head("POST", "auth/\(scope)/jwt/login", headers: ["content-length: 65537"])
            },
            .inRow("large malformed body", 0.002, count: 1) { chance in
                let filler = [UInt8](repeating: UInt8(ascii: "x"), count: chance.number(140_000...2_000_000))
                return user.request("POST", "secret/data/a", body: Array(#"{"data":{"a":""#.utf8) + filler)
            },
            // A token that only looks right must not get a share of the memory for large bodies.
            VolleyKind("slow large body with an unknown token", 0.005) { chance in
                let head = forger(&chance).head("POST", "secret/data/a", headers: ["content-length: 2000000"])
                return Volley(
                    entry: .tls(.nobody), bytes: head + chance.bytes(140_000...200_000), trickle: chance.bytes(0...100),
                    ending: .stay(for: 3000))
            },
        ]
    }

    private func falseTokens() -> [VolleyKind] {
        let denied = 403..<404
        return [
            .inRow("unknown tokens", 0.1) { forger(&$0).request("GET", "secret/data/healthy") },
            .inRow("malformed tokens", 0.1, statuses: denied) { chance in
                let cut = String(user.token.prefix(chance.number(0...user.token.count - 1)))
                let long = user.token + String(repeating: "A", count: chance.number(1...2000))
                let token = chance.one(of: [cut, long, "hvs." + cut, user.token.uppercased(), "root"], else: "")
                return VaultUser(token: token).request("GET", "secret/data/healthy")
            },
            .inRow("unknown wrapping tokens", 0.02) { forger(&$0).request("POST", "sys/wrapping/unwrap") },
        ]
    }

    private func falseLogins() -> [VolleyKind] {
        [
            .inRow("wrong secret ids", 0.06) { chance in
                let body = Array(#"{"role_id":"\#(roleID)","secret_id":"\#(chance.next())"}"#.utf8)
                return login("\(scope)/approle", chance.number(0...1) == 0 ? body : chance.mutated(body))
            },
            .inRow("forged JWTs", 0.08) { chance in
                login("\(scope)/jwt", Array(#"{"role":"job","jwt":"\#(Self.forgedJWT(&chance))"}"#.utf8))
            },
            .inRow("logins at unknown methods", 0.02) { chance in
                let methods = ["approle", "\(scope)/m\(chance.next())", "p\(chance.next())/t/jwt", "\(scope)/cert"]
                return login(chance.one(of: methods, else: ""), Array("{}".utf8))
            },
        ]
    }

    private func login(_ method: String, _ body: [UInt8]) -> [UInt8] {
        Self.nobody.request("POST", "auth/\(method)/login", body: body)
    }

    /// Has a token in the right form that no node has made.
    private func forger(_ chance: inout Chance) -> VaultUser {
        var token = Array(user.token.utf8)
        let end = token.count - 1
        token.replaceSubrange(end - 16..<end, with: Hexadecimal.encode(chance.bytes(8...8)).utf8)
        return VaultUser(token: Self.text(token))
    }

    /// Its claims suit the role, unless they are changed.
    private static func forgedJWT(_ chance: inout Chance) -> String {
        let algorithm = chance.one(of: ["none", "HS256", "EdDSA", "EdDSA", "RS256"], else: "")
        var parts = [
            Array(#"{"alg":"\#(algorithm)","typ":"JWT"}"#.utf8),
            Array(#"{"iss":"https://issuer.test","aud":["vault"],"sub":"job","exp":99999999999}"#.utf8),
            algorithm == "none" ? [] : chance.bytes(64...64),
        ]
        let changed = chance.number(0...4)
        if changed < parts.count { parts[changed] = chance.mutated(parts[changed]) }
        let texts = parts.map { Data($0).base64EncodedString().filter { $0 != "=" } }
        return texts.joined(separator: ".").replacing("+", with: "-").replacing("/", with: "_")
    }

    private static func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
}
