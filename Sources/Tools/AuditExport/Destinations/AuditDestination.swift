package import Administration
package import AuditFormats

/// Where records go. They count as delivered once `confirm` has returned after their `deliver`.
package protocol AuditDestination {
    /// Hands records over. After an error, nothing that was handed over since the last confirmation counts.
    func deliver(_ records: [ExportedRecord]) async throws
    /// False while more records should be handed over first, because a confirmation would have to wait anyway.
    var isConfirmationDue: Bool { get }
    /// Returns when all records that were handed over are as safe as this destination can tell.
    func confirm() async throws
    /// What the cursor keeps, so that a file is cut back to it after a crash.
    var end: AuditCursor.FileEnd? { get }
}

/// For destinations whose `deliver` makes every check.
extension AuditDestination {
    package var isConfirmationDue: Bool { true }
    package var end: AuditCursor.FileEnd? { nil }

    package func confirm() async throws {}
}

/// A delivery that failed and may work later.
package struct DeliveryFailure: Error, CustomStringConvertible {
    package let description: String
    /// The number of the last record of this delivery that has a receipt nevertheless.
    let receivedThrough: Int64?

    package init(description: String, receivedThrough: Int64? = nil) {
        self.description = description
        self.receivedThrough = receivedThrough
    }
}
