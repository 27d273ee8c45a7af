import Administration
import ProgramSupport

/// What has come of recording an inspection.
package struct ClusterRecordReport: Encodable {
    let cluster: String
    var records: [ClusterRecordRow] = []
    /// The keys that the cluster no longer needs at all.
    var released: [String] = []
    var warnings: [String] = []
    /// What was not stored, and why.
    var failures: [String] = []

    package var text: String {
        guard !records.isEmpty else { return "nothing was recorded for \(cluster)" }
        let releases = released.map { "released \($0), under which \(cluster) has no objects any more" }
        let title = failures.isEmpty ? "recorded \(cluster):" : "recorded only a part of \(cluster):"
        return ([title, Output.table(ClusterRecordRow.columns, of: records)] + releases).joined(separator: "\n")
    }

    /// Writes the warnings to standard error, and throws unless everything was stored.
    package func conclude() throws {
        for warning in warnings { Console.complain("WARNING: \(warning)") }
        guard !failures.isEmpty else { return }
        let lines = ["the record of \(cluster) is not complete:"] + failures
        throw CommandFailure(lines.joined(separator: "\n  "))
    }
}
