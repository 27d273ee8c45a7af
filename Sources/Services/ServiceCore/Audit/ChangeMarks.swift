package import Audit
package import KeyModel
import KeyReplication
import Raft

/// Marks the records that the serving node writes itself. Holders mark theirs when they apply the entry.
extension NodeCore {
    /// Notes in a record that its call has carried out a command of the directory, at this index of the log.
    package func mark(_ record: inout AuditRecord, after body: DirectoryCommand.Body, at index: UInt64) {
        guard let cluster = directory.state.cluster,
            let mark = ChangeMark(after: record.mark, body, at: index, on: cluster.trail)
        else { return }
        record.mark = mark.made(in: cluster.provenance)
    }
}

extension KeyView {
    /// The mark of an entry that this replica has just applied. Nil below the feature level.
    func mark(of command: KeyCommand, at position: LogPosition, outcome: CommandOutcome) -> ChangeMark? {
        guard featureLevel >= FeatureLevel.markedHistories else { return nil }
        guard command.body.isWrite, !outcome.isRejection, let place = place(of: position) else { return .unwritten }
        var rows = ViewedRows(view: self)
        return ChangeMark(at: place, Redo(of: command, key: outcome.key, in: &rows))
    }
}

private struct ViewedRows: RedoRows {
    let view: KeyView

    func key(_ id: KeyID) -> Key? { view.key(id)?.key }
    func key(named name: KeyName) -> Key? { view.key(named: name)?.key }
    func resource(_ id: ResourceID) -> Resource? { view.resource(id) }
}
