import Audit
import Foundation
import KeyModel
import SQLite
import Testing
import TraceContext

/// A log in which the record `n` has the number `n + 1` and the time `n` seconds, with an index of small segments.
private final class IndexedLog {
    static let start: Int64 = 1_700_000_000_000
    let files: AuditFixture
    var limits = AuditIndex.Limits()
    private(set) var records: [AuditRecord] = []

    init() throws {
        files = try AuditFixture()
        limits.segmentLength = 64
        limits.fewestRecords = 8
        limits.reserve = 0
    }

    var last: Int64 { Int64(records.count) }
    var archive: AuditArchive { AuditArchive(directory: files.directory) }

    func makeIndex() -> AuditIndex { AuditIndex(directory: files.directory, limits: limits) }

    static func traceID(_ number: Int) -> String { String(format: "%032x", number + 1) }

    static func record(_ number: Int, prefix: String) -> AuditRecord {
        var record = AuditFixture.record(number)
        // A holder that catches up writes old changes behind newer records.
        let second = number == 250 ? 20 : number
        record.time = (start + Int64(second) * 1000) * 1_000_000
        record.action = number.isMultiple(of: 7) ? "decrypt" : "encrypt"
        record.outcome = number.isMultiple(of: 11) ? AuditOutcome(.permissionDenied) : .done
        record.principal = "spiffe://claviger.local/workload/\(number < 200 ? "shop" : "till")"
        record.tenant = "tenant-\(number / 5 % 3)"
        record.keyName = "\(prefix)-\(number % 50)"
        record.rules = Array(repeating: "rule", count: number % 3)
        record.door = "native"
        if number.isMultiple(of: 4) { record.traceParent = TraceParent("00-\(traceID(number))-00f067aa0ba902b7-01") }
        return record
    }

    /// Appends records, and then closes their file if asked to.
    func write(_ count: Int, prefix: String = "key", closesFile: Bool = false) async throws {
        let log = try files.open()
        defer { log.close() }
        if closesFile { log.closeFile(beginningWith: try archive.firstOfOpenFile()) }
        let batch = (records.count..<records.count + count).map { Self.record($0, prefix: prefix) }
        _ = try await log.append(batch)
        records += batch
    }

    /// Three files: one with a short last segment, one too small for an index, and the open one.
    static func filled() async throws -> IndexedLog {
        let log = try IndexedLog()
        try await log.write(150, closesFile: true)
        try await log.write(5, closesFile: true)
        try await log.write(145)
        return log
    }

    @discardableResult
    func catchUp(_ given: AuditIndex? = nil) throws -> AuditIndex {
        let index = given ?? makeIndex()
        while try index.extend(through: last) {}
        return index
    }

    func indexFiles() throws -> [String] {
        let names = try FileManager.default.contentsOfDirectory(atPath: files.directory)
        return names.filter { $0.hasSuffix("-index") }.sorted().map { files.directory + "/" + $0 }
    }

    /// What reading and decoding every record finds.
    func expected(_ filter: AuditFilter) -> [Int64] {
        records.indices.filter { filter.matches(records[$0]) }.map { Int64($0 + 1) }
    }

    func search(_ filter: AuditFilter, by index: AuditIndex) throws -> (found: [Int64], rowsRead: Int) {
        var found: [Int64] = []
        let progress = try index.search(RowSearch(filter, after: 0, through: last)) { row, _ in
            found.append(row.sequence)
            return true
        }
        return (found, progress.rowsRead)
    }

    /// Goes on from where each search has stopped: at a deadline that has passed, or after three records.
    func searchInSteps(_ filter: AuditFilter, newestFirst: Bool, by index: AuditIndex) throws -> [Int64] {
        var search = RowSearch(filter, after: 0, through: last)
        search.newestFirst = newestFirst
        search.deadline = ContinuousClock.now
        var found: [Int64] = []
        while true {
            let progress = try index.search(search) { row, _ in
                found.append(row.sequence)
                return !found.count.isMultiple(of: 3)
            }
            guard let reached = progress.stoppedAt else { return found }
            if newestFirst { search.through = reached - 1 } else { search.after = reached }
        }
    }
}

private func conditions(_ lists: [AuditFilter.Field: [String]] = [:], seconds: Range<Int64>? = nil) -> AuditFilter {
    var filter = AuditFilter()
    filter.anyOf = lists
    guard let seconds else { return filter }
    filter.since = IndexedLog.start + seconds.lowerBound * 1000
    filter.until = IndexedLog.start + seconds.upperBound * 1000
    return filter
}

