import FailoverProxy
import HTTPEndpoints
import HTTPFormats
import Testing

@Suite("Bounds of the HTTP port and the proxy")
struct BoundsTests {
    @Test func `any number of sources gives 64 entries that count every failure`() {
        var tally = FailureTally()
        for number in 0..<3000 { tally.note(from: "host-\(number % 1000)", api: "aws", cause: "wrong") }
        let entries = tally.take()
        #expect(entries.count == 64)
        #expect(entries.map(\.count).reduce(0, +) == 3000)
        #expect(tally.take() == [])
    }

    @Test func `a request tries recent nodes first, and each serving node twice`() {
        let ages: [UInt64?] = [2001, nil, 2000, 0]
        let health = ages.map { age in age.map { HolderHealth(ageMilliseconds: $0, plaintextJurisdictions: []) } }
        var choice = NodeChoice()
        let order = (0..<7).map { _ in choice.next(among: health) }
        #expect(order == [2, 3, 0, 2, 3, 0, nil])
    }
}
