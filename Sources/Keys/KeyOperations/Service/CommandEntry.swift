import Audit
import Cluster
import KeyModel
import KeyReplication
import Raft

/// A caller's command as it goes into the log.
struct CommandEntry {
    /// Leaves room for the envelope in an entry of 64 KiB.
    private static let longestWithRecord = 63 * 1024

    let payload: [UInt8]
    private let carriesRecord: Bool

    /// Leaves the header's audit record out where the entry has no room for it.
    init(_ body: KeyCommand.Body, header: CommandHeader) {
        var header = header
        var payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        if payload.count > Self.longestWithRecord {
            header.auditRecord = []
            payload = KeyCommandCodec.encode(KeyCommand(body, header: header))
        }
        self.payload = payload
        carriesRecord = !header.auditRecord.isEmpty
    }

    /// What came of the entry, which also goes into the call's record. Throws the state machine's refusal.
    @inline(never)
    func outcome(
        _ applied: AppliedProposal, at runtime: PlacementRuntime, record: inout AuditRecord
    ) throws(KMSError) -> Written<CommandOutcome> {
        guard let outcome = applied.outcome as? CommandOutcome else {
            throw KMSError(.internalError, "the write had an outcome of another kind")
        }
        let (group, index) = (runtime.group.rawValue, applied.position.index.rawValue)
        let term = carriesRecord ? applied.position.term.rawValue : 0
        let refusal = outcome.refusal
        if term != 0 || refusal == nil { record.change = AuditedChange(group: group, term: term, index: index) }
        if let refusal {
            if term != 0 { record.outcome = AuditOutcome(refusal.code) }
            throw refusal
        }
        return Written(outcome, token: ConsistencyToken(group: group, index: index))
    }
}
