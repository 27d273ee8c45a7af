import Administration
import ArgumentParser
import Bytes
import ClientAPI
import Compliance
import Files
import Glibc
import ProgramSupport

extension ReportFormat: ExpressibleByArgument {}

/// `claviger report`
struct ReportCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "report", abstract: "Creates signed reports on a placement, and verifies them.",
        subcommands: [Residency.self, Keys.self, Access.self, CryptoInventory.self, PublicKeys.self, Verify.self])

    /// What all reports take.
    struct Options: ParsableArguments {
        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        @Option(help: "The format of the report. The default follows --output.")
        var format: ReportFormat?

        @Option(
            help: ArgumentHelp("A compliance policy, against which keys and settings are checked.", valueName: "file"))
        var policy: RequiredName?

        @Option(help: ArgumentHelp("Reports on the keys of this tenant only.", valueName: "name"))
        var tenant: RequiredName?

        @Option(help: ArgumentHelp("The file for the report. The default is standard output.", valueName: "file"))
        var out: RequiredName?

        @Flag(help: "Exits with 1 if the report has findings.")
        var strict = false

        func make(_ kind: Report.Kind) async throws {
            let format = format ?? (federation.output.format == .json ? .json : .text)
            var request = Claviger_V1_CreateReportRequest()
            request.placement = placement.name.text
            request.tenant = tenant?.text ?? ""
            request.kind = kind.rawValue
            request.format = format.rawValue
            if let path = policy?.text {
                request.policy = try TextFile.read(path, limit: CompliancePolicy.largest)
                // The node reads it too, and could not name the file.
                _ = try CompliancePolicy(parsing: request.policy, source: path)
            }
            request.sizeLimit = UInt64(ReportSignature.largestInPages)
            let output = ReportOutput(format: format, path: out?.text)
            let count = try await federation.use { client in
                try await client.report(request, limit: VerifiedReport.largestFile) { page, size in
                    try output.add(page, of: size)
                }
            }
            try output.finish()
            if strict, count > 0 { throw CommandFailure("the report has \(count) finding\(count == 1 ? "" : "s")") }
        }
    }

    /// Writes a signed report or receipt to a file, or to standard output.
    static func write(_ bytes: [UInt8], as format: ReportFormat, to path: String?) throws {
        if let path {
            try PrivateFile.write(String(decoding: bytes, as: UTF8.self), to: path, replacing: true)
        } else if format == .text, isatty(STDOUT_FILENO) == 1, let end = bytes.dropLast().lastIndex(of: 0x0A) {
            // The signature would push the report off the screen.
            try Console.emit(Array(bytes[..<end]))
            Console.complain("The signature is not shown on a terminal; use --out or a pipe to keep it.")
        } else {
            try Console.emit(bytes)
        }
    }

    struct Residency: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "residency", abstract: "Reports where every key is and has been.")
        @OptionGroup var options: Options
        func run() async throws { try await options.make(.residency) }
    }

    struct Keys: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "keys", abstract: "Reports the state, age and rotation of every key.")
        @OptionGroup var options: Options
        func run() async throws { try await options.make(.keys) }
    }

    struct Access: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "access", abstract: "Reports who may use each key, and who did.")
        @OptionGroup var options: Options
        func run() async throws { try await options.make(.access) }
    }

    struct CryptoInventory: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "crypto-inventory", abstract: "Reports algorithms, strengths and ages against a policy.")
        @OptionGroup var options: Options
        func run() async throws { try await options.make(.cryptoInventory) }
    }

    struct PublicKeys: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "public-keys", abstract: "Prints the holders' public keys, which verify reports and receipts.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: PlacementArgument

        func run() async throws {
            let keys = try await federation.use { try await $0.holderKeys(of: placement.name.text) }
            try Console.emit(Array(keys.text.utf8))
        }
    }

    struct Verify: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "verify", abstract: "Checks the signature of a report or a receipt, without asking any node.")

        @OptionGroup var global: GlobalOptions

        @Argument(help: ArgumentHelp("The report or receipt, in any format.", valueName: "file"))
        var report: String

        @Option(help: ArgumentHelp("A file with the output of `claviger report public-keys`.", valueName: "file"))
        var keys: String

        func run() throws {
            let found = try VerifiedReport(at: report, keys: keys)
            let node = found.signer
            let digest = Hexadecimal.encode(found.digest)
            // Scripts written against 0.2 read the line about a report.
            let signed =
                switch found.purpose {
                case .report: "signed"
                case .receipt: "a receipt, signed"
                case .drill: "a report on a drill, signed"
                }
            try Output(global.output).item(
                ["signer": node, "placement": found.placement, "sha256": digest, "document": found.purpose.rawValue],
                text: "\(report): \(signed) by \(node), a holder of placement \(found.placement); SHA-256 \(digest)")
        }
    }
}
