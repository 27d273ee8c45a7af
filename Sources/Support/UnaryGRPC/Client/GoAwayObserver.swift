import NIOCore
import NIOHTTP2

/// Sends the GOAWAYs of a connection, below HTTP/2.
///
/// The library takes no new stream after it has sent one, so a drain in two steps has to pass it by; and where it gives
/// a connection up it names 0 or the highest id as the last stream, from which a peer concludes that nothing, or
/// everything, was processed.
final class GoAwayHandler: ChannelOutboundHandler, NIOHTTP2FrameDelegate {
    typealias OutboundIn = IOData
    typealias OutboundOut = IOData

    /// The last stream of the peer that was taken.
    var lastStreamID = HTTP2StreamID.rootStream
    /// The library has given the connection up: it reads no further.
    private(set) var isGivenUp = false
    /// Set between a GOAWAY of the library and its bytes.
    private var replaced: HTTP2ErrorCode?
    private var context: ChannelHandlerContext?

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    /// Sends a GOAWAY that the library does not hear of.
    func send(_ lastStreamID: HTTP2StreamID, _ code: HTTP2ErrorCode) {
        guard let context else { return }
        context.writeAndFlush(wrapOutboundOut(.byteBuffer(frame(lastStreamID, code))), promise: nil)
    }

    func wroteFrame(_ frame: HTTP2Frame) {
        guard case .goAway(_, let code, _) = frame.payload else { return }
        isGivenUp = true
        replaced = code
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard let code = replaced else { return context.write(data, promise: promise) }
        replaced = nil
        context.write(wrapOutboundOut(.byteBuffer(frame(lastStreamID, code))), promise: promise)
    }

    private func frame(_ lastStreamID: HTTP2StreamID, _ code: HTTP2ErrorCode) -> ByteBuffer {
        var bytes = ByteBufferAllocator().buffer(capacity: 17)
        bytes.writeBytes([0, 0, 8, 7, 0, 0, 0, 0, 0])
        bytes.writeInteger(Int32(lastStreamID))
        bytes.writeInteger(UInt32(http2ErrorCode: code))
        return bytes
    }
}
