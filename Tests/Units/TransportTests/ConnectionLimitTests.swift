import Testing
import Transport

@Suite struct ConnectionLimitTests {
    private let limit = ConnectionLimit<String>(maximum: 2)

    @Test func `one connection too many evicts the oldest`() throws {
        let evicted = try ["a", "b", "c", "d"].map { try limit.admit($0).evicted }
        #expect(evicted == [nil, nil, "a", "b"])
        #expect(limit.count == 2)
    }

    @Test func `a removed connection makes room`() throws {
        _ = try limit.admit("a")
        limit.remove(try limit.admit("b").number)
        #expect(try limit.admit("c").evicted == nil)
    }

    @Test func `a protected connection is not evicted, and a new one is refused if all are protected`() throws {
        limit.protect(try limit.admit("a").number)
        _ = try limit.admit("b")
        let third = try limit.admit("c")
        #expect(third.evicted == "b")
        limit.protect(third.number)
        #expect(throws: TransportError.self) { try limit.admit("d") }
    }

    @Test func `a connection that loses its protection counts as the newest`() throws {
        let first = try limit.admit("a").number
        _ = try limit.admit("b")
        limit.protect(first)
        limit.unprotect(first)
        #expect(try limit.admit("c").evicted == "b")
        #expect(try limit.admit("d").evicted == "a")
    }

    @Test func `a closed limit returns its connections and admits no other`() throws {
        let number = try limit.admit("a").number
        #expect(limit.isEvictable(number))
        #expect(limit.close() == ["a"])
        #expect(!limit.isEvictable(number))
        #expect(throws: TransportError.self) { try limit.admit("b") }
    }
}
