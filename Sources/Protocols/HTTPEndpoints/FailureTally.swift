/// Counts failed authentications by source, so that anybody's requests cost a bounded number of audit records.
package struct FailureTally: Sendable {
    /// The failures of one source since the last `take`.
    package struct Entry: Hashable, Sendable {
        /// Empty for the sum of all sources beyond the limit.
        package let source: String
        package var count: UInt64
        /// The API and the cause of the latest failure.
        package var api: String
        package var cause: String
    }

    /// The most entries, including the one for all further sources.
    package static let maximumEntries = 64

    private var entries: [String: Entry] = [:]

    package init() {}

    /// Counts one failure.
    package mutating func note(from source: String, api: String, cause: String) {
        let hasOwnEntry = entries[source] != nil || entries.count < Self.maximumEntries - 1
        let name = hasOwnEntry ? source : ""
        entries[name] = Entry(source: name, count: (entries[name]?.count ?? 0) + 1, api: api, cause: cause)
    }

    /// Returns the entries by source, and starts anew.
    package mutating func take() -> [Entry] { exchange(&entries, with: [:]).values.sorted { $0.source < $1.source } }
}
