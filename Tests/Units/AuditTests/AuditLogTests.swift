import Audit
import Glibc
import SQLite
import Telemetry
import TestSupport
import Testing

@Suite("AuditLog")
struct AuditLogTests {
    @Test("What was appended is found after reopening, in order and chained")
    func reopen() async throws {
        let fixture = try AuditFixture()
        #expect(try await fixture.write(0..<3).sequence == 3)
        let head = try await fixture.write(3..<5)
        #expect(head.sequence == 5)
        let verification = try fixture.verify(anchor: head)
        #expect(verification.isIntact)
        #expect(verification.records == 5)
        #expect(verification.head == head)
        let tail = try fixture.tail(2)
        #expect(tail.map(\.record) == AuditFixture.records(3..<5))
        #expect(try AuditReader.entries(directory: fixture.directory, after: 1, limit: 2).map(\.sequence) == [2, 3])
    }

    @Test("Batches of many threads are all kept, each in its own order, with its own last position")
    func concurrent() async throws {
        let fixture = try AuditFixture()
        let log = try fixture.open()
        await withTaskGroup(of: Void.self) { group in
            for task in 0..<8 {
                group.addTask {
                    for round in 0..<20 {
                        let start = (task * 20 + round) * 5
                        let head = try? await log.append(start..<start + 5)
                        #expect(head != nil)
                    }
                }
            }
        }
        #expect(log.statistics.committed == 800)
        #expect(log.statistics.backlog == 0)
        log.close()
        let entries = try AuditReader.entries(directory: fixture.directory, after: 0, limit: 10_000)
        #expect(entries.count == 800)
        for start in stride(from: 0, to: 800, by: 5) {
            let numbers = entries[start..<start + 5].map { $0.record.time - 1_700_000_000_000_000_000 }
            #expect(numbers == Array(numbers[0]..<numbers[0] + 5))
            #expect(numbers[0] % 5 == 0)
        }
    }

