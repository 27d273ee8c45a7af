import Crypto
package import FoundationEssentials

/// A data key that seals and opens messages. A message is a stream that is whole in memory, so each has its own salt
/// and its own derived key, and any number of them can share the data key.
package struct MessageKey: Sendable {
    /// The library overwrites it when the last copy is gone.
    private let dataKey: SymmetricKey
    package let wrappedDataKey: [UInt8]

    package init(dataKey: Data, wrappedDataKey: [UInt8]) throws(StreamError) {
        guard dataKey.count == StreamCipher.keySize else { throw .invalidDataKey }
        self.dataKey = SymmetricKey(data: dataKey)
        self.wrappedDataKey = wrappedDataKey
    }

    /// The header of a message, which names its wrapped data key.
    package static func header(of message: [UInt8]) throws(StreamError) -> StreamHeader {
        guard case .complete(let header) = try StreamHeader.parse(message) else {
            throw .truncated(length: UInt64(message.count))
        }
        return header
    }

    /// Encrypts a message. `associatedData` is not part of it.
    package func seal(_ plaintext: [UInt8], associatedData: [UInt8]) throws(StreamError) -> [UInt8] {
        var generator = SystemRandomNumberGenerator()
        let header = try StreamHeader(
            drawingFor: wrappedDataKey, segmentSize: StreamHeader.defaultSegmentSize, using: &generator)
        let cipher = try StreamCipher(
            header: header, dataKey: dataKey, associatedData: associatedData, isEncrypting: true)
        return try Self.output(of: cipher, for: plaintext, from: 0)
    }

    /// Decrypts the message that begins with `header`. It returns nothing unless all of the message is authentic.
    package func open(_ message: [UInt8], with header: StreamHeader, associatedData: [UInt8]) throws(StreamError)
        -> [UInt8]
    {
        let cipher = try StreamCipher(
            header: header, dataKey: dataKey, associatedData: associatedData, isEncrypting: false)
        return try Self.output(of: cipher, for: message, from: min(header.bytes.count, message.count))
    }

    /// A `SegmentBuffer` would allocate a whole segment for each short message.
    private static func output(of cipher: StreamCipher, for input: [UInt8], from start: Int) throws(StreamError)
        -> [UInt8]
    {
        var cipher = cipher
        var output = cipher.preamble
        var position = start
        repeat {
            let range = position..<min(position + cipher.inputSize, input.count)
            let segment = try input.withUnsafeBufferPointer { buffer throws(StreamError) -> Data in
                let bytes = UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(buffer)[range])
                return try cipher.process(bytes, isLast: range.upperBound == buffer.count)
            }
            output += segment
            position = range.upperBound
        } while position < input.count
        return output
    }
}
