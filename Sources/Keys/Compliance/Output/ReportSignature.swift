import Bytes
package import KeyCrypto
package import KeyModel

/// The signature in a report or a receipt. It stands in hexadecimal digits behind the last label, and covers every
/// other byte: what a person reads is what was signed, in each format.
package enum ReportSignature {
    /// What a document is. The raw value is signed too, so that a signature of one kind never counts for the other.
    package enum Purpose: String, Sendable, CaseIterable {
        case report, receipt, drill

        /// What stands before the digits.
        package var label: String { "claviger-\(rawValue)-signature-v1:" }
    }

    /// Of a document without its signature that somebody keeps in memory, in bytes.
    package static let largest = 256 << 20
    /// Of a report without its signature that is passed on in pages, in bytes.
    package static let largestInPages = 16 << 30
    /// More bytes than a signature has, with all that follows it in any format.
    package static let room = 64 << 10

    /// Puts the signature into a document of `Report`. Returns the SHA-256 that was signed.
    package static func sign(_ document: inout [UInt8], with key: HybridSigningKey) throws -> [UInt8] {
        let digest = try SHA256Digest.hash(document)
        try sign(digest, in: &document, with: key)
        return digest
    }

    /// Puts the signature of a document with this SHA-256 into its last bytes.
    static func sign(_ digest: [UInt8], in ending: inout [UInt8], with key: HybridSigningKey) throws {
        guard let (place, purpose) = signaturePlace(in: ending) else {
            throw KMSError(.internalError, "the report has no label")
        }
        let digits = Hexadecimal.encode(try key.sign(digest, purpose: purpose.rawValue))
        ending.replaceSubrange(place, with: digits.utf8)
    }

    /// The holder who signed the document, and the SHA-256 that it signed. Throws `invalidRequest` if none of them did.
    package static func verify(
        _ signed: [UInt8], by holders: [HolderKeys.Entry]
    ) throws(KMSError) -> (signer: HolderKeys.Entry, digest: [UInt8], purpose: Purpose) {
        let verifier = try ReportVerifier()
        verifier.add(signed)
        return try verifier.finish(by: holders)
    }

    /// The digits behind the last label of any purpose. Text from users may have labels too, but stands before it.
    static func signaturePlace(in document: [UInt8]) -> (digits: Range<Int>, purpose: Purpose)? {
        let labels = Purpose.allCases.map { (purpose: $0, bytes: Array($0.label.utf8)) }
        for begin in document.indices.reversed() where document[begin] == UInt8(ascii: "c") {
            guard let label = labels.first(where: { document[begin...].starts(with: $0.bytes) }) else { continue }
            let digits = document[(begin + label.bytes.count)...].prefix {
                (0x30...0x39).contains($0) || (0x61...0x66).contains($0)
            }
            return (digits.startIndex..<digits.endIndex, label.purpose)
        }
        return nil
    }
}
