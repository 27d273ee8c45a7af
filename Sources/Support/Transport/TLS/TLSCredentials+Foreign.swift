import NIOSSL
package import TextArmor

extension PEMText {
    /// What `parse` makes of the text. The error names the text, and its first damaged line.
    func parsed<Content>(as kind: String, _ parse: ([UInt8]) throws -> Content) throws(TransportError) -> Content {
        guard let content = try? parse(normalized) else {
            let problem = "\(name): this is not \(kind) in PEM"
            throw TransportError(explaining(problem, isCertificate: NIOSSLCertificate.isReadable))
        }
        return content
    }
}

extension TLSCredentials {
    /// Makes credentials for a client of a server that is not part of a federation.
    ///
    /// - Parameters:
    ///   - authorities: nil to trust the system's authorities.
    ///   - identity: nil for a client without a certificate.
    package init(authorities: PEMText?, identity: (certificate: PEMText, key: PEMText)?) throws(TransportError) {
        trustRoots = try authorities?.parsed(as: "a certificate", NIOSSLCertificate.fromPEMBytes) ?? []
        chain = try identity?.certificate.parsed(as: "a certificate", NIOSSLCertificate.fromPEMBytes) ?? []
        privateKey = try identity?.key.parsed(as: "a private key without a passphrase") {
            try NIOSSLPrivateKey(bytes: $0, format: .pem)
        }
    }
}
