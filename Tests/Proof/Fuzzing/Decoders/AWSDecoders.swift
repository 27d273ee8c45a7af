import AWSKMS
import Bytes
import KeyModel
import NIOHTTP1
import RequestSigning
import Serving
import StrictJSON

/// What the HTTP port reads of a request of the AWS KMS API.
enum AWSDecoders {
    static let all = [json, parameters, authorization, signedHead, keyIdentifier, token, keyPolicy]

    private static let origin = "a caller of the HTTP port"
    private static let body = #"{"KeyId":"alias/a","Plaintext":"aGk=","EncryptionContext":{"\u00e9":"1","e\u0301":""}}"#

    private static func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    private static func account() throws -> AWSAccount {
        try AWSAccount(TenantName("acme"), in: PlacementName("eu"), clusterID: CryptoSamples.cluster)
    }

    // MARK: Bodies

    private static let json = FuzzedDecoder(
        "strict-json", from: origin, shape: .text, isCanonical: false,
        seeds: { [body, #" [null, true, false, -0.5e+3, "\ud83d\ude00\n\"\\\/", [{}]] "#].map { Array($0.utf8) } },
        decode: { ExactJSON(value: try JSON(parsing: $0)) }, encode: { $0.value.bytes },
        and: { try checkStrictness(of: $0.value, depth: 1) })

    private static func checkStrictness(of value: JSON, depth: Int) throws {
        let children: [JSON]
        switch value {
        case .array(let items): children = items
        case .object(let members):
            guard Set(members.map { Array($0.key.utf8) }).count == members.count else {
                throw FuzzFinding("a name is repeated")
            }
            children = members.map(\.value)
        default: return
        }
        guard depth <= JSON.maximumDepth else { throw FuzzFinding("values are nested too deeply") }
        for child in children { try checkStrictness(of: child, depth: depth + 1) }
    }

    private static let parameters = FuzzedDecoder(
        "aws-parameters", from: origin, shape: .text, seeds: { [Array(body.utf8)] },
        examine: { input in
            guard let parameters = try? Parameters(parsing: input),
                let pairs = try? parameters.pairs("EncryptionContext"),
                let blob = try? parameters.requiredBlob("Plaintext", length: 1...64)
            else { return .refused }
            guard (1...64).contains(blob.count) else { throw FuzzFinding("a blob is outside of its limits") }
            let sent = try JSON(parsing: input)["EncryptionContext"] ?? .object([])
            let read = JSON.object(pairs.map { (key: $0.key, value: .string($0.value)) })
            guard read.bytes == sent.bytes else { throw FuzzFinding("the context is not the one that was sent") }
            return .accepted
        })

    // MARK: Signatures

    private static let timestamp = "20010909T014640Z"
    /// The timestamp in seconds since 1970.
    private static let now: Int64 = 1_000_000_000
    private static let bodyHash = CanonicalRequest.hash(Array(body.utf8))
    private static let key = SigningKey(
        secret: CryptoSamples.secret, scope: SigningScope(day: "20010909", region: "eu", service: "kms"))
    private static let signedHeaders = [
        (name: "host", values: ["kms.example"]), (name: "x-amz-date", values: [timestamp]),
        (name: "x-amz-target", values: ["TrentService.Encrypt"]),
    ]
    private static let signature = key.authorization(
        of: CanonicalRequest(method: "POST", path: "/", headers: signedHeaders, bodyHash: bodyHash), at: timestamp,
        accessKey: "CLVKABCDEFGHIJKLMNOP")

    private static let authorization = FuzzedDecoder(
        "aws-authorization", from: origin, shape: .text, isCanonical: false, seeds: { [Array(signature.utf8)] },
        decode: { AuthorizationHeader(text($0)).map(normalText) }, encode: { Array($0.utf8) },
        and: { normal in
            let names = AuthorizationHeader(normal)?.signedNames ?? []
            guard names == Set(names).sorted(), names.count <= 64 else {
                throw FuzzFinding("the signed names are repeated, out of order or too many")
            }
        })

    private static func normalText(of header: AuthorizationHeader) -> String {
        let scope = "\(header.scope.day)/\(header.scope.region)/\(header.scope.service)/aws4_request"
        return "AWS4-HMAC-SHA256 Credential=\(header.accessKey)/\(scope), "
            + "SignedHeaders=\(header.signedNames.joined(separator: ";")), "
            + "Signature=\(Hexadecimal.encode(header.signature))"
    }

    /// One header on each line. Only the headers that were signed may pass, apart from their white space.
    private static let signedHead = FuzzedDecoder(
        "aws-signed-head", from: origin, shape: .text,
        seeds: {
            let lines = signedHeaders.map { "\($0.name):\($0.values[0])\n" }.joined()
            return [Array("\(lines)x-amz-content-sha256:\(bodyHash)\nauthorization:\(signature)".utf8)]
        },
        examine: { input in
            var headers = HTTPHeaders()
            for line in input.split(separator: UInt8(ascii: "\n")) {
                let name = line.prefix { $0 != UInt8(ascii: ":") }
                // The HTTP parser lets no other names through.
                guard name.allSatisfy({ (0x21...0x7e).contains($0) }) else { return .refused }
                headers.add(name: text(name), value: text(line.dropFirst(name.count + 1)))
            }
            guard let head = try? SignedHead(headers, now: now),
                (try? head.verify(bodyHash: bodyHash, with: key)) != nil
            else { return .refused }
            for (name, values) in signedHeaders {
                let sent = headers[name].map { value in value.filter { !$0.isWhitespace } }
                guard sent == values else { throw FuzzFinding("the signature passes with another \(name)") }
            }
            guard (try? head.verify(bodyHash: CanonicalRequest.hash([]), with: key)) == nil,
                (try? SignedHead(headers, now: now + 901)) == nil
            else { throw FuzzFinding("the signature passes with another body, or after 15 minutes") }
            return .accepted
        })

    // MARK: Members

    private static let keyIdentifier = FuzzedDecoder(
        "aws-key-identifier", from: origin, shape: .text, isCanonical: false,
        seeds: {
            let id = KeyID(high: 1, low: 0xabc)
            let texts = [id.uuid, "alias/orders", try account().arn(ofKey: id), try account().arn(ofAlias: "Shop/a_b")]
            return texts.map { Array($0.utf8) }
        }, decode: { try KeyIdentifier(parsing: text($0), region: PlacementName("eu")) },
        encode: { (identifier: KeyIdentifier) in
            let prefix = identifier.account.map { "arn:aws:kms:eu:\($0):" } ?? ""
            switch identifier.name {
            case .id(let id): return Array((prefix.isEmpty ? id.uuid : "\(prefix)key/\(id.uuid)").utf8)
            case .alias(let name): return Array("\(prefix)alias/\(name)".utf8)
            }
        })

    private static let marker = OpaqueToken(purpose: "keys", clusterID: CryptoSamples.cluster)

    /// No variation has the right checksum, so each input is also tried as the content of a token.
    private static let token = FuzzedDecoder(
        "aws-token", from: origin, limit: 1024,
        seeds: { try [[], [1, 2, 3]].map { Array(try marker.encode($0).utf8) } },
        examine: { input in
            let made = try marker.encode(input)
            let other = OpaqueToken(purpose: "grants", clusterID: CryptoSamples.cluster)
            guard try marker.decode(made) == input, try other.decode(made) == nil else {
                throw FuzzFinding("a token loses its content, or serves another purpose")
            }
            guard let content = try marker.decode(text(input)) else { return .refused }
            guard try Array(marker.encode(content).utf8) == input else { throw FuzzFinding("a token has two texts") }
            return .accepted
        })

    /// Nothing enforces a key policy, so an accepted one must neither restrict anything nor name anybody else.
    private static let keyPolicy = FuzzedDecoder(
        "aws-key-policy", from: origin, shape: .text,
        seeds: { [Array(KeyPolicyDocument.standard(for: try account()).utf8)] },
        examine: { input in
            let account = try account()
            let document = text(input)
            let verdicts = [true, false].map {
                (try? KeyPolicyDocument.check(document, for: account, allowsLockout: $0)) != nil
            }
            guard verdicts[0] == verdicts[1] else { throw FuzzFinding("a policy that locks the account out is kept") }
            guard verdicts[0] else { return .refused }
            let own: [String?] = [account.number, account.arn(ofPrincipal: "root")]
            let restrictions = ["Condition", "NotAction", "NotPrincipal", "NotResource"]
            for statement in items(try JSON(parsing: Array(document.utf8))["Statement"]) {
                guard statement["Effect"]?.text == "Allow", restrictions.allSatisfy({ statement[$0] == nil }),
                    items(statement["Principal"]?["AWS"]).allSatisfy({ own.contains($0.text) })
                else { throw FuzzFinding("a policy is kept that would have to be enforced") }
            }
            return .accepted
        })

    private static func items(_ member: JSON?) -> [JSON] {
        if case .array(let items) = member { items } else { [member ?? .null] }
    }
}

/// Compares values byte by byte, and without the encoder that is under test.
private struct ExactJSON: Equatable {
    let value: JSON

    static func == (first: Self, second: Self) -> Bool { isSame(first.value, second.value) }

    private static func isSame(_ first: JSON, _ second: JSON) -> Bool {
        switch (first, second) {
        case (.null, .null): true
        case (.bool(let one), .bool(let other)): one == other
        case (.number(let one), .number(let other)), (.string(let one), .string(let other)):
            one.utf8.elementsEqual(other.utf8)
        case (.array(let one), .array(let other)): one.elementsEqual(other, by: isSame)
        case (.object(let one), .object(let other)):
            one.elementsEqual(other) { $0.key.utf8.elementsEqual($1.key.utf8) && isSame($0.value, $1.value) }
        default: false
        }
    }
}
