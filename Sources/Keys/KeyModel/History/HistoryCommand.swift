/// A change of what a placement knows or does about other histories. From feature level `markedHistories` on.
package enum HistoryCommand: Hashable, Sendable {
    /// Makes receipts wait for a remnant on the node with this number.
    case noteRemnant(MergeSource, node: UInt16, region: String)
    /// The node has erased the remnant.
    case forgetRemnant(SourceName, node: UInt16)
    /// Makes receipts wait for the custodians of a backup. `time` is its date, in milliseconds since 1970.
    case noteBackup(MergeSource, custodians: [String], time: Int64)

    /// Repeats those of the writes that are lost and were not repeated before, and keeps their warnings.
    case redo([LostWrite])
    /// Ends the warnings, if exactly so many were raised. That is the count which the operator has seen.
    case acknowledge(raised: UInt64)
    /// Ends the stage `redoing`, and holds the placement until `conclude`.
    case awaitSources(attempt: UInt64)
    /// Opens a placement that only `awaitSources` holds. With a warning it stays held, for an operator to open.
    case conclude(attempt: UInt64)

    /// Closes a placement, so that its rows can become a remnant and this recorded source can replace them.
    case giveWay(to: SourceName, digest: [UInt8])
    /// Lets the command's principal add the keys and secrets of a recorded source.
    case beginMerge(SourceName, digest: [UInt8])
    /// `trail` is that of the source. It counts as merged only if the merge has left nothing in it.
    case finishMerge(SourceName, trail: Trail, isComplete: Bool)
    /// Gives up all that only a recorded source has.
    case discard(SourceName, digest: [UInt8])
}

/// The rows of a placement group that say where it comes from: a part of `KeyTable`.
package protocol HistoryTable {
    /// Nil below feature level `markedHistories`.
    mutating func trailHead() -> TrailHead?
    mutating func setTrailHead(_ head: TrailHead)
    /// The trail without the writes of its head.
    mutating func earlierMarks() -> Trail
    mutating func setEarlierMarks(_ trail: Trail)
    mutating func ledger() -> HistoryLedger
    mutating func setLedger(_ ledger: HistoryLedger)
}

extension HistoryTable {
    /// The whole trail, with the writes of its head.
    package mutating func trail() -> Trail { earlierMarks().continued(by: trailHead()) }
    /// What judges other copies of these rows.
    package mutating func history() -> KnownHistory { KnownHistory(trail: trail(), ledger: ledger()) }
}
