import Raft
import Storage
import Synchronization
import TestSupport
import Testing

@Suite("A large group holds nobody up")
struct LargeGroupTests {
    /// The lines with which a store would have ended the process.
    private final class Endings: Sendable {
        let lines = Mutex<[String]>([])

        /// With which all rows are checked in the background.
        var options: RocksDBStoreOptions {
            var options = RocksDBStoreOptions()
            options.rowBytesAtOpen = 0
            options.terminate = { line in self.lines.withLock { $0.append(line) } }
            return options
        }
    }

    private func wait(until isDone: () -> Bool) async throws {
        for _ in 0..<3_000 where !isDone() { try await Task.sleep(for: .milliseconds(10)) }
    }

    private func fill(_ store: any NodeStore, rows: Int, of size: Int, at index: UInt64, _ letter: Character) throws {
        try store.append(Samples.entries(1...index))
        let value = String(repeating: letter, count: size)
        try store.apply((0..<rows).map { ("row \(100_000 + $0)", value) }, at: index)
    }

    @Test("Rows are checked in the background as they were at the start, whatever is written meanwhile")
    func background() async throws {
        let (directory, endings) = (try TemporaryFolder(), Endings())
        let first = try directory.makeStore()
        try fill(first, rows: 3_000, of: 10, at: 1, "a")
        first.close()
        // A store that is closed in the midst of it is free at once.
        try RocksDBStore(path: directory.path + "/live", options: endings.options).close()
        let store = try RocksDBStore(path: directory.path + "/live", options: endings.options)
        try store.apply([("row 102999", "changed")], at: 1)
        try await wait { store.areRowsChecked }
        #expect(store.areRowsChecked && endings.lines.withLock { $0 } == [])
        store.close()
    }

    @Test("Rows that fail the check in the background end the process, go to no peer, and are refused from then on")
    func damage() async throws {
        let (directory, endings) = (try TemporaryFolder(), Endings())
        let first = try directory.makeStore()
        try fill(first, rows: 10, of: 10, at: 1, "a")
        var changes = TableChanges()
        changes.writes = [TableWrite(key: Array("row 100003".utf8), value: [1], before: .absent)]
        try first.apply([GroupApply(group: Samples.group, changes: changes, applied: Samples.position(1))])
        first.close()
        let damage = StorageError.damaged("the rows of group 7 do not match their digest")
        #expect(throws: damage) { try RocksDBStore(path: directory.path + "/live") }
        let store = try RocksDBStore(path: directory.path + "/live", options: endings.options)
        #expect(throws: StorageError.self) { try store.snapshot(of: Samples.group).chunk(0) }
        try await wait { endings.lines.withLock { !$0.isEmpty } }
        #expect(endings.lines.withLock { $0 } == [damage.description])
        #expect(throws: StorageError.self) { try store.append(Samples.entries(2...2)) }
        store.close()
        #expect(throws: damage) { try RocksDBStore(path: directory.path + "/live", options: endings.options) }
    }

    @Test("A snapshot replaces many rows, and after a restart its chunks are taken up a few at a time")
    func transfer() throws {
        let (from, to) = (try StoreFixture(.rocksDB), try StoreFixture(.rocksDB))
        try fill(from.store, rows: 2_000, of: 3_300, at: 9, "n")
        try fill(to.store, rows: 2_500, of: 10, at: 1, "o")
        let (source, wanted) = (try from.store.snapshot(of: Samples.group), try from.store.digest(of: Samples.group))
        // The image is that of the call, though nothing was read yet.
        try from.store.apply([("row 100000", nil)], at: 9)
        let descriptor = source.descriptor
        try #require(descriptor.lastChunk == 12)
        var staging = try to.store.stage(descriptor, for: Samples.group)
        for sequence in 0...12 as ClosedRange<UInt64> { try staging.accept(try source.chunk(sequence)) }
        try to.crash()
        // The digest of this row is remembered, and must be forgotten with the row.
        try to.store.apply([("row 100001", "old")], at: 1)
        staging = try to.store.stage(descriptor, for: Samples.group)
        var asked: [UInt64] = []
        while staging.next <= 12 {
            asked.append(staging.next)
            try staging.accept(try source.chunk(staging.next))
        }
        #expect(asked == [4, 9, 12])
        try staging.verify()
        try to.store.append([GroupAppend(group: Samples.group, snapshot: descriptor.metadata)])
        #expect(try to.store.digest(of: Samples.group) == wanted)
        try to.store.apply([("row 100001", "new")], at: 9)
        for _ in 0..<2 {
            let store = try #require(to.store as? RocksDBStore)
            #expect(try store.recomputeDigest(of: Samples.group) == store.digest(of: Samples.group))
            #expect(try store.table(of: Samples.group).rows(withPrefix: [], after: nil, limit: 4_096).count == 2_000)
            #expect(try store.text("row 102400") == nil)
            try to.crash()
        }
    }

    @Test("The digest follows rows that are written again and again, deleted, and made anew with their group")
    func rememberedDigests() throws {
        let directory = try TemporaryFolder()
        let store = try directory.makeStore()
        for life in 0..<2 {
            try store.append(Samples.entries(1...1))
            for round in 0..<12 {
                // Keys that differ in their length alone, up to one that is too long to be remembered.
                let keys = [0, 1, 2, 23, 24].map { String(repeating: "\0", count: $0) }
                try store.apply(keys.map { ($0, (round + $0.count) % 5 == 4 ? nil : "\(life) \(round)") }, at: 1)
                #expect(try store.recomputeDigest(of: Samples.group) == store.digest(of: Samples.group))
            }
            try store.removeGroup(Samples.group)
            try store.removeTombstone(of: Samples.group)
            try store.makeGroup()
        }
        store.close()
    }

    /// `claviger-bench snapshot` measures what these settings do for the syncs of other groups.
    @Test("RocksDB writes a table to the disk one mebibyte at a time")
    func tablesAreWrittenInParts() throws {
        let directory = try TemporaryFolder()
        try directory.makeStore().close()
        let newest = try #require(directory.files(under: "live/db").filter { $0.hasPrefix("OPTIONS-") }.max())
        let text = String(decoding: RawFile.read(directory.path + "/live/db/" + newest), as: UTF8.self)
        let settings = Set(text.split(whereSeparator: \.isWhitespace))
        #expect(settings.contains("bytes_per_sync=1048576"))
        #expect(settings.contains("strict_bytes_per_sync=true"))
    }
}
