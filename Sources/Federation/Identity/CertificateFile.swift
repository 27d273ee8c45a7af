package import Files
package import SwiftASN1
package import X509

/// Certificates and keys in PEM.
package enum CertificateFile {
    /// The largest file that is read, in bytes.
    package static let limit = 64 * 1024

    /// The parts of a text, whose lines may have any length (RFC 7468, section 2). The parser of SwiftASN1 takes only
    /// lines of 64 characters.
    package static func documents(in text: String) throws -> [PEMDocument] {
        var lines: [Substring] = []
        var body: Substring?
        let separated = String(decoding: PEMBundle.separatingParts(of: Array(text.utf8)), as: UTF8.self)
        for line in separated.split(whereSeparator: \.isNewline) {
            let isBoundary = line.hasPrefix("-----")
            guard isBoundary else {
                body?.append(contentsOf: line.filter { !$0.isWhitespace })
                continue
            }
            while let rest = body, !rest.isEmpty {
                lines.append(rest.prefix(64))
                body = rest.dropFirst(64)
            }
            lines.append(line[...(line.lastIndex(of: "-") ?? line.startIndex)])
            body = line.hasPrefix("-----BEGIN") ? "" : nil
        }
        return try PEMDocument.parseMultiple(pemString: lines.joined(separator: "\n"))
    }

    /// Every certificate in a text, at least one.
    package static func all(_ text: String, path: String) throws(LocatedError) -> [Certificate] {
        let found = try? documents(in: text).map { try Certificate(pemDocument: $0) }
        guard let found, !found.isEmpty else { throw LocatedError(path, "this is not a certificate in PEM") }
        return found
    }

    /// Every certificate in a file, at least one.
    package static func read(_ path: String) throws(LocatedError) -> [Certificate] {
        try all(try TextFile.read(path, limit: limit, droppingMark: true), path: path)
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
    package static func privateKey<Key>(_ text: String, read: (PEMDocument) throws -> Key) -> Key? {
        for document in (try? documents(in: text)) ?? [] {
            if let key = try? read(document) { return key }
        }
        return nil
    }
}
