import AuditFormats
package import ClientAPI
package import NIOCore
import ProgramSupport

/// Has nodes remove their old audit files.
package struct AuditPruner {
    /// What one node has removed.
    package struct Row: Encodable {
        package let node: String
        package var files = 0
        package var records: Int64 = 0
        @Nullable package var through: Int64?
    }

    private let olderThan: MomentArgument
    /// For each file.
    private let timeout: TimeAmount

    package init(olderThan: MomentArgument, timeout: TimeAmount) {
        self.olderThan = olderThan
        self.timeout = timeout
    }

    /// Prunes once at the node of each log. A node that fails holds up no other.
    package func run(at sources: [AuditSource], by client: FailoverClient) async throws
        -> (rows: [Row], failures: SourceFailures)
    {
        var rows = [Row]()
        var failures = SourceFailures()
        for source in sources where source.node != rows.last?.node {
            var row = Row(node: source.node, through: nil)
            try await failures.attempt(source) { try await prune(into: &row, by: client) }
            rows.append(row)
        }
        return (rows, failures)
    }

    /// Has one node remove file after file.
    private func prune(into row: inout Row, by client: FailoverClient) async throws {
        while true {
            let answer = try await client.pruneAudit(
                before: olderThan.sinceEpoch, olderThan: olderThan.age, continues: row.files > 0, node: row.node,
                timeout: timeout)
            let hasRemovedFile = answer.last > (row.through ?? 0)
            guard hasRemovedFile else {
                guard let keptFrom = Timestamp.text(answer.keptFrom) else { return }
                return Console.complain(
                    "claviger: node \(row.node) keeps the files that end after \(keptFrom): they are within the "
                        + "minimum audit retention of placement \(PrintableText.escaped(answer.keptBy)), and no "
                        + "approval covers them")
            }
            row.files += 1
            row.records &+= answer.last &- answer.first &+ 1
            row.through = answer.last
        }
    }
}
