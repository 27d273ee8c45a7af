import ClientAPI
import Dispatch
import FoundationEssentials
import StreamEncryption
import Synchronization

extension KeyClient {
    /// Encrypts a file of any size in constant memory, in the format of `claviger encrypt --stream`.
    ///
    /// The destination appears, or replaces a former file, only when it is complete and synced. It has mode 0600.
    ///
    /// - Parameter progress: receives the number of bytes read so far, on another thread.
    /// - Throws: `ClientError`, `FileAccessError`, or `CancellationError` if the task is cancelled between reads.
    public func encryptFile(
        at source: String, to destination: String, key: KeyReference,
        progress: @escaping @Sendable (UInt64) -> Void = { _ in }
    ) async throws {
        let files = try await FilePair.open(source: source, destination: destination)
        try await files.transfer(by: encryptingCipher(key: key), progress: progress)
    }

    /// Decrypts a file of `encryptFile`, `encryptStream` or `claviger encrypt --stream`. With `key`, a file of another
    /// key is refused.
    ///
    /// A truncated or changed file fails with `ciphertextRejected`, and leaves the destination as it was. If that is a
    /// pipe or a device, it has received the authentic segments before the damage.
    ///
    /// - Parameter progress: receives the number of bytes read so far behind the header, on another thread.
    /// - Throws: `ClientError`, `FileAccessError`, or `CancellationError` if the task is cancelled between reads.
    public func decryptFile(
        at source: String, to destination: String, key: String? = nil, context: [String: String] = [:],
        allowCompromised: Bool = false, progress: @escaping @Sendable (UInt64) -> Void = { _ in }
    ) async throws {
        let files = try await FilePair.open(source: source, destination: destination)
        let cipher = try await decryptingCipher(
            for: files.readHeader(), key: key, context: context, allowCompromised: allowCompromised)
        try await files.transfer(by: cipher, progress: progress)
    }
}

/// Why a file cannot be read or written.
public struct FileAccessError: Error, Hashable, Sendable, CustomStringConvertible {
    public let path: String
    /// The system's error number, such as `ENOSPC`. Nil if no system call failed.
    public let errorNumber: Int32?
    /// One sentence for people, which names the path.
    public let description: String
}

/// The two files of a transfer. Its system calls block, so they run outside the threads of Swift's tasks.
private struct FilePair: Sendable {
    private final class Cancellation: Sendable {
        let isRequested = Atomic(false)

        func check() throws {
            if isRequested.load(ordering: .relaxed) { throw CancellationError() }
        }
    }

    let input: InputFile
    let output: OutputFile

    static func open(source: String, destination: String) async throws -> FilePair {
        try await blocking {
            let files = FilePair(input: try InputFile(path: source), output: try OutputFile(path: destination))
            try files.output.requireDistinct(from: files.input)
            return files
        }
    }

    func readHeader() async throws -> StreamHeader { try await Self.blocking { try input.readHeader() } }

    func transfer(by cipher: StreamCipher, progress: @escaping @Sendable (UInt64) -> Void) async throws {
        let cancellation = Cancellation()
        try await withTaskCancellationHandler {
            try await Self.blocking {
                try cipher.transfer(from: input, to: output) { total in
                    progress(total)
                    try cancellation.check()
                }
                try cancellation.check()
                try output.commit()
            }
        } onCancel: {
            cancellation.isRequested.store(true, ordering: .relaxed)
        }
    }

    private static func blocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value
    {
        do {
            return try await withCheckedThrowingContinuation { continuation in
                DispatchQueue.global().async { continuation.resume(with: Result { try work() }) }
            }
        } catch let failure as FileFailure {
            throw FileAccessError(
                path: failure.name, errorNumber: failure.code == 0 ? nil : failure.code,
                description: failure.description)
        } catch let error as StreamError {
            throw ClientError(error)
        }
    }
}
