import AuditOperations
import KeyModel
import Testing

@Suite struct PartialExportsTests {
    @Test("An exporter is known by its last read in each placement, until it is forgotten") func lastRead() {
        let exports = PartialExports()
        exports.note(.refused, of: "eu", by: "job", now: 10)
        exports.note(.refused, of: "us", by: "job", now: 20)
        exports.note(.refused, of: "eu", by: "job", now: 40)
        exports.note(.noticed, of: "eu", by: "job", now: 45)
        let readers = exports.readers(of: "eu")
        #expect(readers.map(\.outcome) == [.noticed] && readers.map(\.longestPause) == [30])
        exports.forget("job", in: "eu")
        #expect(exports.readers(of: "eu").isEmpty && exports.readers(of: "us").map(\.outcome) == [.refused])
    }

    @Test("Exporters that see the mark push out each other, and none that loses records") func bound() {
        let exports = PartialExports()
        exports.note(.unnoticed, of: "eu", by: "old", now: 1)
        for now: UInt64 in 2...100 { exports.note(.noticed, of: "eu", by: "auditor-\(now)", now: now) }
        #expect(exports.readers(of: "eu").map(\.lastReadAt).sorted() == [1] + Array(38...100))
    }
}
