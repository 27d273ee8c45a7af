import DataKeyCaching
import Testing

@Suite("The entries of a cache")
struct CacheEntriesTests {
    private static let second: UInt64 = 1_000_000_000

    /// An entry for `id` that was asked for at time zero, and is due after three quarters of its bounds.
    private func store(
        _ id: Int, in entries: inout CacheEntries<Int, String>, messages: UInt64 = 0, used: UInt64 = 0,
        at now: UInt64 = 0
    ) throws -> Bool {
        let grant = try #require(CacheGrant(askedAt: 0, maxAgeMilliseconds: 100_000, maxMessages: messages))
        return entries.store("key \(id)", for: id, under: grant, used: used, renewalShare: 750, at: now)
    }

    private func filled(messages: UInt64 = 0, used: UInt64 = 0) throws -> CacheEntries<Int, String> {
        var entries = CacheEntries<Int, String>(capacity: 8)
        let isStored = try store(1, in: &entries, messages: messages, used: used)
        #expect(isStored)
        return entries
    }

    @Test func `an entry is due in its last third, and ends at its age`() throws {
        var entries = try filled()
        let times = [0, 75 * Self.second - 1, 75 * Self.second, 100 * Self.second - 1, 100 * Self.second]
        let due = times.map { entries.use(1, at: $0)?.isDue }
        #expect(due == [false, false, true, true, nil])
        #expect(entries.count == 0)
    }

    @Test func `an entry seals exactly its messages, counting the one that asked for it`() throws {
        var entries = try filled(messages: 4, used: 1)
        let due = (0..<4).map { _ in entries.use(1, at: 0)?.isDue }
        #expect(due == [false, true, true, nil])
    }

    @Test func `an answer that is slower than its age, or has no message left, is not kept`() throws {
        var entries = try filled()
        let isLateStored = try store(1, in: &entries, at: 100 * Self.second)
        let isSpentStored = try store(2, in: &entries, messages: 1, used: 1)
        #expect(!isLateStored && !isSpentStored && entries.count == 0)
    }

    @Test func `the largest bound on messages does not overflow`() throws {
        var entries = try filled(messages: .max)
        let use = entries.use(1, at: 0)
        #expect(use?.isDue == false)
    }

    @Test func `a failed renewal postpones the next one, and never the end`() throws {
        var entries = try filled()
        entries.postponeRenewal(of: 1, at: 80 * Self.second)
        let due = [84, 85, 100].map { (seconds: UInt64) in entries.use(1, at: seconds * Self.second)?.isDue }
        #expect(due == [false, true, nil])
    }

    @Test func `a full cache drops what was used longest ago`() throws {
        var entries = try filled()
        for id in 2...8 { _ = try store(id, in: &entries) }
        _ = entries.use(1, at: 0)
        _ = try store(9, in: &entries)
        let kept = (1...9).filter { entries.use($0, at: 0) != nil }
        #expect(kept == [1, 4, 5, 6, 7, 8, 9])
    }

    @Test func `a full cache frees an eighth, also if one entry has just expired`() throws {
        var entries = try filled()
        let longer = try #require(CacheGrant(askedAt: 0, maxAgeMilliseconds: 200_000, maxMessages: 0))
        for id in 2...9 {
            let now: UInt64 = id == 9 ? 100 * Self.second : 0
            _ = entries.store("key \(id)", for: id, under: longer, used: 0, renewalShare: 750, at: now)
        }
        let kept = (1...9).filter { entries.secret(of: $0) != nil }
        #expect(kept == [3, 4, 5, 6, 7, 8, 9])
        entries.removeExpired(at: 200 * Self.second)
        #expect(entries.count == 0)
    }

    @Test func `an entry that nobody uses is removed after its age`() throws {
        var entries = try filled()
        entries.removeExpired(at: 99 * Self.second)
        #expect(entries.count == 1)
        entries.removeExpired(at: 100 * Self.second)
        #expect(entries.count == 0)
    }

    @Test func `no answer allows more than a day, and one without an age allows nothing`() {
        let longest = CacheGrant(askedAt: 5, maxAgeMilliseconds: .max, maxMessages: 0)
        #expect(longest?.expiresAt == 86_400 * Self.second + 5)
        #expect(CacheGrant(askedAt: 5, maxAgeMilliseconds: 0, maxMessages: 7) == nil)
        #expect(CacheGrant(askedAt: 5, maxAgeMilliseconds: -1, maxMessages: 0) == nil)
    }
}
