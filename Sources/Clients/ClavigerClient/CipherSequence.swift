import ClientAPI
import FoundationEssentials
import StreamEncryption

/// The bytes of `encryptStream` or `decryptStream`, a segment at a time. It reads its source only on demand.
///
/// An iteration throws `ClientError`, `CancellationError`, or the error of its source. After that it has ended.
public struct CipherSequence<Source: AsyncSequence>: AsyncSequence where Source.Element: Sequence<UInt8> {
    public typealias Element = [UInt8]

    enum Operation: Sendable {
        case encrypt(key: KeyReference)
        case decrypt(key: String?, context: [String: String], allowCompromised: Bool)
    }

    let source: Source
    let client: KeyClient
    let operation: Operation

    public func makeAsyncIterator() -> Iterator { Iterator(self) }

    /// A class, because a copy of a running encryption would use the same nonces again.
    public final class Iterator: AsyncIteratorProtocol {
        private let client: KeyClient
        private let operation: Operation
        private var source: Source.AsyncIterator
        /// What is left of the source's latest element.
        private var pending: ArraySlice<UInt8> = []
        /// Nil until the data key is there.
        private var buffer: SegmentBuffer?
        private var hasEnded = false

        fileprivate init(_ sequence: CipherSequence) {
            client = sequence.client
            operation = sequence.operation
            source = sequence.source.makeAsyncIterator()
        }

        /// The next bytes, never none. Nil when the stream is complete.
        public func next(isolation actor: isolated (any Actor)?) async throws -> [UInt8]? {
            do {
                while !hasEnded {
                    let output = try await advance(isolation: actor)
                    if !output.isEmpty { return output }
                }
                return nil
            } catch {
                hasEnded = true
                if let error = error as? StreamError { throw ClientError(error) }
                throw error
            }
        }

        /// Takes one step, and returns its output, which may be empty.
        private func advance(isolation actor: isolated (any Actor)?) async throws -> [UInt8] {
            if buffer == nil {
                let cipher = try await makeCipher(isolation: actor)
                buffer = SegmentBuffer(cipher)
                return cipher.preamble
            }
            let output: Data?
            if try await hasInput(isolation: actor) {
                buffer?.fill(from: &pending)
                output = try buffer?.nextOutput()
            } else {
                hasEnded = true
                output = try buffer?.finish()
            }
            return output.map { [UInt8]($0) } ?? []
        }

        private func makeCipher(isolation actor: isolated (any Actor)?) async throws -> StreamCipher {
            switch operation {
            case .encrypt(let key): return try await client.encryptingCipher(key: key)
            case .decrypt(let key, let context, let allowCompromised):
                let header = try await readHeader(isolation: actor)
                return try await client.decryptingCipher(
                    for: header, key: key, context: context, allowCompromised: allowCompromised)
            }
        }

        private func readHeader(isolation actor: isolated (any Actor)?) async throws -> StreamHeader {
            var bytes: [UInt8] = []
            while true {
                switch try StreamHeader.parse(bytes) {
                case .complete(let header): return header
                case .missing(let count):
                    guard try await hasInput(isolation: actor) else {
                        throw StreamError.truncated(length: UInt64(bytes.count))
                    }
                    bytes += pending.prefix(count)
                    pending = pending.dropFirst(count)
                }
            }
        }

        /// Waits until `pending` has bytes. False at the end of the source.
        private func hasInput(isolation actor: isolated (any Actor)?) async throws -> Bool {
            while pending.isEmpty {
                let piece = try await source.next(isolation: actor)
                // Sources such as AsyncStream just end when the task is cancelled. Sealing what came until then
                // would make a valid stream of half the plaintext.
                try Task.checkCancellation()
                guard let piece else { return false }
                pending = Array(piece)[...]
            }
            return true
        }
    }
}

extension CipherSequence: Sendable where Source: Sendable {}
