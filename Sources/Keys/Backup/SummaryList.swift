import KeyModel

/// Collects the summaries of a location. Of those that end under one mark, only the last keeps the earlier marks, so
/// that many thousands fit into memory.
package struct SummaryList: Sendable {
    package private(set) var all: [BackupSummary] = []
    /// Places in `all`.
    private var lastUnderMark: [MarkID: Int] = [:]

    package init() {}

    package mutating func append(_ summary: BackupSummary) {
        all.append(summary)
        let added = all.count - 1
        guard let mark = summary.trail?.end?.mark else { return }
        guard let rival = lastUnderMark[mark] else {
            lastUnderMark[mark] = added
            return
        }
        let isLast = all[rival].sortsBefore(summary)
        all[isLast ? rival : added].dropEarlierMarks()
        if isLast { lastUnderMark[mark] = added }
    }
}
