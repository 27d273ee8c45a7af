package import KeyModel

/// Whether partners were given a version, as far as its placement can know.
package struct DeliveryEvidence: Sendable {
    /// One partner's line in a receipt or a report.
    package struct Line: Sendable {
        package let delivery: Delivery
        /// The publication under which the version left.
        package let publication: Publication?
    }

    package let lines: [Line]
    /// When a restore or a recovery last took the version back to an earlier state; zero for never.
    private let rolledBackAt: Int64

    init(of version: KeyVersion, in key: Key, exports: ExportEvidence) {
        lines = version.deliveries.map { Line(delivery: $0, publication: key.publication(to: $0.partner)) }
        rolledBackAt = key.isExportable ? exports.history.rolledBackAt : 0
    }

    /// `no` only where no publication can be missing from the record.
    package var answer: ExportEvidence.Answer {
        if lines.contains(where: { !$0.delivery.isAssumed }) { return .yes }
        return lines.isEmpty && rolledBackAt == 0 ? .no : .unknown
    }

    /// The answer in a sentence, with the reason for which partners may be missing.
    package var summary: String {
        var parts: [String] = []
        if let certain = partners(where: { !$0.isAssumed }) { parts.append("yes, to \(certain)") }
        if let assumed = partners(where: \.isAssumed) { parts.append("assumed for \(assumed)") }
        if rolledBackAt > 0 {
            let date = TimeText.date(rolledBackAt)
            parts.append("publications that the restore or recovery of \(date) has lost are only in the audit log")
        }
        if answer == .no { return "no" }
        return (answer == .unknown ? "unknown: " : "") + parts.joined(separator: "; ")
    }

    /// What a receipt's verdict says about partners. It names whose word each wipe is.
    var verdicts: [String] {
        let isDeclared = { (delivery: Delivery) in delivery.wipe.goneFromStores != nil && delivery.attestedBy.isEmpty }
        return [
            partners { $0.wipe.goneFromStores == nil }.map { "a copy may still exist at \($0)" },
            partners(where: isDeclared).map { "the wipe at \($0) is only the partner's own word" },
            partners { !$0.attestedBy.isEmpty }.map { "the wipe at \($0) is only attested by an operator" },
        ].compactMap(\.self)
    }

    /// As `partner bank` or `partners bank, post`; nil for none.
    private func partners(where isMeant: (Delivery) -> Bool) -> String? {
        let names = lines.map(\.delivery).filter(isMeant).map(\.partner)
        return names.isEmpty ? nil : "partner\(names.count == 1 ? "" : "s") \(names.joined(separator: ", "))"
    }
}

extension DeliveryEvidence.Line {
    static let columns = [
        "partner", "delivered", "assumed", "unusableSince", "unusableBy", "goneFromStoresSince", "goneFromBackupsFrom",
        "wipe",
    ]
    static let note =
        "Nothing here can check what a partner does with a version. Its confirmation and its wipe are its own word, "
        + "and only an honest partner stops at the end of its lease. An assumed delivery is not on record, and cannot "
        + "be ruled out, as after a restore."

    /// The values of `columns`.
    var cells: [Report.Value] {
        let cause = delivery.isUnusableByLease ? "end of the lease" : source
        return [
            .text(delivery.partner), .date(delivery.deliveredAt), .flag(delivery.isAssumed),
            .date(delivery.unusableSince), delivery.unusableSince == nil ? .absent : .text(cause),
            .date(delivery.wipe.goneFromStores), .date(delivery.wipe.goneFromBackups),
            .text(delivery.wipe.goneFromStores == nil ? "open" : source),
        ]
    }

    private var source: String {
        delivery.attestedBy.isEmpty ? "declared by the partner" : "attested by \(delivery.attestedBy)"
    }
}
