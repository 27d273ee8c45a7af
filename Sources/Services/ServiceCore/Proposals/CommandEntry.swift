import Audit
package import Cluster
package import KeyModel
import KeyReplication
import Raft

/// A caller's command as it goes into the log.
package struct CommandEntry {
    /// Leaves room for the envelope in an entry of 64 KiB.
    private static let maximumBytesWithRecord = 63 * 1024

    package let payload: [UInt8]
    private let runtime: PlacementRuntime
    private let carriesRecord: Bool

    /// Leaves the header's audit record out where the entry has no room for it.
    init(_ body: KeyCommand.Body, header: CommandHeader, at runtime: PlacementRuntime) {
        var header = header
        var payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        if payload.count > Self.maximumBytesWithRecord {
            header.auditRecord = []
            payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        }
        self.payload = payload
        self.runtime = runtime
        carriesRecord = !header.auditRecord.isEmpty
    }

    var group: GroupID { runtime.group }

    /// What came of the entry, which also goes into the call's record. Throws the state machine's refusal.
    @inline(never)
    package func outcome(_ applied: AppliedProposal, call: inout Call) throws(KMSError) -> Written<CommandOutcome> {
        let outcome = try applied.commandOutcome()
        let token = ConsistencyToken(group: group.rawValue, index: applied.position.index.rawValue)
        let refusal = outcome.refusal
        call.record.notes += runtime.view.recentChanges.facts(at: token.index)?.auditNotes ?? []
        if carriesRecord { call.recordState = .inLogEntry(refusal.map { AuditOutcome($0.code) } ?? .done) }
        if carriesRecord || refusal == nil { call.record.change = AuditedChange(seenByCallerAt: token) }
        if let refusal { throw refusal }
        return Written(outcome, token: token)
    }
}

extension AuditedChange {
    /// A change in a record of the serving node. Readers tell it by the missing term from the record that every holder
    /// takes from the log entry.
    package init(seenByCallerAt token: ConsistencyToken) { self.init(group: token.group, term: 0, index: token.index) }
}

/// A call's record as a log entry carries it: one record of the released format, which holders of 0.2 copy as it is.
enum CarriedRecord {
    /// Ends an effect whose notes did not fit. Newer holders put the notes in its place.
    private static let mark = "; the rest is too long for this record"

    /// Whether the entry has all of the effect and the rules. If not, the serving node writes a record of its own.
    static func canCarry(_ call: Call) -> Bool {
        let record = call.record
        // Holders derive notes that did not fit from the command, which has only the key's own name.
        let losesName = call.resolvedName != nil && record.effectWithNotes.utf8.count > AuditRecordCodec.textLimit
        return !losesName && record.effect.utf8.count <= effectLimit && record.rules.count <= AuditRecordCodec.ruleLimit
    }

    static func encode(_ record: AuditRecord) -> [UInt8] {
        var carried = record
        carried.effect = record.effectWithNotes
        if carried.effect.utf8.count > AuditRecordCodec.textLimit {
            carried.effect = AuditRecord.shortened(record.effect, to: effectLimit) + (record.notes.isEmpty ? "" : mark)
        }
        return AuditRecordCodec.encode(carried, sequence: 0)
    }

    /// The effect is the last field of the bytes.
    static func mayLackNotes(_ bytes: [UInt8]) -> Bool { bytes.suffix(mark.utf8.count).elementsEqual(mark.utf8) }

    static func restoreNotes(of body: KeyCommand.Body, in record: inout AuditRecord) {
        let effect = Array(record.effect.utf8)
        // A caller's reason may end like the mark, but the notes of such a command always fit.
        if case .lifecycle = body { return }
        guard mayLackNotes(effect), !body.auditNotes.isEmpty else { return }
        record.effect = String(decoding: effect.dropLast(mark.utf8.count), as: UTF8.self)
        record.notes = body.auditNotes
    }

    private static var effectLimit: Int { AuditRecordCodec.textLimit - mark.utf8.count }
}
