import Glibc
import Raft
import Storage
import TestSupport
import Testing

@Suite("What is left of a removed group")
struct RemovedGroupTests {
    /// What is searched for, each in another kind of row. A log of the database is made of blocks, and a long text may
    /// stand across two.
    private static let canaries = ["CANARY-ENTRY", "CANARY-KEY", "CANARY-VALUE", "CANARY-LABEL", "CANARY-CHUNK"]

    /// The files of a store that hold a canary, each with the canary.
    private func findings(in directory: TemporaryFolder, _ folder: String) -> [String] {
        directory.files(under: folder).flatMap { name -> [String] in
            let path = "\(folder)/\(name)"
            var status = stat()
            guard lstat("\(directory.path)/\(path)", &status) == 0 else { return [] }
            if status.st_mode & S_IFMT == S_IFDIR { return findings(in: directory, path) }
            let bytes = RawFile.read("\(directory.path)/\(path)")
            return Self.canaries.filter { Self.has($0, in: bytes) }.map { "\($0) in \(path)" }
        }
    }

    /// Some files have many megabytes, mostly of zeros.
    private static func has(_ canary: String, in bytes: [UInt8]) -> Bool {
        let wanted = Array(canary.utf8)
        return bytes.withUnsafeBytes { bytes in
            guard var place = bytes.baseAddress else { return false }
            let end = place + bytes.count
            while let first = memchr(place, Int32(wanted[0]), end - place).map({ UnsafeRawPointer($0) }) {
                if end - first >= wanted.count, memcmp(first, wanted, wanted.count) == 0 { return true }
                place = first + 1
            }
            return false
        }
    }

    /// A part of a snapshot that was on its way in.
    private func stageChunk(in store: any NodeStore) throws {
        let sender = InMemoryStore()
        try sender.initialize(Samples.identity)
        try sender.makeGroup()
        try sender.append(Samples.entries(1...30, term: 2))
        try sender.apply([("row", "CANARY-CHUNK")], at: 30, term: 2)
        let source = try sender.snapshot(of: Samples.group)
        try store.stage(source.descriptor, for: Samples.group).accept(try source.chunk(0))
    }

    @Test(
        "No file of the store has a row of it, neither table nor log", .timeLimit(.minutes(10)),
        arguments: [false, true])
    func nothing(isSendingSnapshot: Bool) async throws {
        let directory = try TemporaryFolder()
        let store = try RocksDBStore(path: directory.path + "/live")
        try store.initialize(Samples.identity)
        try store.createGroup(
            Samples.group, membership: Samples.members, at: .zero, label: Array("CANARY-LABEL".utf8))
        try store.makeGroup(GroupID(8))
        for index in 1...20 as ClosedRange<UInt64> {
            try store.append([Samples.entry(index, "CANARY-ENTRY")])
            try store.apply([("CANARY-KEY \(index)", "CANARY-VALUE \(index)")], at: index)
        }
        try stageChunk(in: store)
        #expect(
            Set(findings(in: directory, "live").compactMap { $0.split(separator: " ").first.map(String.init) })
                == Set(Self.canaries), "what is not found before shows nothing afterwards")

        var source = isSendingSnapshot ? try store.snapshot(of: GroupID(8)) : nil
        try store.removeGroup(Samples.group)
        #expect(!store.isSwept, "the removal itself has rewritten the files")
        try store.sweepNow()
        #expect(store.isSwept == (source == nil))
        source = nil
        try store.sweepNow()
        #expect(store.isSwept)
        // RocksDB deletes a file a little after nobody needs it any more.
        for _ in 0..<500 where !findings(in: directory, "live").isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        #expect(findings(in: directory, "live") == [])
        try store.append(Samples.entries(1...1), to: GroupID(8))
        store.close()
        #expect(findings(in: directory, "live") == [])
    }

    @Test("A sweep that comes after the end of its store does nothing, and the next start makes up for it")
    func sweepAfterClose() throws {
        let directory = try TemporaryFolder()
        let first = try directory.makeStore()
        try first.removeGroup(Samples.group)
        let late = try #require(first.nextSweep())
        first.close()
        let second = try RocksDBStore(path: directory.path + "/live")
        try late.run()
        #expect(!first.isSwept && !second.isSwept)
        try second.sweepNow()
        #expect(second.isSwept)
        #expect(second.nextSweep() == nil)
        second.close()
    }

    @Test(
        "No file keeps a discarded transfer, even if the process ends before the sweep", .timeLimit(.minutes(10)),
        arguments: [false, true])
    func brokenTransfer(restartsBeforeSweep: Bool) async throws {
        let sender = InMemoryStore()
        try sender.makeGroup()
        try sender.append(Samples.entries(1...1))
        let value = "CANARY-CHUNK" + String(repeating: "x", count: 64 << 10)
        let rows: [(String, String?)] = (0..<64).map { ("row \($0)", value) }
        try sender.apply(rows, at: 1)
        let source = try sender.snapshot(of: Samples.group)

        let directory = try TemporaryFolder()
        var store = try directory.makeStore()
        let staging = try store.stage(source.descriptor, for: Samples.group)
        for sequence in 0..<source.descriptor.lastChunk { try staging.accept(try source.chunk(sequence)) }
        // The start writes the chunks out of the log of the database into tables.
        store.close()
        store = try RocksDBStore(path: directory.path + "/live")
        #expect(try store.staged(for: Samples.group) == source.descriptor)
        try store.discardStaged(Samples.group)
        if restartsBeforeSweep {
            store.close()
            store = try RocksDBStore(path: directory.path + "/live")
        }
        #expect(!findings(in: directory, "live").isEmpty, "what is not found before shows nothing afterwards")

        try store.sweepNow()
        #expect(try store.staged(for: Samples.group) == nil)
        for _ in 0..<500 where !findings(in: directory, "live").isEmpty { try await Task.sleep(for: .milliseconds(20)) }
        #expect(findings(in: directory, "live") == [])
        store.close()
    }
}
