import ClavigerClient
import Foundation
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// Files and sequences of any size, as a program of others encrypts them.
@Suite(.enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct KeyClientStreamTests {
    private struct SourceFailure: Error {}

    private static let name = "eu/acme/files"
    private static let context = ["day": "monday"]
    private static let key = KeyReference(name, context: context)
    /// Three segments and a part of one.
    private static let plaintext = Array(repeatElement([UInt8](0...250), count: 3300).joined())
    private static let rejected = ClientError(.ciphertextRejected, "")

    @Test("Files and sequences open each other's streams, and no failure passes for a complete result")
    func streams() async throws {
        try await TestFederation.run { federation, _ in
            let keys = try await KeyClient(
                endpoints: ["127.0.0.1:\(try federation.node("eu-west").apiPort)"],
                identity: federation.federation.layout.identity(named: "admin").path)
            _ = try await keys.createKey(Self.name)
            let stream = try await collected(keys.encryptStream(pieces(Self.plaintext, of: 100_001), key: Self.key))
            try await checkSequences(keys, stream: stream)
            try await checkInterruptions(keys)
            try await checkFiles(keys, stream: stream)
            try await checkMessages(keys, stream: stream)
            await keys.close()
        }
    }

    private func pieces(_ bytes: [UInt8], of size: Int) -> AsyncStream<Data> {
        AsyncStream { continuation in
            continuation.yield(Data())
            for start in stride(from: 0, to: bytes.count, by: size) {
                continuation.yield(Data(bytes[start...].prefix(size)))
            }
            continuation.finish()
        }
    }

    private func collected<Source>(_ sequence: CipherSequence<Source>) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        for try await piece in sequence { bytes += piece }
        return bytes
    }

    private func checkSequences(_ keys: KeyClient, stream: [UInt8]) async throws {
        for size in [97, 1 << 20] {
            let opened = keys.decryptStream(pieces(stream, of: size), key: Self.name, context: Self.context)
            #expect(try await collected(opened).elementsEqual(Self.plaintext))
        }
        let empty = keys.encryptStream(pieces([], of: 1), key: "eu/acme/files")
        #expect(try await collected(keys.decryptStream(empty)) == [])
        for damaged in [[], Array(stream.prefix(20)), Array(stream.dropLast()), stream + [0]] {
            await #expect(throws: Self.rejected) {
                try await collected(keys.decryptStream(pieces(damaged, of: 5000), context: Self.context))
            }
        }
        await #expect(throws: Self.rejected) { try await collected(keys.decryptStream(pieces(stream, of: 5000))) }
    }

    /// The key has no cache policy, so each message takes a call.
    private func checkMessages(_ keys: KeyClient, stream: [UInt8]) async throws {
        let cache = DataKeyCache(keys)
        let message = try await cache.seal(Self.plaintext, key: Self.name, context: Self.context)
        let asStream = try await collected(keys.decryptStream(pieces(message, of: 5000), context: Self.context))
        let asMessage = try await cache.open(stream, context: Self.context)
        #expect(asStream.elementsEqual(Self.plaintext))
        #expect(asMessage.elementsEqual(Self.plaintext))
        #expect(cache.statistics.uncachedCalls == 2)
        #expect(cache.statistics.entries == 0)
    }

    private func checkInterruptions(_ keys: KeyClient) async throws {
        let failing = AsyncThrowingStream<[UInt8], any Error> { continuation in
            continuation.yield([1, 2, 3])
            continuation.finish(throwing: SourceFailure())
        }
        await #expect(throws: SourceFailure.self) { try await collected(keys.encryptStream(failing, key: Self.key)) }

        // A cancelled AsyncStream ends as if it were complete.
        let endless = AsyncStream.makeStream(of: [UInt8].self)
        endless.continuation.yield([1, 2, 3])
        let task = Task {
            for try await _ in keys.encryptStream(endless.stream, key: Self.key) {
                withUnsafeCurrentTask { $0?.cancel() }
            }
        }
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    private func checkFiles(_ keys: KeyClient, stream: [UInt8]) async throws {
        let folder = try TemporaryFolder()
        let root = folder.path
        try folder.write(stream, "stream")
        try await keys.decryptFile(at: "\(root)/stream", to: "\(root)/plain", key: Self.name, context: Self.context)
        #expect(try folder.bytes("plain").elementsEqual(Self.plaintext))
        try await keys.encryptFile(at: "\(root)/plain", to: "\(root)/stream", key: Self.key)
        let again = try folder.bytes("stream")
        let opened = try await collected(keys.decryptStream(pieces(again, of: 70_000), context: Self.context))
        #expect(again != stream)
        #expect(opened.elementsEqual(Self.plaintext))

        try folder.write(Array(again.dropLast()), "stream")
        await #expect(throws: Self.rejected) {
            try await keys.decryptFile(at: "\(root)/stream", to: "\(root)/plain", context: Self.context)
        }
        let missing = await #expect(throws: FileAccessError.self) {
            try await keys.encryptFile(at: "\(root)/missing", to: "\(root)/plain", key: Self.key)
        }
        #expect(missing?.errorNumber == ENOENT)
        await #expect(throws: FileAccessError.self) {
            try await keys.encryptFile(at: "\(root)/plain", to: "\(root)/plain", key: Self.key)
        }
        let progress = AsyncStream.makeStream(of: UInt64.self)
        let endless = Task {
            defer { progress.continuation.finish() }
            try await keys.encryptFile(at: "/dev/zero", to: "\(root)/plain", key: Self.key) { total in
                progress.continuation.yield(total)
                // Keeps the unfinished file small.
                usleep(20_000)
            }
        }
        for await _ in progress.stream { endless.cancel() }
        await #expect(throws: CancellationError.self) { try await endless.value }
        #expect(try folder.bytes("plain").elementsEqual(Self.plaintext))
        #expect(try folder.names().sorted() == ["plain", "stream"])
    }
}
