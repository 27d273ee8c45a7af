import Administration
import ArgumentParser
import ClientAPI
import FoundationEssentials
import Glibc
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
        if let path = file.temporaryPath { SignalCleanup.remove(path) }
        try file.requireDistinct(from: .standard)
        return Destination(file: file)
    }
}

/// Where `encrypt` and `decrypt` write their result.
struct Destination {
    let file: OutputFile

    private var isStandardOutput: Bool { file === OutputFile.standard }

    /// Writes a result that is already complete.
    func deliver(_ result: Data) throws {
        if isStandardOutput { return try Console.emit(Array(result)) }
        try writing { try file.write(result) }
        try file.commit()
    }

    /// Refuses outputs that gigabytes of arbitrary bytes would harm.
    func requireFitForStream() throws {
        guard !file.isTerminal else {
            throw CommandFailure(
                "\(file.name) is a terminal, and a stream cannot be written to a terminal; use --out FILE or a pipe")
        }
        try file.requireDistinct(from: .standard)
    }

    /// Writes what the cipher makes of the rest of standard input.
    func deliverStream(by cipher: StreamCipher, activity: String) throws {
        var progress = ProgressLine(activity: activity, total: InputFile.standard.remainingSize)
        defer { progress.clear() }
        try writing(firstSegment: UInt64(cipher.header.bytes.count)) {
            try cipher.transfer(from: .standard, to: file) { progress.show(done: $0) }
        }
        try file.commit()
    }

    /// Adds to a failure what has become of the output.
    private func writing(firstSegment: UInt64? = nil, _ work: () throws -> Void) throws {
        // A limit on the size of files is then reported like a full disk.
        signal(SIGXFSZ, SIG_IGN)
        do {
            try work()
        } catch {
            if isStandardOutput, (error as? FileFailure)?.code == EPIPE { throw OutputError.closed }
            var cause = (error as? StreamError).map { ClientError($0).description } ?? "\(error)"
            // Other associated data looks like damage from the first byte on.
            if case .segmentRejected(let offset, _)? = error as? StreamError, offset == firstSegment {
                cause += ", or specify the --associated-data that it was encrypted with"
            }
            let outcome = file.isAtomic ? "Nothing was written to \(file.name)" : "The output is incomplete: discard it"
            throw CommandFailure("\(cause). \(outcome).")
        }
    }
}

extension ClientError {
    /// A damaged stream has the code of any other damaged ciphertext.
    init(_ error: StreamError) {
        switch error {
        case .tooLong: self.init(.invalidRequest, error.description)
        case .cipherFailed: self.init(.internalError, error.description)
        default: self.init(.ciphertextRejected, error.description)
        }
    }
}
