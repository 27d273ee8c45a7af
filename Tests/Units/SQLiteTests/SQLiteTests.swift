import SQLite
import TestSupport
import Testing

@Suite("SQLite")
struct SQLiteTests {
    private let folder: TemporaryFolder
    private let connection: SQLiteConnection

    init() throws {
        folder = try TemporaryFolder()
        connection = try SQLiteConnection(path: "\(folder.path)/test.sqlite", access: .readWrite)
        try connection.execute("CREATE TABLE item (id INTEGER PRIMARY KEY)")
    }

    private func itemCount() throws -> Int64? { try connection.firstRow("SELECT count(*) FROM item")?.integer(at: 0) }

    @Test("Values come back as they were bound, and an empty blob is not NULL")
    func values() throws {
        let values: [SQLiteValue] = [.integer(.min), .text("größer"), .blob([0, 255]), .blob([])]
        let row = try #require(try connection.firstRow("SELECT ?, ?, ?, ?", with: values))
        #expect(row.integer(at: 0) == .min)
        #expect(row.text(at: 1) == "größer")
        #expect(row.blob(at: 2) == [0, 255])
        #expect(row.blob(at: 3) == [])
    }

    @Test("A column of another type is nil", arguments: ["NULL", "1.0", "1", "'1'", "x'31'"])
    func types(literal: String) throws {
        let row = try #require(try connection.firstRow("SELECT \(literal)"))
        #expect((row.integer(at: 0) != nil) == (literal == "1"))
        #expect((row.text(at: 0) != nil) == (literal == "'1'"))
        #expect((row.blob(at: 0) != nil) == (literal == "x'31'"))
    }

    @Test("A statement runs again after it failed, and its error has the extended code and no value")
    func failedStatement() throws {
        let insert = try connection.prepare("INSERT INTO item VALUES (?)", with: [.integer(4711)])
        try insert.run()
        let error = try #require(throws: SQLiteError.self) { try insert.run() }
        #expect(error.code.description == "1555 (constraint failed)")
        #expect(
            error.description
                == "SQLite error 19: UNIQUE constraint failed: item.id - while executing `INSERT INTO item VALUES (?)`")
        try insert.bind(.integer(1), to: 1)
        try insert.run()
        #expect(try itemCount() == 2)
    }

    @Test("A transaction is rolled back when its block throws")
    func failedBlock() throws {
        #expect(throws: SQLiteError(code: .full)) {
            try connection.transaction(.immediate) {
                try connection.execute("INSERT INTO item VALUES (1)")
                throw SQLiteError(code: .full)
            }
        }
        #expect(try itemCount() == 0)
    }

    @Test("A transaction is rolled back when its commit fails")
    func failedCommit() throws {
        try connection.execute(
            "PRAGMA foreign_keys = ON; CREATE TABLE part (item REFERENCES item DEFERRABLE INITIALLY DEFERRED)")
        #expect(throws: SQLiteError.self) {
            try connection.transaction(.immediate) {
                try connection.execute("INSERT INTO item VALUES (1); INSERT INTO part VALUES (2)")
            }
        }
        #expect(try itemCount() == 0)
    }

    @Test("An unknown name in double quotes is an error, and no string")
    func doubleQuotes() {
        #expect(throws: SQLiteError.self) { try connection.execute(#"SELECT "missing" FROM item"#) }
    }

    @Test("A reader neither makes a file nor writes to one")
    func readOnly() throws {
        #expect(throws: SQLiteError.self) { _ = try SQLiteConnection(path: "\(folder.path)/none", access: .readOnly) }
        let reader = try SQLiteConnection(path: "\(folder.path)/test.sqlite", access: .readOnly)
        #expect(throws: SQLiteError.self) { try reader.execute("INSERT INTO item VALUES (1)") }
    }

    @Test("A closed connection refuses calls, and may be closed again")
    func closed() throws {
        try connection.close()
        let refusal = SQLiteError(code: .misuse, message: "the connection is closed")
        #expect(throws: refusal) { try connection.execute("SELECT 1") }
        #expect(throws: refusal) { _ = try connection.prepare("SELECT 1") }
        #expect(throws: refusal) { try connection.checkpoint(.truncate) }
        connection.rollBack()
        try connection.close()
    }
}
