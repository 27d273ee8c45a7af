import Audit
import Foundation
import KeyCrypto
import Testing

/// A node's log with two placements in turn, and heads for `eu` as a node signs them.
private final class SignedLog {
    let files: AuditFixture
    private let key: HybridSigningKey
    private(set) var latest: HeadStatement?

    /// Three runs of ten records, each in a file of its own and followed by a head. `change` may alter each record.
    init(seed: UInt8 = 1, change: (Int, inout AuditRecord) -> Void = { _, _ in }) async throws {
        files = try AuditFixture()
        key = try HybridSigningKey(seed: SecretBytes(count: 32) { $0.copyBytes(from: repeatElement(seed, count: 32)) })
        let log = try files.open()
        defer { log.close() }
        for run in 0..<3 {
            var records = AuditFixture.records(run * 10..<run * 10 + 10)
            for index in records.indices {
                records[index].placement = index % 2 == 0 ? "eu" : "us"
                change(run * 10 + index, &records[index])
            }
            _ = try await log.append(records)
            let head = try advance()
            var record = AuditFixture.record(0)
            (record.action, record.effect) = (HeadStatement.action, .node(.head(head)))
            _ = try await log.append([record])
            _ = try await log.append([AuditFixture.record(99)])
            log.closeFile(beginningWith: try archive.firstOfOpenFile())
            // A file is closed after the replies of a commit, so the second returns when that is done.
            for _ in 0..<2 { _ = try await log.append([AuditRecord]()) }
        }
    }

    var archive: AuditArchive { AuditArchive(directory: files.directory) }
    var keys: [HeadKey] { [HeadKey(node: "eu-west", replica: 1, publicKeys: key.publicKeys)] }
    func rows() throws -> [StoredRecord] { try archive.rows(after: 0, through: .max, limit: 1000) }

    func position(at sequence: Int64) throws -> AuditPosition {
        var position = AuditPosition(try archive.oldest().start)
        for row in try rows() where row.sequence <= sequence {
            position.head = AuditHead(sequence: row.sequence, hash: row.hash)
            if row.subject?.placement == "eu" { position.add(row.bytes) }
        }
        return position
    }

    private func advance() throws -> HeadStatement {
        var head =
            try latest?.successor
            ?? HeadStatement(
                placement: "eu", node: "eu-west", replica: 1, log: archive.oldest().log, start: position(at: 0))
        head.end = try position(at: .max)
        latest = head
        return head
    }

    func sign(_ head: HeadStatement?) throws -> SignedHead {
        let text = try #require(head).text
        return SignedHead(
            statement: text, signature: try key.sign(Array(text.utf8), purpose: HeadStatement.purpose), isHolder: true)
    }

    func lines() throws -> [String] {
        try rows().compactMap { row in
            row.record.flatMap { $0.placement == "eu" ? $0 : nil }
                .map { ExportedRecord(log: "eu-west", sequence: row.sequence, record: $0).json }
        }
    }

    func verify(export: Data, heads: [SignedHead]? = nil) throws -> HeadVerdict {
        let path = files.directory + "/export"
        try export.write(to: URL(fileURLWithPath: path))
        var verifier = try HeadVerifier(heads: heads ?? [sign(latest)], keys: keys, node: nil)
        try verifier.read(export: path)
        return try #require(verifier.verdicts().first)
    }

    func verify(_ lines: [String], heads: [SignedHead]? = nil) throws -> HeadVerdict {
        try verify(export: Data(lines.joined(separator: "\n").utf8), heads: heads)
    }

    func verifyFiles(heads: [SignedHead]? = nil) throws -> HeadVerdict {
        var verifier = try HeadVerifier(heads: heads ?? [sign(latest)], keys: keys, node: "eu-west", isWholeLog: true)
        try verifier.read(try LogDirectory(files.directory))
        return try #require(verifier.verdicts().first)
    }
}

@Suite("Signed heads") struct HeadVerifierTests {
    @Test("An export is proven without the other placement's records, however it was saved") func intact() async throws
    {
        let log = try await SignedLog()
        let text = "\u{FEFF}" + (try log.lines()).joined(separator: "\r\n")
        let verdicts = try [String.Encoding.utf8, .utf16LittleEndian].map {
            try log.verify(export: #require(text.data(using: $0)))
        }
        for verdict in verdicts + [try log.verifyFiles()] {
            #expect(
                verdict.fault == nil && verdict.proven == 19 && verdict.unproven == 2 && verdict.provenThrough == 34)
        }
    }

