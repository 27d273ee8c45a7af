package import Audit
package import KeyModel
import ServiceCore

/// A result that may leave only when its record is durable.
package struct AuditedResult<Value> {
    /// Constant, so that no protocol can answer otherwise than the record says.
    package let result: Result<Value, KMSError>
    package let record: AuditRecord
    /// Set where something was not found that another holder may have made a moment ago: the call is to be repeated
    /// after this placement was confirmed, and this result forgotten.
    package let placementToConfirm: PlacementName?

    init(_ result: Result<Value, KMSError>, of call: consuming Call) {
        self.result = result
        placementToConfirm = call.placementToConfirm
        record = call.record
    }

    /// Whether policies or grants let the caller use the key, whatever came of it.
    package var isAllowed: Bool { record.decision == .allow }
}

/// The audit records of one tick of an event loop.
package struct AuditBatch: Sendable {
    package private(set) var records: [AuditRecord] = []

    package init() {}

    package var isEmpty: Bool { records.isEmpty }

    /// Takes the record of a result and hands the result back: it may leave when the batch is durable.
    package mutating func take<Value>(_ audited: AuditedResult<Value>) -> Result<Value, KMSError> {
        records.append(audited.record)
        return audited.result
    }
}
