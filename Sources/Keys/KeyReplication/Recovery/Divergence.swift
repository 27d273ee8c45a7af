package import KeyModel
package import Storage

/// When a replica has a history that its group does not contain, although no recovery has fenced it. So it is when a
/// majority has started from copies of its disks.
extension KeyView {
    /// The end of the rows as a source. Nil without marks, and for rows without a key or a secret, since nothing of
    /// those could be merged.
    package var endAsSource: TrailPlace? {
        keyCount > 0 || resourceCount(of: .secret) > 0 ? history.trail.end : nil
    }
}

extension KeyReplica {
    package func wouldLoseWrites(to table: any TableReader) -> Bool {
        guard let end = view.endAsSource else { return false }
        let earlier: Trail? = table.row(.earlierMarks)
        let trail = (earlier ?? Trail()).continued(by: table.row(.trailHead))
        return KnownHistory(trail: trail, ledger: table.row(.ledger) ?? HistoryLedger()).excludesReplica(endingAt: end)
    }
}

extension DirectoryReplica {
    package func wouldLoseWrites(to table: any TableReader) -> Bool {
        let record: ClusterRecord? = table.row(.cluster)
        return record?.trail.contains(view.state.cluster?.trail.end) == .no
    }
}

extension TableReader {
    /// Nil also for a row that cannot be read. The loading of the table reports that.
    fileprivate func row<Row: StoredRow>(_ kind: RowKey.Kind) -> Row? {
        (try? value(for: RowKey.single(kind))).flatMap { try? Row(bytes: $0) }
    }
}
