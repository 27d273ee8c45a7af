import Adversary
import KeyFormats
import KeyModel
import KeyOperations
import PKCS11Daemon

/// What hosts send to the PKCS #11 daemon, and the certificates that they store.
enum TokenDecoders {
    static let all = [request, certificate, certificateBody, issuerBody, attributesBody]

    /// A request that is well-formed is also interpreted, as far as that takes no node.
    private static let request = FuzzedDecoder(
        "pkcs11-request", from: "a local program", limit: 64 << 10, isCanonical: true,
        seeds: { TokenSamples().requests.map { TokenRequest($0, pin: Array("4711".utf8)).encoded } },
        decode: { try TokenRequest(decoding: $0) }, encode: { $0.encoded },
        and: { request in
            switch request.body {
            case .sign(let use, let continues, let input), .verify(let use, let continues, let input, _):
                _ = try? SignatureScheme(use, input, after: nil, continues: continues)
            case .generatePair(_, let mechanism, let publicHalf, let privateHalf):
                _ = try? NewPair(mechanism: mechanism, publicHalf: publicHalf, privateHalf: privateHalf)
            case .create(_, let template): _ = try? NewObject(template)
            case .setAttributes(_, _, let template): _ = try? AttributeChange(template, of: Template())
            case .describeToken, .logIn, .find, .hashPart, .decrypt, .random, .destroy: break
            }
        })

    private static let certificate = FuzzedDecoder(
        "key-certificate", from: "a caller", seeds: { [TokenSamples.certificate] },
        examine: { input in
            guard let fields = CertificateFields(der: input) else { return .refused }
            let parts = [fields.serialNumber, fields.issuer, fields.subject, fields.publicKey]
            guard parts.allSatisfy({ input.firstRange(of: $0) != nil }) else {
                throw FuzzFinding("a field has bytes that the certificate lacks")
            }
            return .accepted
        })

    private static let certificateBody = FuzzedDecoder(
        "key-certificate-body", from: "a table", isCanonical: true,
        seeds: {
            let heads: [[UInt8]] = [[1, 0, 0, 0, 0, 0, 0, 0, 9], [2, 0, 0, 0, 0, 0, 0, 0, 9, 1, 0, 1, 65]]
            return heads.map { $0 + TokenSamples.certificate }
        },
        decode: { KeyCertificate(body: $0)?.body }, encode: { $0 })

    private static let issuerBody = FuzzedDecoder(
        "issuer-certificate-body", from: "a table", isCanonical: true,
        seeds: { [IssuerCertificate(TokenSamples.certificate, objectID: [7], attributes: .init(label: [65])).body] },
        decode: { IssuerCertificate(body: $0)?.body }, encode: { $0 })

    private static let attributesBody = FuzzedDecoder(
        "pair-attributes-body", from: "a table", isCanonical: true,
        seeds: { [PairAttributes(label: [65], subject: [0x30, 0], restrictions: .unmodifiable).body] },
        decode: { PairAttributes(body: $0)?.body }, encode: { $0 })
}
