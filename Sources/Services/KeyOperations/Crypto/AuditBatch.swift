package import Audit
package import KeyModel

/// A result that may leave only when its record is durable.
package struct AuditedResult<Value> {
    /// Constant, so that no protocol can answer otherwise than the record says.
    package let result: Result<Value, KMSError>
    package let record: AuditRecord
    /// Set where something was not found that another holder may have made a moment ago: the call is to be repeated
    /// after this placement was confirmed, and this result forgotten.
    package var unconfirmed: PlacementName?

    package init(_ result: Result<Value, KMSError>, record: AuditRecord, unconfirmed: PlacementName? = nil) {
        self.result = result
        self.record = record
        self.unconfirmed = unconfirmed
    }

    /// Whether policies or grants let the caller use the key, whatever came of it.
    package var isAllowed: Bool { record.decision == .allow }
}

/// The audit records of one tick of an event loop.
package struct AuditBatch: Sendable {
    var records: [AuditRecord] = []

    package init() {}

    init(records: [AuditRecord]) { self.records = records }

    package var isEmpty: Bool { records.isEmpty }

    /// Takes the record of a result and hands the result back: it may leave when the batch is durable.
    package mutating func take<Value>(_ audited: AuditedResult<Value>) -> Result<Value, KMSError> {
        records.append(audited.record)
        return audited.result
    }
}

extension KeyService {
    /// Makes the batch durable. The completion comes once, from any thread, with an error if nothing in the batch may
    /// be answered.
    package func commit(_ batch: AuditBatch, completion: @escaping @Sendable (KMSError?) -> Void) {
        let action = batch.records.first?.action ?? ""
        let requestID = batch.records.first?.requestID ?? ""
        audit.append(batch: batch.records) { [failures] result in
            switch result {
            case .success: completion(nil)
            case .failure(let cause):
                let error = Self.kmsError(cause)
                failures.report(error, during: action, requestID: requestID)
                completion(error)
            }
        }
    }

    static func kmsError(_ error: AuditError) -> KMSError {
        KMSError(.auditUnavailable, "the audit log cannot be written; nothing is answered without it", cause: error)
    }
}
