import Files
import FoundationEssentials
import Glibc

/// Reads the files of a node's log. SQLite is loaded only here, so that the command line runs where there is none.
package struct LogDirectory {
    /// The node that the oldest file names.
    package let node: String
    private let files: [String]
    private let sqlite: SQLiteLibrary

    package init(_ path: String) throws {
        guard let names = try? FileManager.default.contentsOfDirectory(atPath: path) else {
            throw LocatedError(path, "is not a readable directory")
        }
        files = names.filter { $0.hasPrefix("audit-") && $0.hasSuffix(".sqlite") }.sorted().map { "\(path)/\($0)" }
        guard let oldest = files.first else { throw LocatedError(path, "has no audit files") }
        sqlite = try SQLiteLibrary()
        var node: String?
        try sqlite.rows("first, node, log", of: "chain", in: oldest) { _, name, _ in
            node = String(decoding: name, as: UTF8.self)
        }
        guard let node else { throw LocatedError(oldest, "has no header") }
        self.node = node
    }

    /// Gives the body every row of every file, oldest first.
    package func read(_ body: (StoredRecord) -> Void) throws {
        for file in files {
            try sqlite.rows("seq, record, hash", of: "record", in: file) {
                body(StoredRecord(sequence: $0, bytes: $1, hash: $2))
            }
        }
    }
}

/// The calls of libsqlite3 that reading a table takes.
private struct SQLiteLibrary {
    private typealias Handle = OpaquePointer?
    private typealias Text = UnsafePointer<CChar>?
    private typealias Output = UnsafeMutablePointer<OpaquePointer?>
    private let open: @convention(c) (Text, Output, Int32, Text) -> Int32
    private let prepare: @convention(c) (Handle, Text, Int32, Output, Handle) -> Int32
    private let wait: @convention(c) (Handle, Int32) -> Int32
    private let step, finalize, close: @convention(c) (Handle) -> Int32
    private let integer: @convention(c) (Handle, Int32) -> Int64
    private let blob: @convention(c) (Handle, Int32) -> UnsafeRawPointer?
    private let length: @convention(c) (Handle, Int32) -> Int32
    private let phrase: @convention(c) (Int32) -> Text
    private static let readOnly: Int32 = 1
    private static let row: Int32 = 100
    private static let done: Int32 = 101

    init() throws(EvidenceError) {
        guard let library = dlopen("libsqlite3.so.0", RTLD_NOW) else {
            throw EvidenceError("reading audit files requires libsqlite3.so.0, which cannot be loaded")
        }
        func find<Function>(_ name: String) throws(EvidenceError) -> Function {
            guard let address = dlsym(library, "sqlite3_" + name) else { throw EvidenceError("SQLite has no \(name)") }
            // SAFETY: each property has the type that sqlite3.h declares for the function.
            return unsafeBitCast(address, to: Function.self)
        }
        open = try find("open_v2")
        prepare = try find("prepare_v2")
        wait = try find("busy_timeout")
        step = try find("step")
        finalize = try find("finalize")
        close = try find("close")
        integer = try find("column_int64")
        blob = try find("column_blob")
        length = try find("column_bytes")
        phrase = try find("errstr")
    }

    /// Reads a number and two columns of bytes from each row. A file that was just made has no tables yet, and a view
    /// in the place of one is not run.
    func rows(
        _ columns: String, of table: String, in path: String, _ body: (Int64, [UInt8], [UInt8]) -> Void
    ) throws(LocatedError) {
        var database: OpaquePointer?
        // A relative path could be taken for a URI.
        var code = open(path.hasPrefix("/") ? path : "./" + path, &database, Self.readOnly, nil)
        defer { _ = close(database) }
        if code == 0 { code = wait(database, 5000) }
        var isTable = false
        if code == 0 {
            let sql = "SELECT 1 FROM sqlite_master WHERE name = '\(table)' AND sql LIKE 'CREATE TABLE %'"
            code = run(sql, on: database) { _ in isTable = true }
        }
        if code == 0, isTable {
            code = run("SELECT \(columns) FROM \(table) ORDER BY 1", on: database) { statement in
                body(integer(statement, 0), bytes(statement, 1), bytes(statement, 2))
            }
        }
        guard code == 0 else {
            throw LocatedError(path, "cannot be read: \(phrase(code).map { String(cString: $0) } ?? "error \(code)")")
        }
    }

    private func run(_ sql: String, on database: Handle, _ body: (Handle) -> Void) -> Int32 {
        var statement: OpaquePointer?
        var code = prepare(database, sql, -1, &statement, nil)
        defer { _ = finalize(statement) }
        guard code == 0 else { return code }
        while true {
            code = step(statement)
            guard code == Self.row else { return code == Self.done ? 0 : code }
            body(statement)
        }
    }

    private func bytes(_ statement: Handle, _ column: Int32) -> [UInt8] {
        guard let start = blob(statement, column) else { return [] }
        return Array(UnsafeRawBufferPointer(start: start, count: Int(length(statement, column))))
    }
}
