import Administration
import ArgumentParser
import ClientAPI
import Compliance
import Files
import Glibc
import ProgramSupport

/// Where the result of a drill goes.
struct DrillReportOptions: ParsableArguments {
    private static let endings: [(ending: String, format: ReportFormat)] = [
        (".txt", .text), (".json", .json), (".html", .html), (".csv", .csv),
    ]

    @Option(help: "The format of the signed report. The default follows the file's ending, or else --output.")
    var format: ReportFormat?

    @Option(
        help: ArgumentHelp(
            "A file for the signed report, ending in .txt, .json, .html or .csv. Can be repeated.", valueName: "file"))
    var out: [String] = []

    @Option(help: ArgumentHelp("A file to which the results are written as Prometheus text.", valueName: "file"))
    var metrics: String?

    func validate() throws {
        for path in out where format(of: path) == nil {
            throw ValidationError(
                "--out: \(path) does not end in .txt, .json, .html or .csv; rename it or add --format")
        }
        if let metrics, out.contains(metrics) {
            throw ValidationError("--out and --metrics both name \(metrics); give each a file of its own")
        }
    }

    /// Finds a mistyped place before the drill, which nobody wants to repeat for that.
    func checkPlaces() throws {
        for (option, path) in out.map({ ("--out", $0) }) + (metrics.map { [("--metrics", $0)] } ?? []) {
            let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
            guard !path.isEmpty, access(path + "/", F_OK) != 0 else { throw LocatedError(option, "requires a file") }
            guard FileFacts(path: path).map({ $0.kind != .regular }) ?? false || access(folder, W_OK) == 0 else {
                throw LocatedError(path, "cannot be written: \(SystemError.phrase)")
            }
        }
    }

    /// Prints the result and writes the files. A soft drill prints its summary, unless a report is asked for.
    func publish(_ result: DrillResult, to output: Output, signedBy client: FailoverClient) async throws {
        let printed = (out.isEmpty ? format : nil) ?? (result.record.isHard ? Self.format(of: output) : nil)
        var documents: [ReportFormat: [UInt8]] = [:]
        var failures: [any Error] = []
        // A drill is not repeated lightly, so each output is written whatever becomes of the others.
        func attempt(_ write: () throws -> Void) {
            do { try write() } catch { failures.append(error) }
        }
        if let metrics { attempt { try PrivateFile.write(result.metrics, to: metrics, mode: 0o644, replacing: true) } }
        do {
            for format in Set(out.compactMap(format(of:)) + [printed].compactMap(\.self)) {
                documents[format] = try await result.signedReport(as: format, by: client)
            }
        } catch {
            failures.append(CommandFailure("the report could not be signed: \(error)"))
        }
        for path in out {
            guard let format = format(of: path), let document = documents[format] else { continue }
            attempt { try ReportCommand.write(document, as: format, to: path) }
        }
        if let printed, let document = documents[printed] {
            attempt { try ReportCommand.write(document, as: printed, to: nil) }
        } else {
            attempt { try output.item(result.outcome, text: result.summary) }
        }
        guard failures.isEmpty else { throw CommandFailure(failures.map { "\($0)" }.joined(separator: "; ")) }
    }

    private func format(of path: String) -> ReportFormat? {
        format ?? Self.endings.first { path.lowercased().hasSuffix($0.ending) }?.format
    }

    private static func format(of output: Output) -> ReportFormat { output.format == .json ? .json : .text }
}
