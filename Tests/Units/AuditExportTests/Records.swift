import Administration
import AuditFormats
import ClientAPI
import Foundation

let west = AuditSource(node: "west", placement: "eu")
let north = AuditSource(node: "north", placement: "eu")

func records(_ sequences: some Sequence<Int64>, of source: AuditSource = west) -> [ExportedRecord] {
    sequences.map { sequence in
        let record = AuditRecord(
            time: sequence, action: "encrypt", decision: .allow, outcome: .done, node: source.node, region: "eu")
        return ExportedRecord(log: source.node, sequence: sequence, record: record)
    }
}

/// A page that ends with the record `next`, of a log that has the records `range`.
func makePage(
    next: Int64, of range: ClosedRange<Int64>, log: UInt8 = 1, isPartial: Bool = false
) -> AuditSource.Page {
    var page = AuditSource.Page()
    page.log = Data([log])
    (page.first, page.last, page.next) = (range.lowerBound, range.upperBound, next)
    page.truncated = next < range.upperBound
    page.partial = isPartial
    return page
}

func place(_ sequence: Int64, log: UInt8 = 1) -> AuditCursor.Place {
    AuditCursor.Place(makePage(next: 0, of: 1...1, log: log), sequence: sequence)
}
