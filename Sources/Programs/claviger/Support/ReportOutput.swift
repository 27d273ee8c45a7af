import Compliance
import Files
import ProgramSupport

/// Passes the pages of a report on to a file or to standard output.
final class ReportOutput {
    private let format: ReportFormat
    /// Nil for standard output.
    private let path: String?
    /// Opened with the first page, so that an interruption of the wait leaves no temporary file.
    private var file: PrivateFile.Writer?
    /// The pages that are not printed yet.
    private var held: [[UInt8]] = []

    init(format: ReportFormat, path: String?) {
        self.format = format
        self.path = path
    }

    /// `size` is that of the whole report. One that fits into memory is printed only once it is whole: then a failure
    /// prints nothing, and a slow reader does not outlast the node's patience.
    func add(_ page: [UInt8], of size: Int) throws {
        if let path {
            if file == nil { file = try PrivateFile.Writer(replacing: path) }
            try file?.append(page)
            return
        }
        held.append(page)
        if size > ReportSignature.largest + ReportSignature.room { try emitAllButEnding() }
    }

    /// Call once all pages have come.
    func finish() throws {
        if let file { return try file.finish() }
        try emitAllButEnding()
        try ReportCommand.write(held.flatMap { $0 }, as: format, to: nil)
    }

    /// Keeps the pages that may have the signature, which a terminal does not show.
    private func emitAllButEnding() throws {
        var count = held.reduce(0) { $0 + $1.count }
        while let first = held.first, count - first.count >= ReportSignature.room {
            try Console.emit(first)
            count -= first.count
            held.removeFirst()
        }
    }
}
