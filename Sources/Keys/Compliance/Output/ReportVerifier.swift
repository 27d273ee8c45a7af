import Bytes
import KeyCrypto
package import KeyModel

/// Checks the signature of a document that comes in pieces. It keeps only the beginning and the end.
package final class ReportVerifier {
    /// Far more bytes than the facts at the beginning or the signature at the end can have.
    private static let margin = 1 << 20

    private let hash: SHA256Stream
    private var head: [UInt8] = []
    /// The bytes that are not hashed yet.
    private var tail: [UInt8] = []
    /// Whether the last byte was a carriage return, which is in neither array yet.
    private var holdsReturn = false

    package init() throws(KMSError) {
        guard let hash = try? SHA256Stream() else { throw KMSError(.internalError, "SHA-256 failed") }
        self.hash = hash
    }

    /// The beginning of the document, which has its facts.
    package var beginning: String { String(decoding: head, as: UTF8.self) }

    /// Takes the next bytes.
    package func add(_ piece: [UInt8]) {
        let bytes = holdsReturn || piece.contains(0x0D) ? withoutCarriageReturns(piece) : piece
        head += bytes.prefix(Self.margin - head.count)
        tail += bytes
        guard tail.count > 2 * Self.margin else { return }
        hash.add(tail.dropLast(Self.margin))
        tail.removeFirst(tail.count - Self.margin)
    }

    /// The holder who signed the document, and the SHA-256 that it signed. Throws `invalidRequest` if none of them did.
    package func finish(
        by holders: [HolderKeys.Entry]
    ) throws(KMSError) -> (signer: HolderKeys.Entry, digest: [UInt8], purpose: ReportSignature.Purpose) {
        if holdsReturn { tail.append(0x0D) }
        guard let (place, purpose) = ReportSignature.signaturePlace(in: tail), !place.isEmpty,
            let signature = Hexadecimal.decode(String(decoding: tail[place], as: UTF8.self))
        else {
            throw KMSError(
                .invalidRequest,
                "the file has no complete signature of a report or a receipt; `key receipt` signs only with --out or "
                    + "--format")
        }
        hash.add(tail[..<place.lowerBound])
        hash.add(tail[place.upperBound...])
        guard let digest = try? hash.finish() else { throw KMSError(.internalError, "SHA-256 failed") }
        let signer = holders.first {
            HybridSignature.isValid(signature, of: digest, purpose: purpose.rawValue, by: $0.publicKeys)
        }
        guard let signer else {
            throw KMSError(.invalidRequest, "the file was changed, or none of these holders signed it")
        }
        return (signer, digest, purpose)
    }

    /// A report has no carriage return of its own, so those that an editor or a shell has added can go. Only those
    /// before a line feed do: any other one would hide text at a terminal.
    private func withoutCarriageReturns(_ piece: [UInt8]) -> [UInt8] {
        var kept: [UInt8] = []
        kept.reserveCapacity(piece.count + 1)
        var isAfterReturn = holdsReturn
        for byte in piece {
            if isAfterReturn, byte != 0x0A { kept.append(0x0D) }
            isAfterReturn = byte == 0x0D
            if !isAfterReturn { kept.append(byte) }
        }
        holdsReturn = isAfterReturn
        return kept
    }
}
