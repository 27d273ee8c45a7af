import Compliance
import KeyModel
import Testing

@Suite("What checks and reports say of a placement in two regions")
struct TwoRegionReportTests {
    private func source(aloneIn region: String?) throws -> ReportSource {
        var source = try Sample.source()
        source.state.holders.removeLast()
        source.state.record.placement.replicas = 2
        source.state.record.placement.regions = ["a", "b"]
        source.state.record.mode.aloneIn = region
        source.state.record.mode.since = Sample.now - Sample.day
        return source
    }

    private func failingChecks(aloneIn region: String?) throws -> [Check] {
        let found = try source(aloneIn: region).state.findings(at: Sample.now)
        return Check.allCases.filter { found[$0] > 0 }
    }

    @Test func `half of the voters in a region is a departure only while that region is alone`() throws {
        #expect(try failingChecks(aloneIn: nil).isEmpty)
        #expect(try failingChecks(aloneIn: "a") == [.regionHasMajority])
    }

    @Test func `the residency report says which region is alone, since when, and what only it has`() throws {
        var alone = try source(aloneIn: "b")
        alone.state.record.mode.unshared = UnsharedWrites(runs: [UnsharedWrites.Run(lastIndex: 9, count: 3)])
        let report = alone.report(.residency, against: .init())
        let expected = ["regions": "a b", "aloneIn": "b", "since": "2027-01-14T08:00:00Z", "unsharedWrites": "3"]
        for (name, value) in expected { #expect(try report.column(name, of: "twoRegions") == [value]) }
    }

    @Test func `the report of an ordinary placement has no such table`() throws {
        let document = try Sample.source().report(.residency, against: .init()).document(as: .json)
        #expect(!String(decoding: document, as: UTF8.self).contains("twoRegions"))
    }
}
