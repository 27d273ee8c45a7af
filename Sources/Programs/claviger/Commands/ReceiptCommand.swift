import Administration
import ArgumentParser
import Bytes
import ClientAPI
import Compliance
import FoundationEssentials
import ProgramSupport

/// `claviger key receipt`
struct ReceiptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "receipt", abstract: "Shows since when a destroyed version is gone, and whether it was exported.",
        discussion: "With --out or --format, a holder signs the receipt. `claviger report verify` checks a signed "
            + "receipt offline.")

    @OptionGroup var key: KeyOptions

    @Option(help: ArgumentHelp("The version. The default is the primary version.", valueName: "n"))
    var version: UInt32?

    @Option(help: "Writes a signed receipt in this format.")
    var format: ReportFormat?

    @Option(help: ArgumentHelp("Writes a signed receipt to this file.", valueName: "file"))
    var out: RequiredName?

    func run() async throws {
        guard format == nil, out == nil else { return try await writeSigned() }
        let row = ReceiptRow(try await key.federation.use { try await $0.receipt(for: key.name, version: version) })
        try key.federation.output.item(row, text: row.text)
    }

    private func writeSigned() async throws {
        let format = format ?? (key.federation.output.format == .json ? .json : .text)
        let document = try await key.federation.use { client in
            do throws(ClientError) {
                return try await client.signedReceipt(for: key.name, version: version, format: format.rawValue)
            } catch {
                guard error.code == .unsupported else { throw error }
                throw CommandFailure(
                    "the node is older than 0.3 and signs no receipts: upgrade it, or ask an upgraded holder with "
                        + "--endpoint HOST:PORT --only")
            }
        }
        try ReportCommand.write(document, as: format, to: out?.text)
    }
}

/// A custodian who has to wipe shares before a receipt is complete.
struct CustodianWipeRow: Encodable {
    let custodian: String
    @Nullable var confirmed: String?
    @Nullable var attestedBy: String?

    init(_ wipe: Claviger_V1_Receipt.Custodian) {
        custodian = wipe.principal
        confirmed = Timestamp.text(wipe.confirmed)
        attestedBy = wipe.attestedBy.unlessEmpty
    }

    /// A table behind an empty line, or nothing if there are no custodians.
    static func section(_ rows: [CustodianWipeRow]) -> String {
        let cells = rows.map { [$0.custodian, WipeRow.state($0.confirmed, attestedBy: $0.attestedBy)] }
        return cells.isEmpty ? "" : "\n\n" + Output.table(["custodian", "wipe of shares"], cells)
    }
}

private struct ReceiptRow: Encodable {
    struct Export: Encodable {
        @Nullable var exportedAt: String?
        let requester: String
        let recipient: String
        @Nullable var approval: String?
    }

    let name: String
    let id: String
    let version: UInt32
    @Nullable var unusableSince: String?
    @Nullable var destroyAfter: String?
    @Nullable var destroyed: String?
    @Nullable var goneFromStoresSince: String?
    @Nullable var goneFromBackupsFrom: String?
    @Nullable var destroyedBeforeRestore: String?
    @Nullable var broughtBack: String?
    let holders: [WipeRow]
    let custodians: [CustodianWipeRow]
    /// Nil where the node does not say.
    @Nullable var imported: Bool?
    @Nullable var importedAt: String?
    let exported: String
    let exportCount: UInt64
    let exportSummary: String
    let recordedExports: [Export]

    init(_ receipt: Claviger_V1_Receipt) {
        name = receipt.name
        id = Hexadecimal.encode(Array(receipt.keyID))
        version = receipt.version
        let copies = receipt.outsideCopies
        exported = receipt.hasOutsideCopies ? copies.exported : "unknown"
        exportCount = copies.exportCount
        exportSummary = receipt.hasOutsideCopies ? copies.exportSummary : Self.olderNode
        recordedExports = copies.exports.map {
            Export(
                exportedAt: Timestamp.text($0.exportedAt), requester: $0.requester,
                recipient: Hexadecimal.encode($0.recipient), approval: Hexadecimal.encode($0.approval).unlessEmpty)
        }
        holders = receipt.holders.map(WipeRow.init)
        custodians = receipt.custodians.map(CustodianWipeRow.init)
        unusableSince = Timestamp.text(receipt.unusableSince)
        destroyAfter = Timestamp.text(receipt.destroyAfter)
        destroyed = Timestamp.text(receipt.destroyed)
        goneFromStoresSince = Timestamp.text(receipt.goneFromStoresSince)
        goneFromBackupsFrom = Timestamp.text(receipt.goneFromBackupsFrom)
        destroyedBeforeRestore = Timestamp.text(receipt.destroyedBeforeRestore)
        broughtBack = Timestamp.text(receipt.broughtBack)
        imported = receipt.hasOutsideCopies ? copies.importedAt != 0 : nil
        importedAt = Timestamp.text(copies.importedAt)
    }

    private static let olderNode = "unknown: the node is older than 0.3, and does not report this"

    var text: String { "\(progress)\n\n\(outsideCopies)" }

    private var outsideCopies: String {
        let origin = importedAt.map { "yes, on \($0)" } ?? (imported == nil ? Self.olderNode : "no")
        var text = """
            imported                          \(origin)
            exported                          \(exportSummary)
            """
        if imported == true || exportCount > 0 {
            text += "\nthe destruction does not affect copies outside the placement"
        }
        guard !recordedExports.isEmpty else { return text }
        let rows = recordedExports.map { [$0.exportedAt ?? "-", $0.requester, $0.recipient, $0.approval ?? "-"] }
        return text + "\n\n" + Output.table(["exported", "requester", "recipient (SHA-256)", "approval"], rows)
    }

    private var progress: String {
        guard let broughtBack else { return destruction }
        let note = "destroyed \(destroyedBeforeRestore ?? "earlier"), and BROUGHT BACK by a restore \(broughtBack)"
        guard unusableSince == nil else { return "\(destruction)\n\nbefore this, the version was \(note)" }
        return "\(name), version \(version), exists: it was \(note)\nearlier receipts for it are void"
    }

    private var destruction: String {
        return """
            key                               \(name), version \(version)
            id                                \(id)
            unusable since                    \(unusableSince ?? "-")
            destroyed                         \(destroyed ?? "not before \(destroyAfter ?? "-")")
            gone from every live store since  \(goneFromStoresSince ?? "open")
            gone from every backup from       \(goneFromBackupsFrom ?? "open")

            \(WipeRow.table("holder", holders))
            """ + CustodianWipeRow.section(custodians)
    }
}
