import Compliance
import KeyCrypto
import KeyModel
import Synchronization
import TestSupport
import Testing

/// Reports of more than a mebibyte, whose tables are written again when they are read.
struct LargeReportTests {
    /// Gives the keys of a report, and counts how often one is asked for.
    private final class Rows: Sendable {
        let keys: Mutex<[Key]>
        let reads = Atomic(0)

        init(_ keys: [Key]) { self.keys = Mutex(keys) }

        var readCount: Int { reads.load(ordering: .relaxed) }

        func key(at place: Int) -> Key? {
            reads.add(1, ordering: .relaxed)
            return keys.withLock { $0[place] }
        }

        func disable(_ place: Int) { keys.withLock { $0[place].isEnabled = false } }
    }

    private static let keyCount = 400

    private let key: HybridSigningKey
    private let holders: [HolderKeys.Entry]
    private let rows: Rows

    /// Long tags make few keys fill the report. Only keys from the third part on are compromised, so that the table of
    /// retired versions begins with empty parts.
    init() throws {
        let folder = try TemporaryFolder()
        let seal = try DevFileSeal(path: folder.path + "/seal", isProduction: false)
        key = try NodeKeys(directory: folder.path, seal: seal).signingKey()
        holders = [HolderKeys.Entry(node: "a", publicKeys: key.publicKeys)]
        var keys: [Key] = []
        for number in 0..<Self.keyCount {
            var made = try Sample.key("acme/k\(1000 + number)", UInt64(number + 1))
            made.tags = [KeyTag(key: "note", value: String(repeating: "x", count: 4000))]
            if number == 150 || number == 399 { made.versions[0].state = .compromised }
            keys.append(made)
        }
        rows = Rows(keys)
    }

    private func report() throws -> Report {
        var source = try Sample.source()
        let rows = rows
        source.keys = ReportedKeys(at: Array(0..<UInt32(Self.keyCount)), read: { rows.key(at: $0) })
        return source.report(.keys, against: .init())
    }

    private func pages(of signed: SignedReport, size: Int) throws -> [[UInt8]] {
        try stride(from: 0, to: signed.size, by: size).map { try signed.bytes(from: $0, limit: size) }
    }

    @Test(arguments: ReportFormat.allCases)
    func `the pages of a report are its document with a valid signature`(format: ReportFormat) throws {
        let report = try report()
        let whole = try report.document(as: format)
        let signed = try report.signed(as: format, by: key, limit: whole.count)
        #expect(try whole.count > 3 << 19 && signed.digest == SHA256Digest.hash(whole))
        let verifier = try ReportVerifier()
        for page in try pages(of: signed, size: 100_003) { verifier.add(page) }
        #expect(try verifier.finish(by: holders).digest == signed.digest)
        #expect(DocumentPlacement.find(in: verifier.beginning, purpose: .report) == "eu")
        let earlier = try signed.bytes(from: 1_200_000, limit: 10)
        #expect(earlier == Array(whole[1_200_000..<1_200_010]))
    }

    @Test func `a table whose first parts are empty is well-formed`() throws {
        let signed = try report().signed(as: .json, by: key, limit: .max)
        let text = String(decoding: try signed.bytes(from: signed.size - 20_000, limit: 20_000), as: UTF8.self)
        #expect(text.contains("\"retiredVersions\": [\n    {\"key\": \"eu/acme/k1150\""))
        #expect(text.contains("},\n    {\"key\": \"eu/acme/k1399\", \"version\": 1"))
    }

    @Test func `a page reads only the keys near it`() throws {
        let signed = try report().signed(as: .json, by: key, limit: .max)
        let before = rows.readCount
        _ = try signed.bytes(from: 1_300_000, limit: 1)
        _ = try signed.bytes(from: 1_300_000, limit: 1)
        #expect(rows.readCount - before == 64)
    }

    @Test func `a page that would differ from what was signed is refused`() throws {
        let signed = try report().signed(as: .json, by: key, limit: .max)
        rows.disable(Self.keyCount - 1)
        #expect(throws: KMSError(.corruption, "")) { try pages(of: signed, size: 500_000) }
    }

    @Test func `a report ends at its limit, and when nobody wants it`() throws {
        let report = try report()
        let size = try report.document(as: .json).count
        #expect(throws: KMSError(.quotaExceeded, "")) { try report.signed(as: .json, by: key, limit: size - 1) }
        let before = rows.readCount
        let isWanted: @Sendable () -> Bool = { false }
        #expect(throws: KMSError(.deadlineExceeded, "")) {
            try report.signed(as: .json, by: key, limit: size, isWanted: isWanted)
        }
        #expect(rows.readCount - before < Self.keyCount)
    }

    @Test func `a change is noticed in bytes that the verifier has let go of`() throws {
        var source = try Sample.source()
        source.keys[0].tags = [KeyTag(key: "note", value: String(repeating: "x", count: 5 << 19))]
        let signed = try source.report(.keys, against: .init()).signed(as: .json, by: key, limit: .max)
        var bytes = try signed.bytes(from: 0, limit: signed.size)
        #expect(try ReportSignature.verify(bytes, by: holders).digest == signed.digest)
        bytes[20_000] ^= 1
        #expect(throws: KMSError.self) { try ReportSignature.verify(bytes, by: holders) }
    }

    @Test func `a carriage return and its line feed may come in two pieces`() throws {
        let signed = try Sample.source().report(.keys, against: .init()).signed(as: .text, by: key, limit: .max)
        let verifier = try ReportVerifier()
        for byte in try signed.bytes(from: 0, limit: signed.size) {
            if byte == 0x0A { verifier.add([0x0D]) }
            verifier.add([byte])
        }
        #expect(try verifier.finish(by: holders).digest == signed.digest)
    }
}
