import Administration
import ArgumentParser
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
