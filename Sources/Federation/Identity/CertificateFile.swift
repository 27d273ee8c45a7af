package import Files
package import SwiftASN1
import TextArmor
package import X509

/// Certificates and keys in PEM.
package enum CertificateFile {
    /// The largest file that is read, in bytes.
    package static let limit = 64 * 1024

    /// The parts of a text. Throws if one is damaged. Released versions accept a file whose last part is cut off.
    package static func documents(in text: String) throws -> [PEMDocument] {
        try PEMText(text).blocksBeforeCut.map { block in
            guard let bytes = block.bytes else { throw ASN1Error.invalidPEMDocument(reason: "a part is damaged") }
            return PEMDocument(type: block.label, derBytes: bytes)
        }
    }

    /// Every certificate in a text, at least one.
    package static func all(_ text: String, path: String) throws(LocatedError) -> [Certificate] {
        if let found = certificates(in: text), !found.isEmpty { return found }
        let problem = PEMText(text).explaining("this is not a certificate in PEM") { part in
            certificates(in: String(decoding: part, as: UTF8.self)) != nil
        }
        throw LocatedError(path, problem)
    }

    private static func certificates(in text: String) -> [Certificate]? {
        try? documents(in: text).map { try Certificate(pemDocument: $0) }
    }

    /// Every certificate in a file, at least one.
    package static func read(_ path: String) throws(LocatedError) -> [Certificate] {
        try all(try TextFile.read(path, limit: limit, droppingMark: true), path: path)
    }

    /// As `read`, and the file may also be one certificate in DER.
    package static func summaries(inPEMOrDER path: String) throws(LocatedError) -> [CertificateSummary] {
        let bytes = try TextFile.bytes(of: path, limit: limit)
        if let certificate = try? Certificate(derEncoded: bytes) { return [CertificateSummary(certificate)] }
        return try all(try TextFile.decode(bytes, source: path), path: path).map { CertificateSummary($0) }
    }

    /// The text of a file with these certificates, if it could be read again.
    package static func pem(_ certificates: [Certificate]) throws(LocatedError) -> String {
        guard let text = try? certificates.map({ try $0.serializeAsPEM().pemString + "\n" }).joined(),
            text.utf8.count <= limit
        else { throw LocatedError("", "\(certificates.count) certificates cannot be written in \(limit) bytes") }
        return text
    }

    /// The first part of a text that `read` takes for a private key. Other parts may stand before it, as the parameters
    /// of its curve that `openssl ecparam` writes.
    package static func privateKey<Key>(
        _ text: String, path: String, expecting kind: String = "a private key", read: (PEMDocument) throws -> Key
    ) throws(LocatedError) -> Key {
        for document in (try? documents(in: text)) ?? [] {
            if let key = try? read(document) { return key }
        }
        throw LocatedError(path, PEMText(text).explaining("this is not \(kind) in PEM"))
    }
}
