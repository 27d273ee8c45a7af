import Adversary
import KeyFormats
import KeyOperations
import PKCS11Daemon

/// What hosts send to the PKCS #11 daemon, and the certificates that they store.
enum TokenDecoders {
    static let all = [request, certificate, certificateBody]

    /// A request that is well-formed is also interpreted, as far as that takes no node.
    private static let request = FuzzedDecoder(
        "pkcs11-request", from: "a local program", limit: 64 << 10, isCanonical: true,
        seeds: { TokenSamples().requests.map { TokenRequest($0, pin: Array("4711".utf8)).encoded } },
        decode: { try TokenRequest(decoding: $0) }, encode: { $0.encoded },
        and: { request in
            switch request.body {
            case .sign(let use, let continues, let input):
                _ = try? SignatureScheme(use, input, after: nil, continues: continues)
            case .generatePair(_, let mechanism, let publicHalf, let privateHalf):
                _ = try? NewPair(mechanism: mechanism, publicHalf: publicHalf, privateHalf: privateHalf)
            case .create(_, let template): _ = try? NewCertificate(template)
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
        seeds: { [[1, 0, 0, 0, 0, 0, 0, 0, 9] + TokenSamples.certificate] },
        decode: { KeyCertificate(body: $0)?.body }, encode: { $0 })
}
