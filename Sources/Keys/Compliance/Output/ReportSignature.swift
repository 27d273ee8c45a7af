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

    /// Of a document without its signature, in bytes.
    package static let largest = 256 << 20

    /// Puts the signature into a document of `Report`. Returns the SHA-256 that was signed.
    package static func sign(_ document: inout [UInt8], with key: HybridSigningKey) throws -> [UInt8] {
        guard let (place, purpose) = signaturePlace(in: document) else {
            throw KMSError(.internalError, "the report has no label")
        }
        let digest = try SHA256Digest.hash(document)
        let digits = Hexadecimal.encode(try key.sign(digest, purpose: purpose.rawValue))
        document.replaceSubrange(place, with: digits.utf8)
        return digest
    }

    /// The holder who signed the document, and the SHA-256 that it signed. Throws `invalidRequest` if none of them did.
    package static func verify(
        _ signed: [UInt8], by holders: [HolderKeys.Entry]
    ) throws(KMSError) -> (signer: HolderKeys.Entry, digest: [UInt8], purpose: Purpose) {
        // A report has no carriage return of its own, so those that an editor or a shell has added can go.
        var document = signed.contains(0x0D) ? withoutCarriageReturns(signed) : signed
        guard let (place, purpose) = signaturePlace(in: document), !place.isEmpty,
            let signature = Hexadecimal.decode(String(decoding: document[place], as: UTF8.self))
        else {
            throw KMSError(
                .invalidRequest,
                "the file has no complete signature of a report or a receipt; `key receipt` signs only with --out or "
                    + "--format")
        }
        document.removeSubrange(place)
        guard let digest = try? SHA256Digest.hash(document) else { throw KMSError(.internalError, "SHA-256 failed") }
        let signer = holders.first {
            HybridSignature.isValid(signature, of: digest, purpose: purpose.rawValue, by: $0.publicKeys)
        }
        guard let signer else {
            throw KMSError(.invalidRequest, "the file was changed, or none of these holders signed it")
        }
        return (signer, digest, purpose)
    }

    /// The digits behind the last label of any purpose. Text from users may have labels too, but stands before it.
    private static func signaturePlace(in document: [UInt8]) -> (digits: Range<Int>, purpose: Purpose)? {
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

    /// Only those before a line feed: any other one would hide text at a terminal.
    private static func withoutCarriageReturns(_ bytes: [UInt8]) -> [UInt8] {
        bytes.indices.compactMap { bytes[$0] == 0x0D && bytes.dropFirst($0 + 1).first == 0x0A ? nil : bytes[$0] }
    }
}
