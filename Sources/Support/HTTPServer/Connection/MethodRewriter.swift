package import NIOCore
package import NIOHTTP1

extension HTTPMethod {
    /// The method with which Vault's clients ask for a list.
    package static let list = HTTPMethod.RAW(value: "LIST")
}

/// Lets NIO's decoder read requests whose method it does not know, such as LIST. The rewriter stands before the decoder
/// and replaces the method. Its `Restorer` stands behind the decoder and puts the method back.
///
/// Only the decoder decides where a request ends. The rewriter cuts the input wherever one could end, and learns from
/// the restorer whether it did. So the two cannot disagree about which bytes belong to a body.
package final class MethodRewriter: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer
    package typealias InboundOut = ByteBuffer

    /// The handler behind the decoder.
    package final class Restorer: ChannelInboundHandler {
        package typealias InboundIn = HTTPServerRequestPart
        package typealias InboundOut = HTTPServerRequestPart

        private let rewriter: MethodRewriter

        package init(for rewriter: MethodRewriter) { self.rewriter = rewriter }

        /// Gives a decoded head the method that the client has sent.
        package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            context.fireChannelRead(wrapInboundOut(rewriter.restore(unwrapInboundIn(data))))
        }
    }

    private enum Position {
        /// A request begins. The letters of its method are held back until the word is complete.
        case method(letters: String)
        /// In a head or a chunked body. Both end with an empty line.
        case lines
        case body(remainingBytes: UInt64)
    }

    private static let substitute = "GET"
    private static let maximumLetters = 20
    private static let lineFeed = UInt8(ascii: "\n")
    private static let carriageReturn = UInt8(ascii: "\r")

    private var position = Position.method(letters: "")
    /// The method of the head that the decoder is reading, if it was replaced.
    private var replaced: HTTPMethod?
    private var input = ByteBuffer()
    private var isForwarding = false

    package init() {}

    /// Passes the bytes on, with a known method in place of an unknown one.
    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        // A later handler can cause a read while it is called. Those bytes must wait for the earlier ones.
        guard !isForwarding else {
            input.writeImmutableBuffer(bytes)
            return
        }
        isForwarding = true
        input = bytes
        while input.readableBytes > 0 {
            if let piece = nextPiece() { context.fireChannelRead(wrapInboundOut(piece)) }
        }
        input = ByteBuffer()
        isForwarding = false
    }

    /// Takes bytes from the input that cannot reach into a further request.
    private func nextPiece() -> ByteBuffer? {
        switch position {
        case .method(let letters):
            return readMethod(after: letters)
        case .lines:
            return input.readSlice(length: input.withUnsafeReadableBytes(Self.lengthThroughEmptyLine))
        case .body(let remainingBytes):
            let length = min(remainingBytes, UInt64(input.readableBytes))
            position = length < remainingBytes ? .body(remainingBytes: remainingBytes - length) : .lines
            return input.readSlice(length: Int(length))
        }
    }

    /// Returns the method for the decoder. Nil if it is not complete yet, or if the request begins with no letter.
    private func readMethod(after earlier: String) -> ByteBuffer? {
        if earlier.isEmpty {
            // A server ignores empty lines before a request (RFC 9112, section 2.2).
            let lineEnds = input.readableBytesView.prefix { $0 == Self.carriageReturn || $0 == Self.lineFeed }.count
            input.moveReaderIndex(forwardBy: lineEnds)
        }
        let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
        let room = Self.maximumLetters - earlier.utf8.count
        let length = input.readableBytesView.prefix(room).prefix { capitals.contains($0) }.count
        let letters = earlier + (input.readString(length: length) ?? "")
        guard let next = input.readableBytesView.first else {
            position = .method(letters: letters)
            return nil
        }
        position = .lines
        guard !letters.isEmpty else { return nil }
        let method = HTTPMethod(rawValue: letters)
        guard case .RAW = method, next == UInt8(ascii: " ") else { return ByteBuffer(string: letters) }
        replaced = method
        return ByteBuffer(string: Self.substitute)
    }

    /// A line feed in the first two bytes counts too, because its line may have begun in the read before.
    private static func lengthThroughEmptyLine(_ bytes: UnsafeRawBufferPointer) -> Int {
        var index = 0
        while index < bytes.count {
            if bytes[index] == lineFeed, index < 2 || bytes[index - 1] == lineFeed || bytes[index - 2] == lineFeed {
                return index + 1
            }
            index += 1
        }
        return bytes.count
    }

    private func restore(_ part: HTTPServerRequestPart) -> HTTPServerRequestPart {
        switch part {
        case .head(var head):
            head.method = replaced.take() ?? head.method
            if let length = head.headers.announcedBodyBytes, length > 0 { position = .body(remainingBytes: length) }
            return .head(head)
        case .body:
            return part
        case .end:
            position = .method(letters: "")
            return part
        }
    }
}
