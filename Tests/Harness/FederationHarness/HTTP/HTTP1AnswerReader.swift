package import NIOCore
import TestSupport

/// Splits what a node or a proxy sends into answers. Both state the length of a body, unless the status is 204.
package struct HTTP1AnswerReader {
    private static let lengthField = Array("content-length:".utf8)
    private static let statusDigits = 9..<12

    private var pending = ByteBuffer()

    package init() {}

    /// Takes the next bytes of the connection.
    package mutating func append(_ bytes: ByteBuffer) {
        if pending.readableBytes == 0 { pending = bytes } else { pending.writeImmutableBuffer(bytes) }
    }

    /// The next answer; nil until it is whole. Throws if its head lacks the status or the length.
    package mutating func next() throws -> (status: Int, body: ByteBuffer)? {
        guard let head = try pending.withUnsafeReadableBytes(Self.head(in:)),
            let body = pending.getSlice(at: pending.readerIndex + head.size, length: head.bodySize)
        else { return nil }
        pending.moveReaderIndex(forwardBy: head.size + head.bodySize)
        return (head.status, body)
    }

    private static func head(in bytes: UnsafeRawBufferPointer) throws -> (status: Int, size: Int, bodySize: Int)? {
        var start = 0
        var bodySize: Int?
        while let end = bytes[start...].firstIndex(of: UInt8(ascii: "\n")) {
            let line = bytes[start..<end].dropLast()
            start = end + 1
            if line.starts(with: lengthField, by: { $0 | 0x20 == $1 }) {
                bodySize = number(line.dropFirst(lengthField.count))
            }
            guard line.isEmpty else { continue }
            guard let status = number(bytes[statusDigits]),
                let bodySize = status == 204 ? 0 : bodySize
            else {
                throw TestFailure("an answer lacks its status or its length")
            }
            return (status, start, bodySize)
        }
        return nil
    }

    private static func number(_ digits: Slice<UnsafeRawBufferPointer>) -> Int? {
        UInt32(String(decoding: digits.drop { $0 == UInt8(ascii: " ") }, as: UTF8.self)).map { Int($0) }
    }
}
