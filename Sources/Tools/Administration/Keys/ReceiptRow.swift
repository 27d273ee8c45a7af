import Bytes
package import ClientAPI

/// A custodian who has to wipe shares before a receipt is complete.
package struct CustodianWipeRow: Encodable {
    package let custodian: String
    @Nullable package var confirmed: String?
    @Nullable package var attestedBy: String?

    package init(_ wipe: Claviger_V1_Receipt.Custodian) {
        custodian = wipe.principal
        confirmed = Timestamp.text(wipe.confirmed)
        attestedBy = wipe.attestedBy.unlessEmpty
    }

    /// A table behind an empty line, or nothing if there are no custodians.
    package static func section(_ rows: [CustodianWipeRow]) -> String {
        let cells = rows.map { [$0.custodian, WipeRow.state($0.confirmed, attestedBy: $0.attestedBy)] }
        return cells.isEmpty ? "" : "\n\n" + Output.table(["custodian", "wipe of shares"], cells)
    }
}

/// How far the destruction of a version has come.
package struct ReceiptRow: Encodable {
    /// An export of the version before its destruction.
    package struct Export: Encodable {
        @Nullable var exportedAt: String?
        let requester: String
        let recipient: String
        @Nullable var approval: String?
    }

    package let name: String
    package let id: String
    package let version: UInt32
    @Nullable package var unusableSince: String?
    @Nullable package var destroyAfter: String?
    @Nullable package var destroyed: String?
    @Nullable package var goneFromStoresSince: String?
    @Nullable package var goneFromBackupsFrom: String?
    /// Whether callers were ever allowed to cache the key's data keys.
    package let cached: Bool
    @Nullable package var cachesMayServeUntil: String?
    @Nullable package var destroyedBeforeRestore: String?
    @Nullable package var broughtBack: String?
    package let holders: [WipeRow]
    package let custodians: [CustodianWipeRow]
    /// Nil where the node does not say.
    @Nullable package var imported: Bool?
    @Nullable package var importedAt: String?
    package let exported: String
    package let exportCount: UInt64
    package let exportSummary: String
    package let recordedExports: [Export]
    package let releasable: Bool
    package let released: String
    let recordedReleases: [ReleaseRow]
    let published: String
    let publicationSummary: String
    let partners: [PartnerWipeRow]
    /// The dates of this federation alone. They differ from those above only if there are partners.
    @Nullable var unusableHereSince: String?
    @Nullable var goneFromOwnStoresSince: String?
    @Nullable var goneFromOwnBackupsFrom: String?
    /// Nil unless the key is the copy of a partner's key.
    @Nullable var copyFrom: String?
    @Nullable var copyOf: String?
    /// Nil unless a merge has given the version another number.
    let madeAs: UInt32?
    /// The merged versions that were made as this one's number. Nil for none.
    let otherVersions: [UInt32]?

    package init(_ receipt: Claviger_V1_Receipt) {
        name = receipt.name
        id = Hexadecimal.encode(Array(receipt.keyID))
        version = receipt.version
        madeAs = receipt.madeAs == 0 ? nil : receipt.madeAs
        otherVersions = receipt.otherVersions.isEmpty ? nil : receipt.otherVersions
        let copies = receipt.outsideCopies
        exported = receipt.hasOutsideCopies ? copies.exported : "unknown"
        exportCount = copies.exportCount
        exportSummary = receipt.hasOutsideCopies ? copies.exportSummary : Self.olderNode
        recordedExports = copies.exports.map {
            Export(
                exportedAt: Timestamp.text($0.exportedAt), requester: $0.requester,
                recipient: Hexadecimal.encode($0.recipient), approval: Hexadecimal.encode($0.approval).unlessEmpty)
        }
        releasable = copies.releasable
        cached = receipt.longestCacheAgeMs != 0
        released = copies.released.unlessEmpty ?? "no"
        recordedReleases = copies.releases.map(ReleaseRow.init)
        // A node that knows no partners runs only in a federation that has none.
        published = copies.published.unlessEmpty ?? "no"
        publicationSummary = copies.publicationSummary.unlessEmpty ?? "no"
        partners = receipt.partners.map(PartnerWipeRow.init)
        holders = receipt.holders.map(WipeRow.init)
        custodians = receipt.custodians.map(CustodianWipeRow.init)
        unusableSince = Timestamp.text(receipt.unusableSince)
        destroyAfter = Timestamp.text(receipt.destroyAfter)
        destroyed = Timestamp.text(receipt.destroyed)
        goneFromStoresSince = Timestamp.text(receipt.goneFromStoresSince)
        goneFromBackupsFrom = Timestamp.text(receipt.goneFromBackupsFrom)
        cachesMayServeUntil = Timestamp.text(receipt.cachesServeUntil)
        destroyedBeforeRestore = Timestamp.text(receipt.destroyedBeforeRestore)
        broughtBack = Timestamp.text(receipt.broughtBack)
        imported = receipt.hasOutsideCopies ? copies.importedAt != 0 : nil
        importedAt = Timestamp.text(copies.importedAt)
        let isShared = !receipt.partners.isEmpty
        unusableHereSince = isShared ? Timestamp.text(receipt.unusableHereSince) : unusableSince
        goneFromOwnStoresSince = isShared ? Timestamp.text(receipt.goneFromOwnStoresSince) : goneFromStoresSince
        goneFromOwnBackupsFrom = isShared ? Timestamp.text(receipt.goneFromOwnBackupsFrom) : goneFromBackupsFrom
        copyFrom = copies.copyFrom.unlessEmpty
        copyOf = copies.copyOf.unlessEmpty
    }

    private static let noRelease = "unknown: none is on record, and only the audit log has every release"
    private static let olderNode = "unknown: the node is older than 0.3, and does not report this"

    package var text: String { ([progress] + partners.map(\.text) + [outsideCopies]).joined(separator: "\n\n") }

    private var outsideCopies: String {
        let origin = importedAt.map { "yes, on \($0)" } ?? (imported == nil ? Self.olderNode : "no")
        var text = """
            imported                          \(origin)
            exported                          \(exportSummary)
            """
        if let madeAs { text += "\nmade as                           version \(madeAs)" }
        for other in otherVersions ?? [] {
            text += "\nnot covered                       version \(other), which was also made as version \(version)"
        }
        if published != "no" { text += "\ngiven to partners                 \(publicationSummary)" }
        if let copyFrom {
            text += "\ncopy of                           \(copyOf ?? "") at partner \(copyFrom), which is not covered"
        }
        if releasable {
            text += "\nreleased in the clear             \(recordedReleases.isEmpty ? Self.noRelease : "yes")"
            text += "\ncopies outside Claviger are not covered"
            if !recordedReleases.isEmpty { text += "\n\n" + ReleaseRow.table(recordedReleases) }
        } else if imported == true || exportCount > 0 {
            text += "\nthe destruction does not affect copies outside the placement"
        }
        guard !recordedExports.isEmpty else { return text }
        let rows = recordedExports.map { [$0.exportedAt ?? "-", $0.requester, $0.recipient, $0.approval ?? "-"] }
        return text + "\n\n" + Output.table(["exported", "requester", "recipient (SHA-256)", "approval"], rows)
    }

    private var progress: String {
        guard let broughtBack else { return destruction }
        let cause = copyFrom == nil ? "a restore" : "a new subscription"
        let note = "destroyed \(destroyedBeforeRestore ?? "earlier"), and BROUGHT BACK by \(cause) \(broughtBack)"
        guard unusableHereSince == nil else { return "\(destruction)\n\nbefore this, the version was \(note)" }
        return "\(name), version \(version), exists: it was \(note)\nearlier receipts for it are void"
    }

    private var caches: String {
        cached ? "\ncallers' caches may serve until   \(cachesMayServeUntil ?? "open")" : ""
    }

    private var ownDates: String {
        guard !partners.isEmpty else { return "" }
        return """

            these dates rest on the word of the partners below; this federation vouches only for its own:
            unusable here since               \(unusableHereSince ?? "-")
            gone from its live stores since   \(goneFromOwnStoresSince ?? "open")
            gone from its backups from        \(goneFromOwnBackupsFrom ?? "open")
            """
    }

    private var destruction: String {
        return """
            key                               \(name), version \(version)
            id                                \(id)
            unusable since                    \(unusableSince ?? (partners.isEmpty ? "-" : "open"))
            destroyed                         \(destroyed ?? "not before \(destroyAfter ?? "-")")
            gone from every live store since  \(goneFromStoresSince ?? "open")
            gone from every backup from       \(goneFromBackupsFrom ?? "open")\(caches)\(ownDates)

            \(WipeRow.table("holder", holders))
            """ + CustodianWipeRow.section(custodians)
    }
}
