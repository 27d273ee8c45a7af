import Bytes
import CPKCS11
package import PKCS11Daemon

/// One well-formed request of each kind that the PKCS #11 daemon knows.
package struct TokenSamples: Sendable {
    /// It has the shape of a certificate, with empty names and an empty key.
    package static let certificate: [UInt8] = {
        let time = element(0x17, Array("300101000000Z".utf8))
        let empty = element(0x30, [])
        let fields = [element(0x02, [1]), empty, empty, element(0x30, time + time), empty, empty]
        return element(0x30, element(0x30, Array(fields.joined())) + empty + element(0x03, [0]))
    }()

    /// A private key of ECDSA.
    var key = ObjectReference(
        .privateKey, of: .init(keyID: [UInt8](repeating: 7, count: 16), number: 1, createdAt: 9), name: "web")

    package init() {}

    var signature: TokenRequest.Body {
        .sign(.init(key, mechanism: CKM_ECDSA, hash: 0), continues: false, [UInt8](repeating: 1, count: 32))
    }

    package var requests: [TokenRequest.Body] {
        let once = [UInt8](repeating: 5, count: 16)
        var publicHalf = Template()
        publicHalf.add(CKA_EC_PARAMS, [0x06, 0x05, 0x2B, 0x81, 0x04, 0x00, 0x22])
        var privateHalf = Template()
        privateHalf.add(CKA_TOKEN, flag: true)
        privateHalf.add(CKA_SIGN, flag: true)
        privateHalf.add(CKA_LABEL, Array("made".utf8))
        var stored = Template()
        stored.add(CKA_CLASS, number: CKO_CERTIFICATE)
        stored.add(CKA_TOKEN, flag: true)
        stored.add(CKA_VALUE, Self.certificate)
        return [
            .describeToken, .logIn(pin: [1, 2, 3, 4]), .find(cursor: "", privateHalf), .random(count: 16), signature,
            .hashPart(hash: CKM_SHA256, continues: false, [1, 2, 3]),
            .sign(.init(key, mechanism: CKM_SHA256_RSA_PKCS_PSS, hash: CKM_SHA256), continues: true, []),
            .decrypt(.init(key, mechanism: CKM_RSA_PKCS_OAEP, hash: CKM_SHA256), [4, 5, 6]),
            .generatePair(
                idempotencyKey: once, mechanism: CKM_EC_KEY_PAIR_GEN, publicHalf: publicHalf, privateHalf: privateHalf),
            .create(idempotencyKey: once, stored), .destroy(idempotencyKey: once, .ofPair(key)),
            .destroy(idempotencyKey: once, .issuer(name: "issuer-1")),
            .setAttributes(idempotencyKey: once, .issuer(name: "issuer-1"), privateHalf),
            .verify(.init(key, mechanism: CKM_ECDSA, hash: 0), continues: false, once + once, signature: once),
        ]
    }

    private static func element(_ tag: UInt8, _ content: [UInt8]) -> [UInt8] { [tag, UInt8(content.count)] + content }
}

/// Malformed input for the socket of the PKCS #11 daemon, from a program that knows the PIN.
struct TokenVolleys: Sendable {
    let samples: TokenSamples
    let pin: [UInt8]

    func all() -> [VolleyKind] {
        let opening = framed(.describeToken)
        let large = [UInt8](bigEndian: UInt32(TokenRequest.maximumBytes))
        return StreamVolleys.plain(opening: opening, noise: 0.15) + [
            Self.kind("a length over the limit", 0.03, .server) {
                [UInt8](bigEndian: UInt32($0.number(TokenRequest.maximumBytes + 1...Int(UInt32.max))))
            },
            Self.kind("half a large request", 0.005, .stay(for: 3000)) { large + $0.bytes(0...900_000) },
            Self.kind("an unknown version or request", 0.1, .server) { chance in
                let head = chance.one(of: [[0, 1], [2, 1], [1, 0], [1, 13]] as [[UInt8]], else: [])
                return .field(head + .field(pin) + chance.bytes(0...40))
            },
            Self.kind("requests that wait for no reply", 0.02, .deaf(for: 100)) { _ in
                (0..<200).flatMap { _ in opening }
            },
            Self.kind("a wrong PIN", 0.01, .stay(for: 1500)) {
                .field(TokenRequest(samples.signature, pin: $0.bytes(1...255)).encoded)
            },
            Self.kind("searches without a login", 0.05, .leave(after: 15)) { _ in
                .field(TokenRequest(.find(cursor: "", Template()), pin: []).encoded)
            },
            Self.kind("changed bytes", 0.5, .leave(after: 15)) { chance in
                let body = chance.one(of: samples.requests, else: .describeToken)
                return .field(chance.mutated(TokenRequest(body, pin: pin).encoded))
            },
            Self.kind("leaving before the reply", 0.1, .reset(after: 0)) { _ in framed(samples.signature) },
        ]
    }

    private func framed(_ body: TokenRequest.Body) -> [UInt8] { .field(TokenRequest(body, pin: pin).encoded) }

    private static func kind(
        _ name: String, _ share: Double, _ ending: Volley.Ending, _ bytes: @escaping @Sendable (inout Chance) -> [UInt8]
    ) -> VolleyKind {
        VolleyKind(name, share) { Volley(bytes: bytes(&$0), ending: ending) }
    }
}
