/// One entry of a merge, which needs the permit of `HistoryCommand.beginMerge`. It may stand in the log twice. No step
/// destroys anything or gives a right. From feature level `markedHistories` on.
package enum MergeStep: Hashable, Sendable {
    /// A key of the source with a run of versions, under the numbers that they have in the placement. Those that the
    /// placement has only bring their facts.
    case key(Key)
    /// Missing resources, as parts and as puts that expect no resource, with their conditions.
    case resources([ResourceChange])
    /// What receipts must know: former holders, escrows, releases, and how long nodes could be stale.
    case facts([BackupItem])
    /// The branches that the source had merged itself. They follow once nothing is left in the source.
    case branches([Branch])
}

/// What a merge does with something that only its source has.
package struct MergeFinding: Hashable, Sendable {
    /// Programs read these names.
    package enum Result: String, Hashable, Sendable, CaseIterable {
        case added
        /// The versions are added under other numbers.
        case renumbered
        /// The key is added under another name, and is disabled.
        case renamed
        /// The versions are disabled, because the source or the placement was ending them.
        case disabled
        /// The newest value of the source's secret is the next version of the placement's.
        case taken
        /// A merge never adds such a thing, and nobody has to wait for it.
        case listed
        /// It stays in the source, which is therefore not merged yet.
        case left
        /// The source has taken this away, and the merge does so again.
        case repeated
    }

    package let result: Result
    /// `key`, `policy`, `grant`, `approver`, `publication`, `kmip-name`, or the name of a kind of resource.
    package let kind: String
    package let name: String
    /// By the numbers that they have in the source.
    package var versions: [UInt64]
    /// The numbers that renumbered versions have in the placement, in the same order.
    package var newVersions: [UInt64] = []
    /// The new name of a renamed key, or else words for a person.
    package var detail: String

    package init(_ result: Result, _ kind: String, _ name: String, versions: [UInt64] = [], detail: String = "") {
        self.result = result
        self.kind = kind
        self.name = name
        self.versions = versions
        self.detail = detail
    }
}
