import Audit
import Foundation
import KeyModel
import Testing

@Suite("Formats of an export")
struct ExportFormatTests {
    private func event(_ record: AuditRecord) throws -> [String: Any] {
        let line = ExportedRecord(log: "eu-west", sequence: 1, record: record).ocsf
        return try #require(JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any])
    }

    @Test(
        "An OCSF activity says what the call did",
        arguments: [
            ("putPolicy", "policy all", 3), ("putPolicy", "policy all deleted", 4), ("putPolicy", "policy deleted", 3),
            ("putPolicy", "request 1f has 0 of 2 approvals: policy all deleted", 4),
            ("setLimit", "limit of tenant a removed", 4),
            ("setLimit", "limit of tenant removed: 1 a second, burst 1", 3),
            ("manageBackups", "destination /b removed", 4),
            ("manageBackups", "destination /b is under removed", 3), ("manageEpochs", "epoch key 2 wiped", 4),
            ("manageBackups", "share of epoch key 1f wiped by spiffe://a/b", 4), ("manageNodes", "revoke a", 4),
            ("manageNodes", "unrevoke a", 3), ("manageNodes", "replica and epoch keys wiped", 4),
            ("applyTopology", "removal of node a", 4), ("applyTopology", "rehearsal", 2), ("audit.prune", "", 4),
            ("scheduleDestruction", "", 4), ("cancelDestruction", "", 3), ("destroyKey", "", 4), ("revokeGrant", "", 4),
            ("tagKey", "resource change: x; delete k a/b at generation 1", 4),
            ("tagKey", "resource change: x; delete k a/b at generation 1; put k a/c", 3),
            ("tagKey", "resource change: x; delete k a/b at generation 1; put k [continued in audit.detail]", 3),
            ("scheduleDestruction", "resource change: cluster a forgotten: snapshot, no objects; put k a/c", 3),
            ("tagKey", "tags [a=\"; policy a deleted; \"]", 3), ("readAudit", "to EU; policy a deleted", 2),
            ("encrypt", "dry run", 99), ("recoverPlacement", "recovery from entry 8 of a, lost: b, approved by: []", 3),
            ("removeSeals", "", 4), ("addSeal", "", 1), ("restoreBackup", "", 1), ("recoverPlacement", "", 3),
            ("setKeyFloor", "floor 1 -> 2, dry run", 2), ("disableKey", "reason: policy a deleted", 3),
            ("deleteSecret", "deleted versions 1", 4), ("deleteSecret", "undeleted versions 1", 3),
            ("updateSecret", "", 3), ("manageMounts", "mounts listed", 2),
            ("decrypt", "", 99), ("audit.head", "", 99),
        ])
    func activity(action: String, effect: String, id: Int) throws {
        var record = AuditFixture.record(1)
        record.action = action
        record.effect = AuditEffect(parsing: effect, action: record.action)
        let event = try event(record)
        #expect(event["activity_id"] as? Int == id)
        #expect(event["type_uid"] as? Int == 600_300 + id)
        let name = [1: "Create", 2: "Read", 3: "Update", 4: "Delete"][id] ?? action
        #expect(event["activity_name"] as? String == name)
    }

