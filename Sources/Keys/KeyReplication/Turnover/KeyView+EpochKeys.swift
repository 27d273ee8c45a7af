import Cluster
package import KeyModel
package import Raft

/// Who has the epoch keys that the rows need.
extension KeyView {
    /// The assigned non-voters that have stored every epoch key in use.
    package var servingNonVoters: [UInt64] {
        guard let assigned = placement?.assignment?.nonVoters, epochStatus.current != nil else { return [] }
        let epochs = openEpochs
        return assigned.filter { replica in holder(replica) != nil && !epochs.contains { $0.isMissing(at: replica) } }
    }

    /// The last epoch up to which every wipe is confirmed or attested, so that no disk may have those keys.
    package var wipedThrough: EpochNumber? {
        guard let oldest = openEpochs.first?.number.rawValue, oldest > 0 else { return nil }
        return epoch(EpochNumber(oldest - 1))?.number
    }

    /// The epochs whose keys a recovery from this replica needs, and that are not among the `stored` check values.
    /// Call it on the thread that applies the log, so that the rows and the log belong together.
    ///
    /// A recovery commits the whole log, so an epoch counts even if an entry that is not applied yet activates it.
    /// The current epoch counts even if it wraps nothing, because no replica can get a vote without its key.
    package func epochsLacked(forRecoveryOf log: any LogReader, stored: [[UInt8]]) throws(LogReadError) -> [EpochNumber]
    {
        var needed = openEpochs.filter { $0.state == .active && $0.isNeeded }.map(\.number)
        var applied = position.index
        while applied < log.lastIndex {
            let entries = try log.entries(
                from: LogIndex(applied.rawValue + 1), to: LogIndex(log.lastIndex.rawValue + 1), maxBytes: 1 << 20)
            guard let last = entries.last else { throw .unavailable }
            for number in entries.compactMap(Self.epochActivated(by:)) where !needed.contains(number) {
                // The entry is refused or repeated if the epoch is known and no longer pending.
                if epoch(number).map({ $0.state == .pending }) ?? true { needed.append(number) }
            }
            applied = last.index
        }
        return needed.filter { number in epoch(number).map { !stored.contains($0.keyCheckValue) } ?? true }
    }

    private static func epochActivated(by entry: LogEntry) -> EpochNumber? {
        guard entry.kind == .normal, let (envelope, body) = ProposalEnvelope.decode(entry.payload),
            envelope.kind == .command, let command = try? KeyCommandCodec.decode(Array(body)),
            case .activateEpoch(let number) = command.body
        else { return nil }
        return number
    }
}
