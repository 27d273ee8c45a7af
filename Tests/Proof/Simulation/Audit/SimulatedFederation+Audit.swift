import Bytes
import Cluster
import KeyModel
import KeyReplication
import Raft
import Storage

/// What a node's audit log has of one group.
struct AuditRows {
    var changes: Set<LogPosition> = []
    var gaps: [ClosedRange<UInt64>] = []
}

/// What one process keeps in memory for the audit rows of one replica.
final class SimulatedAuditor {
    let cursor: ChangeCursor
    /// The rows that the process found when it started; a crash may have come before their note.
    let found: Set<LogPosition>
    /// What was taken from the cursor and is on its way to the disk.
    var pending: (batches: [ChangeCursor.Batch], end: UInt64, isAll: Bool)?

    init(of group: GroupID, at node: SimulatedNode) {
        cursor = ChangeCursor(group: group, placement: "") {}
        found = node.auditRows[group]?.changes ?? []
    }
}

/// The loop of `ChangeAuditor` around the production cursor. Taking changes, writing their rows and noting that are a
/// step each, so that crashes come between them.
extension SimulatedFederation {
    private var random: RandomStream { streams[.auditRecords] }

    /// Few changes at a time, so that the cursor falls behind and reads the log.
    private static let changesInCommit = 4

    /// The record of a command that is proposed at this node; empty for none.
    func auditRecord(at node: SimulatedNode, _ group: GroupID) -> [UInt8] {
        let level = node.view(of: group)?.featureLevel ?? 0
        guard plan.faults.contains(.auditRecords), level >= FeatureLevel.keyLifecycle else { return [] }
        return [UInt8](bigEndian: random.next())
    }

    func runAuditors() {
        for node in nodes {
            for holder in node.holders where node.condition == .running && holder.exists {
                if let auditor = holder.auditor, auditor.cursor.hasWork || auditor.pending != nil {
                    audit(auditor, at: node)
                }
            }
        }
    }

    private func audit(_ auditor: SimulatedAuditor, at node: SimulatedNode) {
        let cursor = auditor.cursor
        let isFull = node.disk.level == .full
        if isFull, auditor.pending.take() != nil { return cursor.rewind() }
        writePendingRows(of: auditor, at: node)
        if cursor.wantsNote, !isFull, random.draw(below: 5) == 0 { turn(node, [.inspect { cursor.note(in: $0) }]) }
        guard node.condition == .running else { return }
        if cursor.isBehind { turn(node, [.inspect { cursor.catchUp(in: $0, limit: Self.changesInCommit) }]) }
        auditor.pending = cursor.take(limit: Self.changesInCommit)
    }

    /// I40: no change has two rows, and every row is of an entry that was applied.
    private func writePendingRows(of auditor: SimulatedAuditor, at node: SimulatedNode) {
        guard let taken = auditor.pending.take() else { return }
        let group = auditor.cursor.group
        for batch in taken.batches {
            if let gap = batch.gap {
                events.note(.auditGapNoted)
                node.auditRows[group, default: AuditRows()].gaps.append(gap)
            }
            for position in batch.changes.map(\.position) {
                guard !auditor.found.contains(position) else {
                    events.note(.auditRowNotRepeated)
                    continue
                }
                events.note(.auditRowWritten)
                let isNew = node.auditRows[group, default: AuditRows()].changes.insert(position).inserted
                let isApplied = checker.groups[group, on: node.replica]?.applied[position.index]?.term == position.term
                checker.require(
                    isNew && isApplied, "I40",
                    "group \(group.rawValue): \(node.name) writes a second or a false audit row for entry "
                        + "\(position.index.rawValue)")
            }
        }
        auditor.cursor.didWrite(through: taken.end)
    }

    /// I40: in the end every holder has the row of each change, or has noted a gap there.
    func checkAuditRows() {
        for work in manager.work.dropFirst() where plan.faults.contains(.auditRecords) {
            guard let known = checker.groups[work.group] else { continue }
            let recorded = known.applied.filter {
                (try? KeyCommandCodec.decode($0.value.payload))?.header.auditRecord.isEmpty == false
            }
            let changes = recorded.map { LogPosition(term: $0.value.term, index: $0.key) }.sorted()
            for node in work.desired.map({ node($0) }) {
                guard let auditor = node.holder(of: work.group)?.auditor else { continue }
                drain(auditor, at: node)
                let rows = node.auditRows[work.group] ?? AuditRows()
                let missing = changes.first { change in
                    !rows.changes.contains(change) && !rows.gaps.contains { $0.contains(change.index.rawValue) }
                }
                guard let index = missing?.index.rawValue else { continue }
                checker.fail("I40", "group \(work.group.rawValue): \(node.name) has no audit row for entry \(index)")
            }
        }
    }

    private func drain(_ auditor: SimulatedAuditor, at node: SimulatedNode) {
        repeat {
            writePendingRows(of: auditor, at: node)
            if auditor.cursor.isBehind { auditor.cursor.catchUp(in: node.disk.store, limit: .max) }
            auditor.pending = auditor.cursor.take(limit: .max)
        } while auditor.pending != nil
    }
}