@Suite("The index of a log")
struct AuditIndexTests {
    private let oneKey = conditions([.key: ["key-7"]])

    private var filters: [AuditFilter] {
        var singles = AuditFilter()
        singles.keyName = "key-14"
        singles.action = "decrypt"
        singles.anyOf = [.key: ["key-14", "key-21"]]
        let till = "spiffe://claviger.local/workload/till"
        return [
            conditions(), oneKey, singles, conditions([.key: ["key-0", "key-1", "key-49", "key-1"]]),
            conditions([.action: ["encrypt"], .tenant: ["tenant-1", "tenant-2"], .principal: [till]]),
            conditions([.outcome: ["permissionDenied"]]), conditions([.requestID: ["request-63", "request-64"]]),
            conditions([.traceID: [IndexedLog.traceID(0), IndexedLog.traceID(296)]]), conditions(seconds: 20..<21),
            conditions(seconds: 63..<65), conditions([.tenant: ["tenant-0"]], seconds: 140..<290),
        ]
    }

    @Test func `a search names the wanted records that no file has`() async throws {
        let log = try await IndexedLog.filled()
        let index = try log.catchUp()
        func missing(after: Int64, through: Int64) throws -> [ClosedRange<Int64>] {
            let search = RowSearch(AuditFilter(), after: after, through: through)
            let progress = try index.search(search) { _, _ in true }
            return progress.missing
        }
        #expect(try missing(after: 0, through: log.last).isEmpty)

        try FileManager.default.removeItem(atPath: log.files.directory + "/audit-00000000000000000151.sqlite")

        #expect(try missing(after: 0, through: log.last) == [151...155])
        #expect(try missing(after: 152, through: 154) == [153...154])
        #expect(try missing(after: 0, through: 150).isEmpty)
        #expect(try missing(after: 155, through: log.last).isEmpty)
    }

    @Test("A search finds what reading every record finds: without an index, with a part of it, and with all")
    func agreesWithScan() async throws {
        let log = try await IndexedLog.filled()
        let index = log.makeIndex()
        repeat {
            for filter in filters {
                let expected = log.expected(filter)
                #expect(!expected.isEmpty)
                #expect(try log.search(filter, by: index).found == expected)
            }
        } while try index.extend(through: log.last)
        #expect(index.backlog == 0)
        #expect(try log.indexFiles().count == 2)
    }

    @Test("A search that is stopped and continued finds each record once", arguments: [false, true])
    func steps(newestFirst: Bool) async throws {
        let log = try await IndexedLog.filled()
        let index = try log.catchUp()
        for filter in filters {
            let expected = log.expected(filter)
            let found = try log.searchInSteps(filter, newestFirst: newestFirst, by: index)
            #expect(found == (newestFirst ? Array(expected.reversed()) : expected))
        }
    }

    @Test("A search reads only its own records or segments, and those without an index") func readsLittle() async throws
    {
        let log = try await IndexedLog.filled()
        #expect(try log.search(oneKey, by: log.makeIndex()).rowsRead == 300)
        let index = try log.catchUp()
        // The small file has 5 records, and 17 of the open one do not fill a segment.
        let unindexed = 22
        #expect(try log.search(oneKey, by: index).rowsRead == 6 + unindexed)
        #expect(try log.search(conditions([.key: ["absent"]]), by: index).rowsRead == unindexed)
        #expect(try log.search(conditions(seconds: 5..<10), by: index).rowsRead == 64 + unindexed)
    }

    @Test("Indexing changes no audit file, and a restart goes on where it was") func migration() async throws {
        let log = try await IndexedLog.filled()
        let paths = try log.files.files()
        let before = try paths.map { try Data(contentsOf: URL(fileURLWithPath: $0)) }
        #expect(try log.makeIndex().extend(through: log.last))
        let restarted = try log.catchUp()
        let after = try paths.map { try Data(contentsOf: URL(fileURLWithPath: $0)) }
        #expect(after == before)
        try await log.write(100)
        try log.catchUp(restarted)
        let (found, rowsRead) = try log.search(oneKey, by: restarted)
        #expect(found == log.expected(oneKey))
        #expect(rowsRead < 64 + found.count)
    }

