import ArgumentParser
import FoundationEssentials
import KeyJobs
import ProgramSupport
import StreamEncryption

struct DestinationOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Writes to this file, with mode 0600. The file is created or replaced only when the output is complete.",
            valueName: "file"))
    var out: String?

    func validate() throws {
        if out == "" { throw ValidationError("--out: the path is empty") }
    }

    /// Comes before any call to a node, so that a wrong path costs none, and a FIFO's reader sees an end.
    func open() throws -> Destination {
        guard let out, out != "-" else { return Destination(file: .standard) }
        let file = try OutputFile(path: out)
        if let path = file.temporaryPath { Signals.removeAtEnd(path) }
        try file.requireDistinct(from: .standard)
        return Destination(file: file)
    }
}

extension Destination {
    /// Writes a result that is already complete.
    func deliver(_ result: Data) throws {
        if isStandardOutput { try Console.emit(Array(result)) } else { try store(result) }
    }

    /// Writes what the cipher makes of the rest of standard input, and shows a terminal how far that is.
    func deliverStream(by cipher: StreamCipher, activity: String) throws {
        var progress = ProgressLine(activity: activity, total: InputFile.standard.remainingSize)
        defer { progress.clear() }
        try transfer(by: cipher) { progress.show(done: $0) }
    }
}
