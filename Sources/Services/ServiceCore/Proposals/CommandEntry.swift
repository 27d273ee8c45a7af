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
    private let command: KeyCommand
    private let runtime: PlacementRuntime
    private let carriesRecord: Bool
    private let provenance: Provenance?

    /// Leaves the header's audit record out where the entry has no room for it.
    init(_ body: KeyCommand.Body, header: CommandHeader, at runtime: PlacementRuntime, in provenance: Provenance?) {
        var header = header
        var payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        if payload.count > Self.maximumBytesWithRecord {
            header.auditRecord = []
            payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        }
        self.payload = payload
        command = KeyCommand(body, header: header)
        self.runtime = runtime
        self.provenance = provenance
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
        call.record.mark = runtime.view.mark(of: command, at: applied.position, outcome: outcome)?.made(in: provenance)
        if let refusal { throw refusal }
        return Written(outcome, token: token)
    }
}

extension AuditedChange {
    /// A change in a record of the serving node. Readers tell it by the missing term from the record that every holder
    /// takes from the log entry.
    package init(seenByCallerAt token: ConsistencyToken) { self.init(group: token.group, term: 0, index: token.index) }
}

extension Call {
    /// Whether the log entry has all of the call's record. If not, the serving node writes a record of its own.
    var isCarriedWhole: Bool {
        // Holders derive notes that did not fit from the command, which has only the key's own name.
        let losesName = resolvedName != nil && record.effectWithNotes.utf8.count > AuditRecordCodec.textLimit
        return !losesName && record.fitsLogEntry
    }
}
