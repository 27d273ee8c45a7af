import Audit
import KeyCrypto
package import KeyModel

/// A call that a protocol refuses by itself, as it does with a malformed request.
package struct RefusedCall: Sendable {
    let action: Action
    let subject: String
    let effect: String
    let error: KMSError

    /// `subject` is the placement, `placement/tenant` or key that the request names. It need not be well-formed.
    package init(_ action: Action, subject: String, effect: String, error: KMSError) {
        self.action = action
        self.subject = subject
        self.effect = effect
        self.error = error
    }
}

extension KeyService {
    /// Writes the record of a refusal. The completion comes once, from any thread, with the error that the caller is to
    /// get: the refusal, or `auditUnavailable`.
    package func record(
        _ refused: RefusedCall, in context: RequestContext, completion: @escaping @Sendable (KMSError) -> Void
    ) {
        var record = undecidedRecord(refused.action, about: refused.subject, in: context)
        record.effect = refused.effect
        close(&record, refused.error, in: context)
        commit(AuditBatch(records: [record])) { completion($0 ?? refused.error) }
    }

    /// The record of a call that no rule has judged, with as much of the subject as this node may write down.
    func undecidedRecord(_ action: Action, about subject: String, in context: RequestContext) -> AuditRecord {
        var record = record(action, in: context)
        record.decision = .undecided
        guard let placement = try? PlacementName(String(subject.prefix { $0 != "/" })) else { return record }
        record.placement = placement.rawValue
        if let name = try? KeyName(parsing: subject) { _ = try? runtime(for: name, record: &record) }
        return record
    }

    /// The placement that a ciphertext names; empty for bytes that are no ciphertext.
    package static func placement(ofCiphertext ciphertext: [UInt8]) -> String {
        (try? CiphertextHeader(parsing: ciphertext))?.placement ?? ""
    }
}
