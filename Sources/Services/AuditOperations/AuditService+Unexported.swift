import Audit
package import KeyModel
import ServiceCore

/// The end of a node's audit log at one moment, and how far exporters had come.
package struct AuditMark: Sendable {
    let last: Int64
    /// Milliseconds since 1970.
    let time: Int64
    /// For each placement of the node, the last record that the foremost exporter had delivered. Nil without one.
    let positions: [(placement: String, delivered: Int64?)]
}

/// The records of one placement that the loss of a node would have taken along.
package struct UnexportedRecords: Sendable, Equatable {
    package let placement: String
    package var hasExporter = false
    package var count = 0
    /// Whether the count ended before the mark.
    package var hasMore = false
    /// The age of the oldest one, in milliseconds.
    package var age: Int64 = 0
}

extension AuditService {
    /// The most rows that are counted for a placement, in pages so that other reads get their turn.
    private static let rowsPerPage = 2000
    private static let maximumPages = 50

    /// Notes the present moment. It reads no file.
    package func mark() -> AuditMark {
        let last = core.audit.statistics.sequence
        let positions = core.placements.all.map(\.name.rawValue).sorted().map { name in
            // A position beyond the end is one in an earlier log of this node.
            (name, exports.readers(of: name).map(\.position).filter { $0 <= last }.max())
        }
        return AuditMark(last: last, time: core.wallClock(), positions: positions)
    }

    /// Counts the records that had not been exported at a mark.
    package func unexportedRecords(at mark: AuditMark) async throws(KMSError) -> [UnexportedRecords] {
        var all: [UnexportedRecords] = []
        for (placement, delivered) in mark.positions {
            var found = UnexportedRecords(placement: placement, hasExporter: delivered != nil)
            var position = delivered ?? mark.last
            for _ in 0..<Self.maximumPages where position < mark.last {
                let rows = try await archive.perform { [position] in
                    try $0.rows(after: position, through: mark.last, limit: Self.rowsPerPage)
                }
                let own = rows.filter { $0.subject?.placement == placement }
                if found.count == 0, let oldest = own.first?.record {
                    found.age = max(0, mark.time - oldest.time / 1_000_000)
                }
                found.count += own.count
                position = rows.last?.sequence ?? mark.last
            }
            found.hasMore = position < mark.last
            all.append(found)
        }
        return all
    }
}