    @Test("A full file is followed by another one that carries the chain on")
    func rotation() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.fileLimit = 64 << 10
        try await fixture.write(0..<2_000, by: 100)
        #expect(try fixture.files().count > 2)
        let verification = try fixture.verify()
        #expect(verification.isIntact)
        #expect(verification.records == 2_000)
        #expect(try fixture.tail(1_500).first?.sequence == 501)
        #expect(
            try AuditReader.entries(directory: fixture.directory, after: 990, limit: 20).map(\.sequence)
                == Array(991...1010))
    }

    @Test("Encoded records take their places in the chain, and borrowed rows are the stored ones over all files")
    func encodedAndBorrowed() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.fileLimit = 32 << 10
        let log = try fixture.open()
        for start in stride(from: 0, to: 600, by: 100) {
            try await log.append(start..<start + 10)
            let head = try await log.append(encoded: AuditFixture.records(start + 10..<start + 100).map { .init($0) })
            #expect(head.sequence == start + 100)
        }
        log.close()
        #expect(try fixture.files().count > 1 && fixture.verify().isIntact)
        #expect(try fixture.tail(1000).map(\.record) == AuditFixture.records(0..<600))
        let archive = AuditArchive(directory: fixture.directory)
        var seen: [StoredRecord] = []
        try archive.visitRows(after: 5, through: 590) {
            seen.append(StoredRecord(sequence: $0.sequence, bytes: Array($0.record), hash: Array($0.hash)))
        }
        #expect(try seen.count == 585 && seen == archive.rows(after: 5, through: 590, limit: 1000))
    }

    @Test("Without space every batch fails, and the log recovers by itself when space returns")
    func noSpace() async throws {
        let fixture = try AuditFixture()
        let free = Shared<UInt64>(1 << 30)
        fixture.configuration.reserve = 1 << 20
        fixture.configuration.freeBytes = { _ in free.current }
        let log = try fixture.open()
        try await log.append(0..<1)
        free.set(1000)
        await #expect(throws: AuditError.noSpace) { try await log.append(1..<4) }
        #expect(log.isDegraded)
        await #expect(throws: AuditError.noSpace) { try await log.append(4..<5) }
        free.set(1 << 30)
        #expect(await eventually { !log.isDegraded })
        try await log.append(5..<6)
        #expect(log.statistics.refused == 4)
        log.close()
        let entries = try fixture.tail(10)
        #expect(entries.map(\.record.action) == ["encrypt", "audit.resume", "encrypt"])
        #expect(entries[1].record.effectText == "4 records were refused")
        #expect(try fixture.verify().isIntact)
    }

    @Test("A commit that SQLite refuses for space leaves nothing and recovers")
    func fullCommit() async throws {
        let fixture = try AuditFixture()
        let full = fixture.failCommits(with: .full).isFailing
        let log = try fixture.open()
        full.set(true)
        await #expect(throws: AuditError.noSpace) { try await log.append(0..<3) }
        full.set(false)
        #expect(await eventually { !log.isDegraded })
        #expect(try await log.append(3..<4).sequence == 2)
        log.close()
        #expect(try fixture.verify().records == 2)
    }

    @Test("A failed sync asks for the end of the process and never lets anything pass again")
    func fatal() async throws {
        let fixture = try AuditFixture()
        let (broken, reasons) = fixture.failCommits(with: .ioErrorInSync)
        let log = try fixture.open()
        broken.set(true)
        await #expect(throws: AuditError.self) { try await log.append(0..<1) }
        #expect(reasons.current.count == 1)
        broken.set(false)
        for _ in 0..<5 {
            await #expect(throws: AuditError.self) { try await log.append(1..<2) }
        }
        #expect(log.isDegraded)
        log.close()
        #expect(try fixture.verify().records == 0)
    }

    @Test("A slow commit marks the log as degraded while it runs, and a fast one ends that")
    func slow() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.slowCommit = .milliseconds(20)
        let hold = Shared(true)
        fixture.configuration.commitHook = {
            while hold.current { sched_yield() }
        }
        let log = try fixture.open()
        let done = Shared(false)
        log.append(batch: AuditFixture.records(0..<1)) { _ in done.set(true) }
        #expect(await eventually { log.isDegraded })
        #expect(!done.current)
        hold.set(false)
        #expect(await eventually { done.current })
        #expect(await eventually { !log.isDegraded })
        log.close()
        // Nothing was refused: the chain holds what was appended and nothing else.
        let entries = try fixture.tail(10)
        #expect(entries.map(\.record) == AuditFixture.records(0..<1))
        #expect(try fixture.verify().isIntact)
    }

    @Test("A slow log asks the disk by commits that reach it and leave no record")
    func slowForLong() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.slowCommit = .zero
        // Rarely enough that the WAL, which is used again from its start at 8 MiB, still grows.
        fixture.configuration.probeInterval = .milliseconds(20)
        let log = try fixture.open()
        try await log.append(0..<20, by: 1)
        #expect(log.isDegraded)
        let file = try #require(try fixture.files().first)
        let before = try fixture.size(of: file + "-wal")
        #expect(await eventually { ((try? fixture.size(of: file + "-wal")) ?? 0) >= before + 3 * 4096 })
        log.close()
        let entries = try fixture.tail(100)
        #expect(entries.map(\.record) == AuditFixture.records(0..<20))
    }

    @Test("A disk that breaks while a slow log asks it is noticed")
    func brokenWhileSlow() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.slowCommit = .zero
        let (broken, reasons) = fixture.failCommits(with: .ioErrorInSync)
        let log = try fixture.open()
        try await log.append(0..<1)
        broken.set(true)
        #expect(await eventually { !reasons.current.isEmpty })
        await #expect(throws: AuditError.self) { try await log.append(1..<2) }
        log.close()
    }

    @Test("Too long a backlog and a closed log refuse at once")
    func refusals() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.backlogLimit = 10
        let hold = Shared(true)
        let entered = Shared(false)
        fixture.configuration.commitHook = {
            entered.set(true)
            while hold.current { sched_yield() }
        }
        let log = try fixture.open()
        log.append(batch: AuditFixture.records(0..<1)) { _ in }
        #expect(await eventually { entered.current })
        log.append(batch: AuditFixture.records(1..<9)) { _ in }
        #expect(log.statistics.backlog == 8)
        await #expect(throws: AuditError.overloaded(limit: 10)) { try await log.append(9..<13) }
        hold.set(false)
        log.close()
        await #expect(throws: AuditError.closed) { try await log.append(0..<1) }
        #expect(try fixture.verify().isIntact)
        let kept = try fixture.tail(100)
        #expect(kept.map(\.record) == AuditFixture.records(0..<9))
    }

    @Test("A second writer is refused while the first one lives")
    func lock() throws {
        let fixture = try AuditFixture()
        let log = try fixture.open()
        #expect(throws: AuditError.inUse(path: fixture.directory)) { _ = try fixture.open() }
        log.close()
        try fixture.open().close()
    }

    @Test("A log opens whose process died while a file changed its journal mode, the newest or an older one")
    func journalLeftBehind() async throws {
        let fixture = try AuditFixture()
        fixture.configuration.fileLimit = 64 << 10
        try await fixture.write(0..<1_000, by: 100)
        let files = try fixture.files()
        try #require(files.count > 1)
        for file in files { try fixture.leaveJournal(of: file) }
        #expect(try await fixture.write(1_000..<1_001).sequence == 1_001)
        // Each stands alone, to be taken away or read where nobody may write.
        #expect(!files.contains { access($0 + "-journal", F_OK) == 0 || access($0 + "-wal", F_OK) == 0 })
        #expect(try fixture.verify().records == 1_001)
    }

    @Test("A file that was made and got no header is no damage, for an auditor or a reader")
    func fileWithoutHeader() async throws {
        let fixture = try AuditFixture()
        try await fixture.write(0..<3)
        let next = "\(fixture.directory)/audit-00000000000000000004.sqlite"
        close(open(next, O_CREAT | O_WRONLY, 0o600))
        #expect(try fixture.verify().isIntact)
        #expect(try fixture.tail(10).count == 3)
        #expect(try AuditReader.entries(directory: fixture.directory, after: 0, limit: 10).count == 3)
        #expect(try await fixture.write(3..<4).sequence == 4)
        #expect(try fixture.verify().records == 4)
    }

    @Test("A log whose last record was changed is not opened")
    func damagedTail() async throws {
        let fixture = try AuditFixture()
        try await fixture.write(0..<3)
        let file = try #require(try fixture.files().first)
        try fixture.tamper(file, "UPDATE record SET hash = zeroblob(32) WHERE seq = 3")
        let error = #expect(throws: AuditError.self) { _ = try fixture.open() }
        #expect(error?.description.contains("record 3") == true)
    }

    @Test("A frame of the WAL that was damaged is no end of the log")
    func damagedFrame() async throws {
        let fixture = try AuditFixture()
        let log = try fixture.open()
        try await log.append(0..<40, by: 1)
        // What a killed process leaves.
        let image = try AuditFixture()
        try makeDirectory(image.directory)
        let file = try #require(try fixture.files().first)
        let name = String(file.dropFirst(fixture.directory.count))
        for part in [name, name + "-wal", "/audit.head"] {
            try copyFile(fixture.directory + part, image.directory + part)
        }
        log.close()
        try flipBit(image.directory + name + "-wal", at: 0.7)
        #expect(try image.verify().fault?.reason == .rewound)
        let error = #expect(throws: AuditError.self) { _ = try image.open() }
        #expect(error?.description.contains("record 40 was durable and is gone") == true)
    }

    @Test("The metrics show what the log did")
    func metrics() async throws {
        let fixture = try AuditFixture()
        let registry = MetricsRegistry()
        let log = try AuditLog(fixture.configuration, metrics: registry)
        try await log.append(0..<7)
        let text = registry.exposition()
        #expect(text.contains("claviger_audit_records_total 7\n"))
        #expect(text.contains("claviger_audit_commit_duration_seconds_count 1\n"))
        #expect(text.contains("claviger_audit_backlog_records 0\n"))
        #expect(text.contains("claviger_audit_sequence 7\n"))
        log.close()
    }
}
