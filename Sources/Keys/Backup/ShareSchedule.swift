/// Decides which of a placement's shares are due, and which the newest backup may need.
///
/// A placement dates its shares by the clocks of its nodes, and one of those may have been wrong. So an earlier date
/// alone makes no share due. The numbers of the epochs must agree, or else the order in which the location received the
/// files: numbers begin anew after a restore. From feature level 5 on, the placement says itself which are needed.
package struct ShareSchedule: Sendable {
    /// Where the shares stand by the placement's history, which no clock can upset.
    package enum Standing: Hashable, Sendable { case superseded, newest, unfinished }

    /// The shares of one epoch key, as the placement lists them. Times are milliseconds since 1970.
    package struct Entry: Hashable, Sendable {
        package let epoch: UInt32
        /// Hexadecimal.
        package let checkValue: String
        package let lastBackup: Int64
        package let wipeAfter: Int64
        /// The custodians who have not confirmed a wipe.
        package let heldBy: [String]
        /// Nil where the placement orders its backups by date only.
        package var standing: Standing?
        /// Whether they open a backup that must still be merged or discarded.
        package var opensSource = false

        package init(epoch: UInt32, checkValue: String, lastBackup: Int64, wipeAfter: Int64, heldBy: [String]) {
            self.epoch = epoch
            self.checkValue = checkValue
            self.lastBackup = lastBackup
            self.wipeAfter = wipeAfter
            self.heldBy = heldBy
        }
    }

    /// A placement lists at most so many entries, the oldest first.
    private static let longestList = 1000

    package let entries: [Entry]
    private let lastBackup: Int64
    private let now: Int64
    private let writtenAt: [String: Int64]
    /// The entries that a share must be older than to be due.
    private let references: [Entry]
    /// Whether the references have the very date of a whole backup. A wrong clock or an unfinished backup leaves none.
    private let isExact: Bool

    /// - Parameters:
    ///   - lastBackup: the placement's date of its newest whole backup; zero for none.
    ///   - writtenAt: by check value, when the location last received a share, by the location's clock.
    package init(entries: [Entry], lastBackup: Int64, now: Int64, writtenAt: [String: Int64] = [:]) {
        self.entries = entries
        self.lastBackup = lastBackup
        self.now = now
        self.writtenAt = writtenAt
        let exact = entries.filter { $0.lastBackup == lastBackup }
        let later = entries.filter { $0.lastBackup > lastBackup }
        isExact = !exact.isEmpty
        if !exact.isEmpty {
            references = exact
        } else if later.isEmpty, entries.count >= Self.longestList {
            references = entries.suffix(1)
        } else {
            references = later
        }
    }

    /// Whether the date of the shares has come, a whole backup exists that does not need them, and no source does.
    package func isDue(_ entry: Entry) -> Bool { entry.wipeAfter <= now && isSuperseded(entry) && !entry.opensSource }

    /// Whether the newest whole backup may need these shares.
    package func isOfNewestBackup(_ entry: Entry) -> Bool { !isSuperseded(entry) && !isUnfinished(entry) }

    /// Whether only a backup that has not finished has issued these shares. It may not have written them.
    package func isUnfinished(_ entry: Entry) -> Bool {
        if let standing = entry.standing { return standing == .unfinished }
        guard lastBackup > 0 else { return true }
        return isExact && entry.lastBackup > lastBackup && references.allSatisfy { $0.epoch < entry.epoch }
    }

    /// Whether the date in a share that the placement does not list has come, and lies before its newest backup.
    package func isPast(_ label: EpochShare.Label) -> Bool {
        entries.count < Self.longestList && label.wipeAfter <= now && label.wipeAfter < lastBackup
    }

    private func isSuperseded(_ entry: Entry) -> Bool {
        if let standing = entry.standing { return standing == .superseded }
        return entry.lastBackup < lastBackup && !references.isEmpty && references.allSatisfy { precedes(entry, $0) }
    }

    private func precedes(_ entry: Entry, _ reference: Entry) -> Bool {
        let hasLowerNumber = entry.epoch < reference.epoch
        if isExact, hasLowerNumber { return true }
        guard let own = writtenAt[entry.checkValue], let other = writtenAt[reference.checkValue] else {
            return isExact || hasLowerNumber
        }
        return own < other
    }
}
