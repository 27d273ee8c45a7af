import Cluster
package import KeyModel
package import Raft
package import Storage

/// What a placement's rows come to when a recovery commits the replica's whole log. The entries that are not applied
/// yet can activate an epoch and move tenant keys under it, so the applied rows do not tell which epoch keys it needs.
package enum WholeLog: Hashable, Sendable {
    case unreadable
    /// The epochs whose key a holder may still have after the last entry, by number.
    case epochs([Epoch])

    /// Applies the rest of the log to a transaction that is thrown away. Call it on the thread that applies the log, so
    /// that the view, the rows and the log belong together.
    package init(
        of group: GroupID, in store: any NodeStore, view: KeyView,
        verifier: any ApprovalVerifier = P256ApprovalVerifier()
    ) {
        guard let log = try? store.log(of: group), let rows = try? store.table(of: group) else {
            self = .unreadable
            return
        }
        self.init(log, after: rows, view: view, verifier: verifier)
    }

    /// The same for a log, and the rows that its applied entries have left.
    package init(
        _ log: any LogReader, after rows: any TableReader, view: KeyView,
        verifier: any ApprovalVerifier = P256ApprovalVerifier()
    ) {
        let cache = ApplyCache(view: view, idempotencyLimit: KeyStateMachine.maximumIdempotencyRecords)
        if view.position.index < log.lastIndex {
            cache.own = ApplyRows(reading: rows, idempotencyLimit: KeyStateMachine.maximumIdempotencyRecords)
        }
        var table = StoredKeyTable(cache)
        table.rows.transaction = TableTransaction(rows)
        let isApplied = Self.apply(log, after: view.position.index, to: &table, verifier: verifier)
        let damage = table.rows.damage ?? cache.damage ?? cache.own.damage ?? view.damage
        self =
            isApplied && damage == nil && table.rows.transaction.failure == nil
            ? .epochs(table.openEpochs()) : .unreadable
    }

    /// Returns false at an entry on which the replica would halt.
    private static func apply(
        _ log: any LogReader, after applied: LogIndex, to table: inout StoredKeyTable, verifier: any ApprovalVerifier
    ) -> Bool {
        var next = LogIndex(applied.rawValue + 1)
        let end = LogIndex(log.lastIndex.rawValue + 1)
        while next < end {
            guard let entries = try? log.entries(from: next, to: end, maxBytes: 1 << 20), let last = entries.last
            else { return false }
            for entry in entries where entry.kind == .normal && !entry.payload.isEmpty {
                guard let (envelope, body) = ProposalEnvelope.decode(entry.payload) else { return false }
                guard envelope.kind == .command else { continue }
                guard let command = try? KeyCommandCodec.decode(Array(body)) else { return false }
                let position = (term: entry.term.rawValue, index: entry.index.rawValue)
                _ = KeyStateMachine.apply(command, at: position, to: &table, verifier: verifier)
            }
            next = LogIndex(last.index.rawValue + 1)
        }
        return true
    }
}
