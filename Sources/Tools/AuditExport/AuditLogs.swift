package import Administration
package import AuditFormats
package import ClientAPI

/// The logs of nodes, as a follower reads them.
package protocol AuditLogs: Sendable {
    /// One page of a log, and its records.
    func page(
        of source: AuditSource, _ request: AuditSource.Request, notingGaps: Bool
    ) async throws -> (page: AuditSource.Page, records: [ExportedRecord])
    /// Where a log ends now.
    func end(of source: AuditSource) async throws -> AuditCursor.Place
    /// The logs that there are now of a placement, or at some nodes.
    func sources(of placement: String?, at nodes: [String]) async throws -> [AuditSource]
}

extension FailoverClient: AuditLogs {
    package func page(
        of source: AuditSource, _ request: AuditSource.Request, notingGaps: Bool
    ) async throws -> (page: AuditSource.Page, records: [ExportedRecord]) {
        try await source.page(request, notingGaps: notingGaps, by: self)
    }

    package func end(of source: AuditSource) async throws -> AuditCursor.Place {
        var last = AuditSource.Request()
        last.newestFirst = true
        last.limit = 1
        return try await source.read(last, by: self) { _ in false }
    }

    package func sources(of placement: String?, at nodes: [String]) async throws -> [AuditSource] {
        try await AuditSource.all(of: placement, at: nodes, by: self)
    }
}
