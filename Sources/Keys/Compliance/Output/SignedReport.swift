package import KeyCrypto
package import KeyModel
import Synchronization

extension Report {
    /// Signs the document without keeping its long tables. Throws `quotaExceeded` for more than `limit` bytes, and
    /// gives up once `isWanted` says no.
    package func signed(
        as format: ReportFormat, by key: HybridSigningKey, limit: Int,
        isWanted: @escaping @Sendable () -> Bool = { true }
    ) throws -> SignedReport {
        let pieces = try ReportPieces(limit: limit, isWanted: isWanted)
        var writer = ReportWriter(format: format, limit: min(limit, ReportSignature.largest), pieces: pieces)
        writer.write(self)
        return try pieces.finish(with: writer.bytes, signedBy: key, findingCount: findingCount)
    }
}

/// A signed document that may be larger than memory. Its long tables are written again when somebody reads them.
package final class SignedReport: Sendable {
    /// In bytes, with the signature.
    package let size: Int
    /// The SHA-256 that was signed.
    package let digest: [UInt8]
    package let findingCount: Int
    private let pieces: [ReportPieces.Piece]
    /// The piece that was written last. A page mostly begins in the piece where the page before has ended.
    private let latest = Mutex<(place: Int, bytes: [UInt8])?>(nil)

    init(_ pieces: [ReportPieces.Piece], size: Int, digest: [UInt8], findingCount: Int) {
        self.pieces = pieces
        self.size = size
        self.digest = digest
        self.findingCount = findingCount
    }

    /// The `limit` bytes from `offset` on, or fewer at the end. Throws rather than give bytes that were not signed.
    package func bytes(from offset: Int, limit: Int) throws(KMSError) -> [UInt8] {
        var page: [UInt8] = []
        var place = placeOfPiece(containing: offset)
        while page.count < limit, place < pieces.count {
            let skipped = max(0, offset - pieces[place].start)
            let piece = try bytes(ofPiece: place)
            page += piece.dropFirst(skipped).prefix(limit - page.count)
            place += 1
        }
        return page
    }

    private func placeOfPiece(containing offset: Int) -> Int {
        var low = 0
        var high = pieces.count
        while high - low > 1 {
            let middle = low + (high - low) / 2
            if pieces[middle].start <= offset { low = middle } else { high = middle }
        }
        return low
    }

    private func bytes(ofPiece place: Int) throws(KMSError) -> [UInt8] {
        switch pieces[place].content {
        case .kept(let kept): return kept
        case .remade(let make, let digest):
            if let known = latest.withLock({ $0 }), known.place == place { return known.bytes }
            let made = make()
            guard (try? SHA256Digest.hash(made)) == digest else {
                throw KMSError(.corruption, "a part of the report differs from what was signed: request a new one")
            }
            latest.withLock { $0 = (place, made) }
            return made
        }
    }
}
