import Audit
import Foundation
import SQLite
import Synchronization
import TestSupport

/// A directory of its own for one test, removed at the end.
final class AuditFixture {
    private let folder: TemporaryFolder
    let directory: String
    var configuration: AuditConfiguration

    init() throws {
        folder = try TemporaryFolder()
        directory = "\(folder.path)/audit"
        configuration = AuditConfiguration(directory: directory, node: "eu-west", region: "west")
        configuration.reserve = 0
        configuration.spaceInterval = .zero
        configuration.probeInterval = .milliseconds(20)
    }

    static func record(_ number: Int) -> AuditRecord {
        var record = AuditRecord(
            time: 1_700_000_000_000_000_000 + Int64(number), action: "encrypt", decision: .allow, outcome: .done,
            node: "eu-west", region: "west")
        record.requestID = "request-\(number)"
        record.placement = "eu"
        record.keyID = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: 16)
        return record
    }

    static func records(_ range: Range<Int>) -> [AuditRecord] { range.map { record($0) } }

    func open() throws(AuditError) -> AuditLog { try AuditLog(configuration) }

    /// Opens the log, appends records and closes it. Returns the last head.
    @discardableResult
    func write(_ numbers: Range<Int>, by size: Int = .max) async throws(AuditError) -> AuditHead {
        let log = try open()
        defer { log.close() }
        return try await log.append(numbers, by: size)
    }

    func verify(anchor: AuditHead? = nil) throws(AuditError) -> AuditVerification {
        try AuditVerifier.verify(directory: directory, anchor: anchor)
    }

    func tail(_ limit: Int) throws(AuditError) -> [AuditEntry] {
        try AuditReader.tail(directory: directory, limit: limit)
    }

    /// Lets commits fail with this code while the first value is set; the second has why the process was to end.
    func failCommits(with code: SQLiteError.Code) -> (isFailing: Shared<Bool>, reasons: Shared<[String]>) {
        let (isFailing, reasons) = (Shared(false), Shared<[String]>([]))
        configuration.commitHook = { if isFailing.current { throw SQLiteError(code: code) } }
        configuration.terminate = { reasons.set(reasons.current + [$0]) }
        return (isFailing, reasons)
    }

    /// The log's files in order.
    func files() throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: directory).filter { $0.hasSuffix(".sqlite") }.sorted()
            .map { directory + "/" + $0 }
    }

    func size(of file: String) throws -> Int {
        try FileManager.default.attributesOfItem(atPath: file)[.size] as? Int ?? 0
    }

    /// Leaves a rollback journal beside a closed file, as a process does that dies while it changes the journal mode.
    /// Nothing was changed yet.
    func leaveJournal(of file: String) throws {
        var journal: [UInt8] = [0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7]
        for number in [0, 1, try size(of: file) / 4096, 512, 4096] as [Int] {
            withUnsafeBytes(of: UInt32(number).bigEndian) { journal += $0 }
        }
        journal += [UInt8](repeating: 0, count: 512 - journal.count)
        try Data(journal).write(to: URL(fileURLWithPath: file + "-journal"))
    }

    /// Changes a closed file without the log.
    func tamper(_ file: String, _ sql: String) throws {
        try SQLiteConnection(path: file, access: .readWrite).execute(sql)
    }
}

extension AuditLog {
    /// Appends the fixture's records with these numbers, in batches of `size`. Returns the last head.
    @discardableResult
    func append(_ numbers: Range<Int>, by size: Int = .max) async throws(AuditError) -> AuditHead {
        var head = AuditHead(sequence: 0, hash: [])
        var rest = numbers
        while !rest.isEmpty {
            head = try await append(AuditFixture.records(rest.prefix(size)))
            rest = rest.dropFirst(size)
        }
        return head
    }
}

/// A value that a test changes while the log's thread reads it.
final class Shared<Value: Sendable>: Sendable {
    private let value: Mutex<Value>
    init(_ value: Value) { self.value = Mutex(value) }
    func set(_ new: Value) { value.withLock { $0 = new } }
    var current: Value { value.withLock { $0 } }
}

func removeFile(_ path: String) throws { try FileManager.default.removeItem(atPath: path) }

func copyFile(_ source: String, _ target: String) throws {
    try FileManager.default.copyItem(atPath: source, toPath: target)
}

func makeDirectory(_ path: String) throws {
    try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
}

/// Flips a bit at a part of the file's length.
func flipBit(_ path: String, at part: Double) throws {
    var data = try Data(contentsOf: URL(fileURLWithPath: path))
    data[Int(Double(data.count) * part)] ^= 1
    try data.write(to: URL(fileURLWithPath: path))
}

/// Overwrites a file from its first byte on with what is no database.
func writeGarbage(_ path: String) throws {
    try Data((0..<20_000).map { UInt8(truncatingIfNeeded: $0 &* 31) }).write(to: URL(fileURLWithPath: path))
}