    @Test(
        "A call that changes nothing is a Read, whichever permission it needs",
        arguments: [
            ("manageCredentials", "list"), ("manageCredentials", "list login methods"),
            ("manageCredentials", "show login method"), ("manageMounts", "list login methods"),
            ("manageSecretRules", "rules listed"), ("createSecretId", "role id of approle/web read"),
            ("useToken", "token 1f looked up"), ("useToken", "mount a/b looked up"),
            ("useToken", "unknown mount looked up"), ("useToken", "visible mounts listed"),
            ("useToken", "capabilities looked up"), ("serveDatabase", "2 accounts listed"),
            ("serveDatabase", "work for 1 account given out"), ("releaseKey", "released in the clear"),
            ("createReport", "report 1f: waiting"), ("createReport", "report 1f: from byte 0, SHA-256 2e"),
            ("createBackup", "retention of backups read"), ("createBackup", "chunk 0"),
            ("createBackup", "backup B: 3 chunks listed"), ("createBackup", "backup B rehearsed: 2 keys"),
            ("restoreBackup", "state of the restore read"),
            ("restoreBackup", "rehearsal of backup B begun, shares: [a]"),
            ("restoreBackup", "rehearsal of a partial restore from backup B begun, shares: [a]"),
            ("recoverPlacement", "plan of an adoption"),
            ("recoverPlacement", "plan from entry 8 of a, lost: b, c, approved by: []"),
            ("revokeGrant", "dry run; grant:a revoked"), ("setKeyFloor", "floor 1 -> 2, dry run; even if cached"),
        ])
    func read(action: String, effect: String) throws {
        try activity(action: action, effect: effect, id: 2)
    }

    @Test("A change that may have been made is no failure in OCSF") func unknownOutcome() throws {
        var record = AuditFixture.record(1)
        record.outcome = AuditOutcome(.outcomeUnknown)
        #expect(try event(record)["status_id"] as? Int == 0)
    }

    /// Every character of its rules needs an escape, in the record and once more in a part.
    private static var largest: ExportedRecord {
        var record = AuditFixture.record(1)
        let rule = String(repeating: "\"\u{1}", count: AuditRecordCodec.textLimit / 2)
        record.rules = Array(repeating: rule, count: AuditRecordCodec.ruleLimit)
        return ExportedRecord(log: "eu-west", sequence: 7, record: record)
    }

    private func storedLines(of entry: ExportedRecord, limit: Int) -> [String] {
        let messages = entry.syslog(carrying: entry.json, limit: limit)
        #expect(messages.allSatisfy { $0.utf8.count <= limit })
        return messages.map { String($0.drop { $0 != "{" }) }
    }

    private func read(_ lines: [String]) throws -> [ExportedRecord] {
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("parts-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: file) }
        try Data(lines.joined(separator: "\n").utf8).write(to: file)
        var records: [ExportedRecord] = []
        try ExportFile.read(file.path) { records.append($0) }
        return records
    }

    @Test("A message that just fits is whole") func fits() {
        let entry = ExportedRecord(log: "eu-west", sequence: 1, record: AuditFixture.record(1))
        let size = entry.syslog.utf8.count
        #expect(entry.syslog(carrying: entry.json, limit: size) == [entry.syslog])
        #expect(storedLines(of: entry, limit: size - 1).count > 1)
    }

    @Test("The parts of a record are joined, also after a broken attempt and around other lines") func parts() throws {
        let small = ExportedRecord(log: "eu-north", sequence: 7, record: AuditFixture.record(2))
        let broken = storedLines(of: Self.largest, limit: 1024).prefix(3)
        var lines = storedLines(of: Self.largest, limit: 8096)
        lines.insert(small.json, at: 2)
        #expect(try read(broken + lines) == [small, Self.largest])
    }

    @Test("Other readers of exports can join parts line by line") func lineByLine() throws {
        var parts = RecordAssembler()
        let lines = ["{}"] + storedLines(of: Self.largest, limit: 8096)
        let records = try lines.compactMap { try parts.add(line: ($0 + "\r\n").utf8, at: "") }
        #expect(records == [Self.largest])
    }

    @Test("Parts that are missing, or that say more than is verified, are refused") func wrongParts() {
        let lines = storedLines(of: Self.largest, limit: 8096)
        let wrong: [[String]] = [
            Array(lines.dropLast()), Array(lines.dropFirst()), [lines[0]] + Array(lines.dropFirst(2)),
            lines.map { $0.replacing(#""sequence":7,"part""#, with: #""sequence":8,"part""#) },
            lines.map { String($0.dropLast()) + #","outcome":"ok"}"# },
        ]
        for lines in wrong { #expect(throws: (any Error).self) { try read(lines) } }
    }
}
