import KeyCrypto
import Testing

@Suite("Key cache")
struct KeyCacheTests {
    func id(_ key: UInt8, _ version: UInt32 = 1) -> KeyCache.Identifier {
        KeyCache.Identifier(keyID: [UInt8](repeating: key, count: 16), version: version)
    }

    func insert(_ cache: KeyCache, _ key: UInt8, version: UInt32 = 1, now: UInt64 = 0) throws {
        let added = cache.insert(
            try shared([key]), for: id(key, version), generation: 1, now: now, ticket: cache.ticket())
        #expect(added)
    }

    @Test("A key is given out for its own generation only")
    func generation() throws {
        let cache = KeyCache(capacity: 4, idleTime: 100)
        try insert(cache, 1)
        #expect(cache.value(id(1), generation: 1, now: 1) != nil)
        #expect(cache.value(id(1), generation: 2, now: 1) == nil)
        #expect(cache.value(id(1, 2), generation: 1, now: 1) == nil)
        let older = cache.insert(try shared([9]), for: id(1), generation: 0, now: 1, ticket: cache.ticket())
        #expect(!older)
    }

    @Test("The cache never grows over its capacity and keeps what is in use")
    func bound() throws {
        let cache = KeyCache(capacity: 3, idleTime: 100)
        for key: UInt8 in 1...3 { try insert(cache, key) }
        for key: UInt8 in 4...20 {
            #expect(cache.value(id(1), generation: 1, now: 1) != nil)
            try insert(cache, key)
            #expect(cache.count == 3)
        }
        #expect(cache.value(id(1), generation: 1, now: 1) != nil)
    }

    @Test("Idle keys are not given out, and a sweep drops them")
    func idle() throws {
        let cache = KeyCache(capacity: 3, idleTime: 100)
        try insert(cache, 1)
        try insert(cache, 2, now: 50)
        #expect(cache.value(id(1), generation: 1, now: 100) != nil)
        #expect(cache.value(id(2), generation: 1, now: 151) == nil)
        #expect(cache.value(id(1), generation: 1, now: 200) != nil)
        #expect(cache.sweep(now: 250) == 1)
        #expect(cache.sweep(now: 301) == 1)
        #expect(cache.count == 0)
    }

    @Test("Invalidation drops all versions of one key, and no other key")
    func invalidation() throws {
        let cache = KeyCache(capacity: 8, idleTime: 100)
        try insert(cache, 1, version: 1)
        try insert(cache, 1, version: 2)
        try insert(cache, 2)
        #expect(cache.invalidate(keyID: id(1).keyID) == 2)
        #expect(cache.value(id(2), generation: 1, now: 1) != nil)
        #expect(cache.count == 1)
    }

    @Test("A key whose unwrap began before an invalidation is not put back")
    func ticket() throws {
        let cache = KeyCache(capacity: 8, idleTime: 100)
        let ticket = cache.ticket()
        #expect(cache.invalidate(keyID: id(1).keyID) == 0)
        let added = cache.insert(try shared([1]), for: id(1), generation: 1, now: 0, ticket: ticket)
        #expect(!added)
        #expect(cache.count == 0)
    }

    @Test("A dropped key is wiped once its last user lets go")
    func lifetime() throws {
        let cache = KeyCache(capacity: 1, idleTime: 100)
        weak let watched: SharedSecret?
        do {
            let key = try shared([1])
            watched = key
            cache.insert(key, for: id(1), generation: 1, now: 0, ticket: cache.ticket())
        }
        #expect(watched != nil)
        cache.invalidate(keyID: id(1).keyID)
        #expect(watched == nil)
    }

    @Test("Long keys have bounds of their own, and push out no short one") func sizes() throws {
        let cache = KeyCache(capacity: 64, idleTime: 10)
        for (key, size) in [32, 138, 2400].enumerated() {
            for version in UInt32(1)...64 {
                let secret = SharedSecret(try SystemRandom().secret(size))
                let id = KeyCache.Identifier(keyID: [UInt8(key)], version: version)
                cache.insert(secret, for: id, generation: 1, now: 0, ticket: cache.ticket())
                #expect(cache.value(id, generation: 1, now: 0) === secret)
            }
        }
        #expect([0, 1, 2].map { cache.invalidate(keyID: [$0]) } == [64, 8, 2])
    }
}