    @Test(
        "A damaged index hides no record, and is built anew",
        arguments: [
            "UPDATE bucket SET runs = x''", "DELETE FROM bucket", "UPDATE segment SET latest = 0 WHERE first = 65",
            "DELETE FROM segment WHERE first = 65", "UPDATE segment SET last = 9223372036854775807",
            "DROP TABLE bucket",
            "UPDATE bucket SET id = -id; UPDATE bucket SET id = 1 - id", "",
        ])
    func damaged(change: String) async throws {
        let log = try await IndexedLog.filled()
        let index = try log.catchUp()
        let file = try #require(try log.indexFiles().first)
        if change.isEmpty { try writeGarbage(file) } else { try log.files.tamper(file, change) }
        #expect(try log.search(oneKey, by: index).found == log.expected(oneKey))
        #expect(try !log.indexFiles().contains(file))
        try log.catchUp(index)
        #expect(try log.search(oneKey, by: index).rowsRead == 28)
    }

    @Test("The index of another log is not believed") func foreign() async throws {
        let other = try IndexedLog()
        try await other.write(128, prefix: "other")
        try other.catchUp()
        let log = try IndexedLog()
        try await log.write(128)
        let source = try #require(try other.indexFiles().first)
        try copyFile(source, try log.files.files()[0] + "-index")
        #expect(try log.search(oneKey, by: log.makeIndex()).found == [8, 58, 108])
    }

    @Test("A read without conditions does not open the index") func unconditional() async throws {
        let log = try await IndexedLog.filled()
        let index = try log.catchUp()
        for file in try log.indexFiles() { try writeGarbage(file) }
        #expect(try log.search(conditions(), by: index).found == Array(1...log.last))
        #expect(try log.indexFiles().count == 2)
    }

    @Test("An index goes with its file, whether that is pruned or moved away") func pruning() async throws {
        let log = try IndexedLog()
        for _ in 0..<3 { try await log.write(64, closesFile: true) }
        let index = try log.catchUp()
        let all = try log.indexFiles()
        try #require(all.count == 3)
        try log.archive.remove(try log.archive.oldest())
        #expect(try log.indexFiles() == Array(all[1...]))
        try removeFile(try log.files.files()[0])
        try log.catchUp(index)
        #expect(try log.indexFiles() == Array(all[2...]))
        #expect(try log.search(oneKey, by: index).found == [158])
    }

    @Test("A deleted index is built anew, also around a file that was moved away") func deleted() async throws {
        let log = try IndexedLog()
        for _ in 0..<3 { try await log.write(64, closesFile: true) }
        let index = try log.catchUp()
        for file in try log.indexFiles() { try removeFile(file) }
        try removeFile(try log.files.files()[1])
        try log.catchUp(index)
        #expect(index.backlog == 0)
        let (found, rowsRead) = try log.search(oneKey, by: index)
        #expect(found == [8, 58, 158])
        #expect(rowsRead == 3)
    }

    @Test("A file with a missing record gets no index, and does not hold up the others") func damagedLog() async throws
    {
        let log = try await IndexedLog.filled()
        try log.files.tamper(try log.files.files()[2], "DELETE FROM record WHERE seq = 160")
        let index = log.makeIndex()
        let last = log.last
        #expect(throws: AuditError.self) { try index.extend(through: last) }
        try log.catchUp(index)
        #expect(try log.indexFiles().count == 1)
        #expect(index.backlog == 145)
        #expect(try log.search(oneKey, by: index).found == log.expected(oneKey))
    }

    @Test("The index leaves the disk's last space to the records") func reserve() async throws {
        let log = try await IndexedLog.filled()
        log.limits.reserve = .max
        let index = try log.catchUp()
        #expect(try log.indexFiles().isEmpty)
        #expect(index.backlog == 295)
    }

    @Test("The codes of values stay what existing index files have") func pinnedCodes() async throws {
        let log = try IndexedLog()
        try await log.write(64)
        try log.catchUp()
        let file = try #require(try log.indexFiles().first)
        let connection = try SQLiteConnection(path: file, access: .readOnly)
        let runs = { (bucket: Int) in
            try connection.firstRow("SELECT hex(runs) FROM bucket WHERE id = 256 + \(bucket)")?.text(at: 0)
        }
        // One principal has the records 0 to 63, and the first run of `encrypt` is 1 to 6.
        let principals = try runs(48)
        let actions = try runs(25)
        #expect(principals == "CF2B23290000003F")
        #expect(actions?.contains("D1F1ED9000010006") == true)
    }
}
