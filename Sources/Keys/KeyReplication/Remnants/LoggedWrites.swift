import Cluster
package import KeyModel
package import Raft
package import Storage

/// The writes that a replica's log still has, for a merge of its remnant to repeat.
package enum LoggedWrites {
    /// The writes among `entries` that are not harmless, in their order. `rows` are the replica's final rows, in which
    /// all of the entries are applied. Empty below feature level `markedHistories`.
    ///
    /// The outcome of an entry may be forgotten, so a step counts only if the final rows still show it.
    package static func find(in entries: some Sequence<LogEntry>, finalRows rows: TableTransaction) throws(CodecError)
        -> [LostWrite]
    {
        var later = LaterRows(rows)
        var writes: [LostWrite] = []
        for entry in entries where entry.kind == .normal {
            guard let (envelope, body) = ProposalEnvelope.decode(entry.payload), envelope.kind == .command else {
                continue
            }
            let command = try KeyCommandCodec.decode(Array(body))
            guard let place = later.place(of: command, at: entry.position) else { continue }
            let redo = later.redo(of: command, at: entry.position)
            let steps = redo.steps.filter { $0.isShown(in: &later) }
            let warning = redo.narrows ? command.warning : ""
            // A merge sends each write in one log entry.
            var write = LostWrite(at: place, steps: Array(steps.prefix(maximumSteps)), warning: warning)
            while write.size > maximumBytes { write.steps.removeLast() }
            if write.steps.count < steps.count { write.warning = command.warning }
            if !write.isHarmless { writes.append(write) }
        }
        if let damage = later.damage { throw CodecError(damage) }
        return writes
    }

    private static let maximumSteps = 256
    private static let maximumBytes = 16 << 10
}
