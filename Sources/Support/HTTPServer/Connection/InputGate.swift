import NIOCore

/// Tells a connection about bytes before they are decoded, because the decoder reports nothing until a head is
/// complete. It drops the bytes that the connection no longer wants.
final class InputGate: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let connection: HTTPConnection

    init(connection: HTTPConnection) { self.connection = connection }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if connection.admitInput(byteCount: unwrapInboundIn(data).readableBytes) { context.fireChannelRead(data) }
    }
}