    @Test("Every line under a head is missed when it is changed, removed, exchanged or cut off")
    func everyLine() async throws {
        let log = try await SignedLog()
        let (lines, heads) = (try log.lines(), [try log.sign(log.latest)])
        for index in 0..<19 {
            var (changed, removed, exchanged) = (lines, lines, lines)
            changed[index] = lines[index].replacing("\"outcome\":\"ok\"", with: "\"outcome\":\"stale\"")
            removed.remove(at: index)
            exchanged.swapAt(index, index + 1)
            for (forged, words) in [
                (changed, "not those that were signed"), (removed, "removed|truncated"),
                (exchanged, "exchanged|removed"),
                (Array(lines.prefix(index)), "log is truncated"),
            ] {
                let fault = try log.verify(forged, heads: heads).fault ?? ""
                #expect(fault.contains(try Regex(words)), "line \(index): \(fault)")
            }
        }
    }

    @Test(
        "A row of any placement is missed in the files",
        arguments: [
            (
                1, "UPDATE record SET record = CAST(replace(record, 'request-11', 'request-12') AS BLOB)",
                "14 was changed"
            ),
            (1, "DELETE FROM record WHERE seq = 14", "14 to 14 are missing"),
            (
                1,
                "UPDATE record SET seq = -seq WHERE seq IN (14, 16); UPDATE record SET seq = 30 + seq WHERE seq < 0",
                "14 was changed or exchanged"
            ),
            (2, "DELETE FROM record WHERE seq > 33", "log is truncated"),
            (0, "DELETE FROM record", "1 to 12 are missing"),
        ]) func rows(file: Int, sql: String, words: String) async throws
    {
        let log = try await SignedLog()
        try log.files.tamper(try log.files.files()[file], sql)
        let fault = try log.verifyFiles().fault
        #expect(fault?.contains(words) == true, "\(fault ?? "no fault")")
    }

    @Test("A fork is found, also when the node goes on to sign it") func fork() async throws {
        let log = try await SignedLog()
        let fork = try await SignedLog { if $0 == 12 { $1.principal = "somebody else" } }
        let real = [try log.sign(log.latest)]
        #expect(try fork.verifyFiles(heads: real).fault != nil && fork.verify(fork.lines(), heads: real).fault != nil)
        // The placement takes only a head that follows the last one.
        var next = try #require(log.latest).successor
        (next.start, next.end) = (try fork.position(at: 0), try fork.position(at: .max))
        let fault = try fork.verify(fork.lines(), heads: [fork.sign(next)]).fault
        #expect(fault?.contains("the head before head 4 is not in the log") == true)
    }

