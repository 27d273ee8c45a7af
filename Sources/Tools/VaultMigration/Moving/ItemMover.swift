/// Moves the keys or the secrets of one mount.
protocol ItemMover: Sendable {
    /// Lists the source's items, and handles what concerns the whole mount.
    mutating func prepare(reporting report: inout MigrationReport) async throws -> [String]

    /// The item's path in a report.
    func path(of name: String) -> String

    /// One attempt to bring the item up to date. It throws `OutdatedPlan` or a conflict to ask for another one.
    func move(_ name: String, outcome: inout ItemOutcome) async throws
}
