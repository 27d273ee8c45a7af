import KeyCrypto
import KeyModel

/// Hashes a document while it is written. Of a long table it keeps only the way to write each part again.
final class ReportPieces {
    struct Piece: Sendable {
        enum Content: Sendable {
            case kept([UInt8])
            /// `digest` is the SHA-256 of what `make` gave the first time.
            case remade(make: @Sendable () -> [UInt8], digest: [UInt8])
        }

        /// The offset in the document.
        let start: Int
        let content: Content
    }

    /// A document up to this size is kept whole, so that it does not hold on to the rows of its placement.
    private static let keptSize = 1 << 20

    private let limit: Int
    private let isWanted: @Sendable () -> Bool
    private let hash: SHA256Stream
    private var keptBytes = 0
    private var size = 0
    private var pieces: [Piece] = []
    /// Why it is of no use to write on.
    private(set) var failure: KMSError?

    init(limit: Int, isWanted: @escaping @Sendable () -> Bool) throws {
        self.limit = limit
        self.isWanted = isWanted
        hash = try SHA256Stream()
    }

    /// Adds bytes that cannot be made again.
    func keep(_ bytes: [UInt8]) {
        keptBytes += bytes.count
        append(bytes, as: .kept(bytes))
        if keptBytes > ReportSignature.largest { fail(Report.tooLarge(for: ReportSignature.largest)) }
    }

    /// Adds what `make` gives, and returns its size.
    func add(madeBy make: @escaping @Sendable () -> [UInt8]) -> Int {
        if !isWanted() { fail(KMSError(.deadlineExceeded, "nobody has asked for the report for a while")) }
        let bytes = make()
        if bytes.isEmpty || size + bytes.count <= Self.keptSize {
            keep(bytes)
        } else if let digest = try? SHA256Digest.hash(bytes) {
            append(bytes, as: .remade(make: make, digest: digest))
        } else {
            fail(KMSError(.internalError, "SHA-256 failed"))
        }
        return bytes.count
    }

    /// Adds the last bytes, which have the label, and puts the signature behind that.
    func finish(with ending: [UInt8], signedBy key: HybridSigningKey, findingCount: Int) throws -> SignedReport {
        let start = size
        keep(ending)
        if let failure { throw failure }
        let digest = try hash.finish()
        var signed = ending
        try ReportSignature.sign(digest, in: &signed, with: key)
        pieces[pieces.count - 1] = Piece(start: start, content: .kept(signed))
        return SignedReport(pieces, size: start + signed.count, digest: digest, findingCount: findingCount)
    }

    private func append(_ bytes: [UInt8], as content: Piece.Content) {
        guard failure == nil, !bytes.isEmpty else { return }
        pieces.append(Piece(start: size, content: content))
        hash.add(bytes[...])
        size += bytes.count
        if size > limit { fail(Report.tooLarge(for: limit)) }
    }

    private func fail(_ error: KMSError) { failure = failure ?? error }
}