    @Test("A beginning may be missing only where a signed head says so") func pruned() async throws {
        let log = try await SignedLog()
        let latest = try log.sign(log.latest)
        var next = try #require(log.latest).successor
        next.start = try log.position(at: 12)
        let pruned = [try log.sign(next)]
        #expect(try log.verifyFiles(heads: pruned).proven == 19, "what is still there is proven")
        try log.archive.remove(try log.archive.oldest())
        #expect(
            try log.verifyFiles(heads: [latest]).fault != nil && log.verify(log.lines(), heads: [latest]).fault != nil)
        for verdict in [try log.verifyFiles(heads: pruned), try log.verify(log.lines(), heads: pruned + [latest])] {
            #expect(verdict.fault == nil && verdict.prunedThrough == 12 && verdict.proven == 12)
        }
        try log.archive.remove(try log.archive.oldest())
        #expect(try log.verifyFiles(heads: pruned).fault != nil && log.verify(log.lines(), heads: pruned).fault != nil)
    }

    @Test("Lines that no head covers are a fault, and those that are not asked for are counted")
    func foreignLines() async throws {
        let log = try await SignedLog()
        let added = [("eu-south", "eu"), ("eu-west", "us"), ("eu-west", "")].map { node, placement in
            var record = AuditFixture.record(1)
            record.placement = placement
            return ExportedRecord(log: node, sequence: 99, record: record).json
        }
        let path = log.files.directory + "/export"
        try Data((try log.lines() + added).joined(separator: "\n").utf8).write(to: URL(fileURLWithPath: path))
        let cases: [(node: String?, placement: String?, faults: [String], leftOut: Int)] = [
            (nil, nil, ["eu-south/eu", "eu-west/us"], 0), (nil, "eu", ["eu-south/eu"], 2), ("eu-west", "eu", [], 3),
        ]
        for (node, placement, faults, leftOut) in cases {
            var verifier = try HeadVerifier(
                heads: [log.sign(log.latest)], keys: log.keys, node: node, placement: placement)
            try verifier.read(export: path)
            #expect(verifier.verdicts().filter { $0.fault != nil }.map { "\($0.node)/\($0.placement)" } == faults)
            #expect(verifier.leftOut == leftOut)
        }
    }

    @Test("A node's own answer neither replaces its log nor excuses it") func ownWord() async throws {
        let (log, other) = (try await SignedLog(), try await SignedLog(seed: 2))
        let real = HeadAgreement.Shown(key: log.keys[0], head: try log.sign(log.latest))
        var (statement, key) = (try #require(other.latest), other.keys[0])
        (statement.replica, key.replica) = (2, 2)
        let invented = HeadAgreement.Shown(key: key, head: try other.sign(statement))
        var agreed = HeadAgreement(answers: [[real, invented, invented], [real], [real]], holders: ["eu-west"])
        #expect(agreed.keys == log.keys && agreed.heads == [real.head] && agreed.unconfirmed == [key])

        var newer = try log.sign(log.latest?.successor)
        newer.isHolder = false
        let excuse = [HeadAgreement.Shown(key: real.key, head: newer)]
        for (answers, holders, isExcused) in [
            ([excuse], ["eu-west"], false), ([excuse, [real], [real]], [], false),
            ([excuse, excuse, [real]], [], true),
        ] {
            agreed = HeadAgreement(answers: answers, holders: holders)
            #expect(try (log.verify([String](), heads: agreed.heads).fault == nil) == isExcused)
        }
    }

    @Test("A head counts only with both signatures of its own key") func signatures() async throws {
        let (log, other) = (try await SignedLog(), try await SignedLog(seed: 2))
        let (real, foreign) = (try log.sign(log.latest), try other.sign(log.latest))
        var forged = [foreign, real, real, real]
        forged[1].signature = String(real.signature.prefix(128) + foreign.signature.dropFirst(128))
        forged[2].signature = String(foreign.signature.prefix(128) + real.signature.dropFirst(128))
        forged[3].statement = real.statement.replacing("number=3", with: "number=4")
        for head in forged { #expect(throws: EvidenceError.self) { try head.verified(by: log.keys) } }
        #expect(throws: EvidenceError.self) { try real.verified(by: log.keys + other.keys) }
    }

    @Test("Callers' text stays text in every format, and a line says nothing but what is verified") func text() throws {
        var record = AuditFixture.record(1)
        record.principal = "\u{FEFF}a\"\\\n\0\u{1B}[2J\u{202E}é😀"
        (record.action, record.source) = ("a b\n", "[::1]:7")
        record.change = AuditedChange(group: .max, term: 2, index: 3)
        record.effect = AuditEffect(
            parsing: String(repeating: "x", count: AuditRecordCodec.textLimit), action: record.action)
        let entry = ExportedRecord(log: "eu-west", sequence: 7, record: record)
        #expect((entry.json + entry.ocsf + entry.syslog).utf8.allSatisfy { (0x20..<0x7F).contains($0) })
        #expect(ExportedRecord(json: Array(entry.json.utf8)) == entry)
        for forged in [entry.json.dropLast() + ",\"outcome\":\"stale\"}", entry.json.replacing("x\"", with: "xy\"")] {
            #expect(ExportedRecord(json: Array(forged.utf8)) == nil)
        }
        #expect(entry.syslog == "<110>1 2023-11-14T22:13:20.000Z eu-west claviger - a_b_ - \(entry.json)")
        let event = try #require(JSONSerialization.jsonObject(with: Data(entry.ocsf.utf8)) as? [String: Any])
        #expect(
            event["type_uid"] as? Int == 600_399 && (event["src_endpoint"] as? [String: Any])?["ip"] as? String == "::1"
        )
    }
}
