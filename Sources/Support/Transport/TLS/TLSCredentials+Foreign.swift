package import Files
import NIOSSL

/// A PEM text, with the name that errors give it.
package struct PEMText: Hashable, Sendable {
    let name: String
    let text: String

    package init(_ text: String, name: String) {
        self.text = text
        self.name = name
    }

    package init(file: String) throws(LocatedError) {
        self.init(try TextFile.read(file, limit: 4 << 20), name: file)
    }

    fileprivate func parsed<Content>(
        as kind: String, _ parse: ([UInt8]) throws -> Content
    ) throws(TransportError) -> Content {
        let bundle = PEMBundle(text.utf8)
        guard let content = try? parse(bundle.normalized) else {
            let problem = "\(name): this is not \(kind) in PEM"
            throw TransportError(bundle.explaining(problem, isCertificate: NIOSSLCertificate.isReadable))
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
