import Administration
package import ClientAPI
package import FoundationEssentials
import Glibc
import ProgramSupport
package import StreamEncryption

/// Where `encrypt` and `decrypt` write their result.
package struct Destination {
    private let file: OutputFile

    package init(file: OutputFile) { self.file = file }

    package var isStandardOutput: Bool { file === OutputFile.standard }

    /// Writes a complete result to the file, and commits it.
    package func store(_ result: Data) throws {
        try writing { try file.write(result) }
        try file.commit()
    }

    /// Refuses outputs that gigabytes of arbitrary bytes would harm.
    package func requireFitForStream() throws {
        guard !file.isTerminal else {
            throw CommandFailure(
                "\(file.name) is a terminal, and a stream cannot be written to a terminal; use --out FILE or a pipe")
        }
        try file.requireDistinct(from: .standard)
    }

    /// Writes what the cipher makes of the rest of standard input. `progress` gets the number of bytes so far.
    package func transfer(by cipher: StreamCipher, progress: (UInt64) -> Void) throws {
        try writing(firstSegment: UInt64(cipher.header.bytes.count)) {
            try cipher.transfer(from: .standard, to: file) { progress($0) }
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
    package init(_ error: StreamError) {
        switch error {
        case .tooLong: self.init(.invalidRequest, error.description)
        case .cipherFailed: self.init(.internalError, error.description)
        default: self.init(.ciphertextRejected, error.description)
        }
    }
}
