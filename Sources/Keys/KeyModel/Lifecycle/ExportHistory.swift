/// One export of a version's material.
package struct KeyExport: Hashable, Sendable {
    /// The most bytes of a requester that a row keeps. The audit log has the whole name.
    package static let longestRequester = 256

    /// Milliseconds since 1970.
    package let exportedAt: Int64
    /// A SPIFFE id. One that was too long ends in `...`.
    package let requester: String
    /// The SHA-256 of the recipient's SubjectPublicKeyInfo.
    package let recipient: [UInt8]
    /// The id of the approval request; empty where a redo did not find it in the audit record.
    package let approval: [UInt8]

    package init(exportedAt: Int64, requester: String, recipient: [UInt8], approval: [UInt8]) {
        self.exportedAt = exportedAt
        self.requester = Self.shortened(requester)
        self.recipient = recipient
        self.approval = approval
    }

    /// A principal as a key's row keeps it.
    static func shortened(_ principal: String) -> String {
        guard principal.utf8.count > longestRequester else { return principal }
        return String(decoding: principal.utf8.prefix(longestRequester - 3), as: UTF8.self) + "..."
    }

    /// Whether both describe one export. An audit record and a row take their times a moment apart.
    func isSame(as other: KeyExport) -> Bool {
        guard approval.isEmpty || other.approval.isEmpty else { return approval == other.approval }
        return recipient == other.recipient && abs(exportedAt - other.exportedAt) <= Milliseconds.minute
    }
}

/// What a version's row keeps of its exports, also after its destruction. From feature level `exportRecords` on.
package struct ExportHistory: Hashable, Sendable {
    /// The most exports that one version lists. Further ones are counted, so that none can push an earlier one out.
    package static let maximumPerVersion = 16
    /// Once a key lists this many, each version lists only its first export.
    package static let maximumPerKey = 256

    /// Whether the version was made when exports were recorded already.
    package var isRecordedFromStart = false
    /// In the order in which they were recorded.
    package var listed: [KeyExport] = []
    /// Exports for which the list had no room.
    package var unlistedCount: UInt64 = 0
    /// The time of the latest export, in milliseconds since 1970; zero for none.
    package var lastExportAt: Int64 = 0
    /// When a restore or a recovery last took the version back to an earlier state; zero for never.
    package var rolledBackAt: Int64 = 0

    package init() {}

    /// Of all recorded exports.
    package var count: UInt64 { min(unlistedCount, .max - UInt64(listed.count)) + UInt64(listed.count) }

    /// Whether commands can have made it.
    var isWithinLimits: Bool {
        let hasSoundExports = listed.allSatisfy { $0.recipient.count == 32 && [0, 32].contains($0.approval.count) }
        let dates = [lastExportAt, rolledBackAt] + listed.map(\.exportedAt)
        return listed.count <= Self.maximumPerVersion && hasSoundExports
            && dates.allSatisfy { (0...Milliseconds.latest).contains($0) }
    }
}

/// Whether a version was exported, as far as its placement can know. Receipts and reports take their answer from here.
package struct ExportEvidence: Hashable, Sendable {
    /// `no` only where no export can be missing from the record.
    package enum Answer: String, Hashable, Sendable { case yes, no, unknown }

    /// With the placement's last recovery taken into account.
    package let history: ExportHistory

    package init(of version: KeyVersion, in key: Key, lifecycle: LifecycleRecord) {
        var history = version.exports ?? ExportHistory()
        if !key.isExportable {
            history.isRecordedFromStart = true
        } else if version.state != .destroyed, lifecycle.hasRecovered(since: version.createdAt) {
            history.rolledBackAt = max(history.rolledBackAt, lifecycle.recoveredAt)
        }
        self.history = history
    }

    /// Whether every export is on record.
    package var isComplete: Bool { history.isRecordedFromStart && history.rolledBackAt == 0 }
    package var answer: Answer { history.count > 0 ? .yes : isComplete ? .no : .unknown }
}

extension LifecycleRecord {
    func hasRecovered(since time: Int64) -> Bool { recoveredAt > 0 && recoveredAt >= time }
}

extension KeyVersion {
    /// Roughly the bytes of the version in a row, by which backups and restores cut keys into entries.
    package var estimatedSize: Int {
        let exportBytes = exports?.listed.reduce(0) { $0 + $1.requester.utf8.count + 90 } ?? 0
        let overrideBytes = destruction?.overriddenClusters.reduce(0) { $0 + $1.utf8.count + 2 } ?? 0
        let deliveryBytes = deliveries.reduce(0) { $0 + $1.partner.utf8.count + $1.attestedBy.utf8.count + 60 }
        return (wrapped?.bytes.count ?? 0) + 100 + exportBytes + overrideBytes + deliveryBytes
    }
}
