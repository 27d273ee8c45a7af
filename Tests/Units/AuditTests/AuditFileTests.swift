import Audit
import Glibc
import TestSupport
import Testing

@Suite("The files of an audit log")
struct AuditFileTests {
    private let fixture: AuditFixture
    /// A closed file with three records.
    private let file: String

    init() async throws {
        fixture = try AuditFixture()
        try await fixture.write(0..<3)
        file = try #require(try fixture.files().first)
    }

    /// Changes the file in a way that its strict tables refuse, as a flipped bit can.
    private func tamperWithTypes(_ sql: String) throws {
        let loosen = "UPDATE sqlite_master SET sql = replace(sql, ' STRICT', ' /**/')"
        let tighten = "UPDATE sqlite_master SET sql = replace(sql, ' /**/', ' STRICT')"
        try fixture.tamper(file, "PRAGMA writable_schema = ON; \(loosen)")
        try fixture.tamper(file, "\(sql); PRAGMA writable_schema = ON; \(tighten)")
    }

    @Test("A record whose columns have another type is damage", arguments: ["CAST(hash AS TEXT)", "7", "0.5"])
    func columnOfAnotherType(value: String) throws {
        try tamperWithTypes("UPDATE record SET hash = \(value) WHERE seq = 2")
        let fault = try #require(try fixture.verify().fault)
        #expect(fault.sequence == 2)
        #expect(fault.reason == .undecodable)
        let archive = AuditArchive(directory: fixture.directory)
        #expect(throws: AuditError.self) { try archive.row(2) }
        #expect(throws: AuditError.self) { try archive.visitRows(after: 0, through: 3) { _ in } }
        #expect(throws: AuditError.self) { try fixture.tail(3) }
        #expect(throws: AuditError.self) { _ = try fixture.open() }
    }

    @Test("A header of another type is damage, and its file stays", arguments: ["format = 'x'", "log = 7"])
    func headerOfAnotherType(change: String) throws {
        try tamperWithTypes("UPDATE chain SET \(change)")
        #expect(try fixture.verify().isIntact == false)
        let error = #expect(throws: AuditError.self) { _ = try fixture.open() }
        #expect(error?.description.hasSuffix("the header is not of format 1") == true)
        #expect(try fixture.files() == [file])
    }

    @Test(
        "A file is not taken for an unfinished one when a bit of its schema has flipped",
        arguments: ["name = 'Chain'", "type = 'Table'", "name = CAST(name AS BLOB)"])
    func flippedSchema(change: String) async throws {
        try fixture.tamper(file, "PRAGMA writable_schema = ON; UPDATE sqlite_master SET \(change) WHERE name = 'chain'")
        #expect(try await fixture.write(3..<4).sequence == 4)
        #expect(try fixture.verify().records == 4)
    }

    @Test("No record is accepted while the open file is away, and the log goes on when it is back")
    func movedWhileOpen() async throws {
        let log = try fixture.open()
        try await log.append(3..<4)
        try #require(rename(file, file + ".away") == 0)
        let error = await #expect(throws: AuditError.self) { try await log.append(4..<5) }
        #expect(error?.description.contains("was moved or deleted") == true)
        #expect(log.isDegraded)
        try #require(rename(file + ".away", file) == 0)
        #expect(await eventually { !log.isDegraded })
        let head = try await log.append(5..<6)
        log.close()
        // The record that tells of the refusal stands between the two.
        #expect(head.sequence == 6)
        #expect(try fixture.verify().records == 6)
    }

    @Test("A start without the files makes no new one under the name of a missing one")
    func movedWhileClosed() throws {
        try #require(rename(file, file + ".away") == 0)
        #expect(throws: AuditError.self) { _ = try fixture.open() }
        #expect(try fixture.files().isEmpty)
    }

    @Test("The log of another node is refused with that node's name")
    func otherNode() throws {
        fixture.configuration = AuditConfiguration(directory: fixture.directory, node: "eu-north", region: "north")
        fixture.configuration.reserve = 0
        let error = #expect(throws: AuditError.self) { _ = try fixture.open() }
        #expect(error?.description.contains("it belongs to node eu-west") == true)
        #expect(try fixture.verify().records == 3)
    }

    @Test("Numbers at the ends of their range are damage", arguments: [Int64.min + 1, Int64.max - 3])
    func extremeSequences(offset: Int64) throws {
        try fixture.tamper(file, "UPDATE record SET seq = seq + \(offset)")
        #expect(try fixture.verify().isIntact == false)
        #expect(throws: AuditError.self) { _ = try fixture.open() }
    }
}
