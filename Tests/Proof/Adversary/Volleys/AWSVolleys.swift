import FederationHarness
import StrictJSON

/// Malformed input and false credentials for the port that serves the AWS KMS API.
struct AWSVolleys: Sendable {
    private static let entry = Volley.Entry.tls(.nobody)

    /// Signs correctly, and may use the key.
    let user: AWSUser
    /// Only its access key is used, never its secret.
    let victim: AWSUser
    let key: String
    /// In base64.
    let ciphertext: String

    private var encryption: [UInt8] { AWSClient.encryption(of: [1, 2, 3], key: key).bytes }

    /// Broken TLS, HTTP and JSON.
    func malformed() -> [VolleyKind] {
        let opening = Array("GET /healthz/\(user.placement) HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".utf8)
        return StreamVolleys.plain(opening: opening, noise: 0.08)
            + StreamVolleys.tls(opening: opening, as: .nobody, share: 0.08) + brokenHTTP() + slowHTTP() + brokenJSON()
    }

    /// Well-formed requests that must not be authenticated.
    func forged() -> [VolleyKind] {
        [
            .inRow("wrong signatures", 0.7) { chance in
                var forger = victim
                forger.secret = "\(chance.next())"
                return forger.request("Encrypt", body: encryption)
            },
            .inRow("unknown access keys", 0.1) { chance in
                var forger = user
                let letters = chance.bytes(16...16).map { UInt8(ascii: "A") + $0 % 26 }
                forger.accessKey = String(decoding: Array(user.accessKey.utf8.dropLast(16)) + letters, as: UTF8.self)
                return forger.request("Encrypt", body: encryption)
            },
            .inRow("signatures of other bodies", 0.18) { chance in
                let body = encryption
                return user.head("Encrypt", signing: chance.bytes(0...20), framing: "content-length: \(body.count)")
                    + body
            },
            .inRow("unknown region", 0.01, count: 1) { chance in
                var forger = user
                forger.placement = "r\(chance.next())"
                return forger.request("Encrypt", body: encryption)
            },
            .inRow("no signature", 0.01, count: 1) { _ in
                Array("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}".utf8)
            },
        ]
    }

    private func brokenHTTP() -> [VolleyKind] {
        [
            .single("changed request", 0.1, .leave(after: 10)) {
                $0.mutated(user.request("Encrypt", body: encryption))
            },
            // Only a signed head gets the node to read a body.
            .single("bad lengths and chunks", 0.04, .leave(after: 10)) { chance in
                HTTP1Volleys.badBody(&chance) { user.head("Encrypt", signing: [], framing: $0) }
            },
            .single("oversize head", 0.01, .leave(after: 30)) { HTTP1Volleys.oversizeHead(&$0) },
            .inRow("oversize length", 0.01, count: 1) { chance in
                user.head("Encrypt", signing: [], framing: "content-length: \(chance.number(140_000...(1 << 40)))")
            },
            .inRow("oversize chunks", 0.005, count: 1) { chance in
                let body = encryption + [UInt8](repeating: UInt8(ascii: " "), count: chance.number(140_000...300_000))
                let head = user.head("Encrypt", signing: body, framing: "transfer-encoding: chunked")
                let size = Array("\(String(body.count, radix: 16))\r\n".utf8)
                return head + size + body + Array("\r\n0\r\n\r\n".utf8)
            },
        ]
    }

    private func slowHTTP() -> [VolleyKind] {
        [
            VolleyKind("slow head", 0.002) { _ in
                let request = user.request("Encrypt", body: encryption)
                return Volley(entry: Self.entry, bytes: [], trickle: request, ending: .stay(for: 3000))
            },
            VolleyKind("slow body", 0.002) { chance in
                let head = user.head("Encrypt", signing: [], framing: "content-length: 130000")
                return Volley(
                    entry: Self.entry, bytes: head + chance.bytes(0...120_000), trickle: chance.bytes(0...100),
                    ending: .stay(for: 3000))
            },
            VolleyKind("answers that nobody reads", 0.02) { _ in
                let requests = String(
                    repeating: "GET /healthz/\(user.placement) HTTP/1.1\r\nHost: a\r\n\r\n", count: 500)
                return Volley(entry: Self.entry, bytes: Array(requests.utf8), inputs: 50, ending: .deaf(for: 400))
            },
        ]
    }

    private func brokenJSON() -> [VolleyKind] {
        let calls = [
            ("Encrypt", encryption), ("Decrypt", AWSClient.decryption(of: ciphertext).bytes),
            (
                "GenerateDataKey",
                Array(#"{"KeyId":"\#(key)","NumberOfBytes":32,"EncryptionContext":{"a":"\u00e9"}}"#.utf8)
            ),
        ]
        return [
            .inRow("signed malformed JSON", 0.3) { user.request("GenerateDataKey", body: malformedJSON(&$0)) },
            // A change can leave a request valid, but it must never be the node's fault.
            .inRow("signed changed JSON", 0.3, statuses: 200..<500) { chance in
                let call = chance.one(of: calls, else: calls[0])
                return user.request(call.0, body: chance.mutated(call.1))
            },
        ]
    }

    /// The parameters of a GenerateDataKey with one mistake.
    private func malformedJSON(_ chance: inout Chance) -> [UInt8] {
        let start = Array(#"{"KeyId":"\#(key)","NumberOfBytes":"#.utf8)
        let endings = [
            "32", "32,}", "32}}", "032}", "-1}", "1e999}", "NaN}", "99999999999999999999999}", "[32]}", "{}}",
            #"32,"NumberOfBytes":32}"#, #"32,"a":"\ud800"}"#, #"32,"a":"\x"}"#, "32,\"a\":\"\0\"}",
            #"32,"EncryptionContext":{"a":"1","\u0061":"2"}}"#, #"32,"EncryptionContext":[]}"#,
        ]
        switch chance.number(0...9) {
        case 0: return Array(start.prefix(chance.number(1...start.count)))
        case 1: return start + [UInt8](repeating: UInt8(ascii: "["), count: chance.number(30...50_000))
        case 2: return start + Array(#"32,"a":""#.utf8) + [0xC0, 0xFF] + Array(#""}"#.utf8)
        default: return start + Array(chance.one(of: endings, else: "").utf8)
        }
    }
}
