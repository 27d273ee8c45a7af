import Cluster
package import KeyModel
import Raft
import Sovereignty
import Storage

/// A placement's state machine on rows in memory, without a log: where a restore is rehearsed.
package final class ScratchGroup {
    private final class Rows: TableReader {
        /// By kind, so that a list of policies does not walk the keys.
        var kinds = [[[UInt8]: [UInt8]]](repeating: [:], count: 256)

        func value(for key: [UInt8]) -> [UInt8]? { kinds[Int(key.first ?? 0)][key] }

        func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) -> [TableRow] {
            let found = kinds[Int(prefix.first ?? 0)].filter { row in
                row.key.starts(with: prefix) && after?.lexicographicallyPrecedes(row.key) != false
            }
            return found.sorted { $0.key.lexicographicallyPrecedes($1.key) }.prefix(limit).map {
                TableRow(key: $0.key, value: $0.value)
            }
        }
    }

    private let replica: KeyReplica
    private let rows = Rows()
    private var index: UInt64 = 0

    package var view: KeyView { replica.view }

    /// An empty placement with one holder, whose first epoch is active.
    package init(_ placement: Placement, in region: Region, holder: Holder, resourceCatalog: ResourceCatalog = .shipped)
        throws(KMSError)
    {
        replica = KeyReplica(view: KeyView(resourceCatalog: resourceCatalog))
        var alone = placement
        alone.replicas = 1
        alone.survive = .node
        alone.leaderPreference = []
        let epoch = EpochNumber(1)
        for body: KeyCommand.Body in [
            .initialize(placement: alone, regions: [region], holders: [holder]),
            .raiseFeatureLevel(FeatureLevel.highest),
            .beginEpoch(epoch, keyCheckValue: [0]), .recordReceipt(epoch, replica: holder.replica, digest: [0]),
            .activateEpoch(epoch),
        ] {
            try apply(body)
        }
    }

    /// Applies a command as a replica would, and throws its refusal.
    package func apply(_ body: KeyCommand.Body) throws(KMSError) {
        index += 1
        let position = LogPosition(term: Term(1), index: LogIndex(index))
        let payload = KeyCommandCodec.encode(KeyCommand(body, header: CommandHeader(proposedAt: 0, principal: "drill")))
        var transaction = TableTransaction(rows)
        switch replica.apply(payload, at: position, to: &transaction) {
        case .halt(let reason): throw KMSError(.corruption, reason)
        case .outcome(let outcome): if let refusal = (outcome as? CommandOutcome)?.refusal { throw refusal }
        }
        let changes = transaction.changes
        for write in changes.writes where write.value == nil || isReadAgain(write.key) {
            rows.kinds[Int(write.key.first ?? 0)][write.key] = write.value
        }
        replica.didCommit(changes, at: position)
    }

    /// Apply finds keys, their names and their usage in the view, and never reads a part. Keeping those rows here too
    /// would double the memory of a rehearsal.
    private func isReadAgain(_ key: [UInt8]) -> Bool {
        guard let kind = key.first.flatMap(RowKey.Kind.init(rawValue:)) else { return true }
        switch kind {
        case .keyNames, .usage, .resourcePart: return false
        // One row tells that the placement has keys.
        case .key: return rows.kinds[Int(kind.rawValue)].isEmpty
        default: return true
        }
    }
}
