package import Addressing
package import NIOCore
import NIOPosix
import NIOSSL
package import TTLV
package import Transport

/// Why a request has no response.
package enum KMIPClientError: Error, Hashable, Sendable, CustomStringConvertible {
    case connection(ConnectionFailure.Cause)
    /// What the server has sent is no Response Message.
    case encoding(TTLVError)

    package var description: String {
        switch self {
        case .connection(let cause): "\(cause)"
        case .encoding(let error): "its answer is not valid KMIP: \(error)"
        }
    }
}

/// One TLS connection to a KMIP server. It does not connect again: after its end all requests fail.
///
/// Its futures fail with a `KMIPClientError` only.
package final class KMIPClientConnection: Sendable {
    private let channel: any Channel
    private let requests: NIOLoopBound<OpenRequests>

    package var eventLoop: any EventLoop { channel.eventLoop }

    private init(channel: any Channel, requests: NIOLoopBound<OpenRequests>) {
        self.channel = channel
        self.requests = requests
    }

    /// Connects. No request leaves before the handshake has shown a trusted certificate for the address's host.
    package static func open(
        to address: HostPort, tls: TLSContext, limits: TTLVLimits, deadline: NIODeadline, on loop: any EventLoop
    ) -> EventLoopFuture<KMIPClientConnection> {
        // On another thread, the handshake could fail first, and its cause would be gone with the handler.
        loop.flatSubmit { connect(to: address, tls: tls, limits: limits, deadline: deadline, on: loop) }
    }

    private static func connect(
        to address: HostPort, tls: TLSContext, limits: TTLVLimits, deadline: NIODeadline, on loop: any EventLoop
    ) -> EventLoopFuture<KMIPClientConnection> {
        ClientBootstrap(group: loop).connectTimeout(deadline - .now())
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    // An address is compared with the certificate, but is no name for the handshake.
                    let name = HostKind(address.host) == .name ? address.host : nil
                    try channel.pipeline.syncOperations.addHandlers(
                        NIOSSLClientHandler(context: tls.ssl, serverHostname: name),
                        OpenRequests(diagnosis: tls.diagnosis, limits: limits))
                }
            }
            .connect(host: address.host, port: address.port)
            .flatMapErrorThrowing { throw KMIPClientError.connection(.init(connecting: $0)) }
            .flatMapThrowing { channel in
                guard let requests = try? channel.pipeline.syncOperations.handler(type: OpenRequests.self) else {
                    throw KMIPClientError.connection(.closed)
                }
                return KMIPClientConnection(channel: channel, requests: NIOLoopBound(requests, eventLoop: loop))
            }
    }

    /// Sends an encoded Request Message, and returns the bytes of its response. A late response ends the connection.
    package func send(_ request: ByteBuffer, deadline: NIODeadline) -> EventLoopFuture<ByteBuffer> {
        let response = eventLoop.makePromise(of: ByteBuffer.self)
        if eventLoop.inEventLoop {
            requests.value.send(request, deadline: deadline, response: response)
        } else {
            eventLoop.execute { self.requests.value.send(request, deadline: deadline, response: response) }
        }
        return response.futureResult
    }

    /// Makes one call.
    package func call(_ call: KMIPClientCall, deadline: NIODeadline) -> EventLoopFuture<KMIPClientCall.Outcome> {
        send(ByteBuffer(bytes: call.message.encoded), deadline: deadline).flatMapThrowing { bytes in
            do throws(TTLVError) {
                return try call.outcome(of: TTLVItem(parsing: Array(buffer: bytes)))
            } catch {
                throw KMIPClientError.encoding(error)
            }
        }
    }

    /// Ends the connection, and returns when its socket is closed.
    @discardableResult
    package func close() -> EventLoopFuture<Void> {
        channel.close(promise: nil)
        return channel.closeFuture
    }
}

/// The requests of a connection that wait, in the order of their responses.
private final class OpenRequests: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let diagnosis: HandshakeDiagnosis
    private let limits: TTLVLimits
    private var context: ChannelHandlerContext?
    private var received = ByteBuffer()
    private var waiting = CircularBuffer<(response: EventLoopPromise<ByteBuffer>, timer: Scheduled<Void>)>()
    private var ending = KMIPClientError.connection(.closed)

    init(diagnosis: HandshakeDiagnosis, limits: TTLVLimits) {
        self.diagnosis = diagnosis
        self.limits = limits
    }

    func send(_ request: ByteBuffer, deadline: NIODeadline, response: EventLoopPromise<ByteBuffer>) {
        guard let context else { return response.fail(ending) }
        let timer = context.eventLoop.assumeIsolated().scheduleTask(deadline: deadline) {
            self.end(.connection(.silent))
        }
        waiting.append((response, timer))
        context.writeAndFlush(wrapOutboundOut(request), promise: nil)
    }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }

    func handlerRemoved(context: ChannelHandlerContext) { end(.connection(diagnosis.closed())) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard self.context != nil else { return }
        received.writeImmutableBuffer(unwrapInboundIn(data))
        do throws(TTLVError) {
            while let message = try nextMessage() {
                guard let request = waiting.popFirst() else { throw .malformed("answers no request", offset: 0) }
                request.timer.cancel()
                request.response.succeed(message)
            }
            received.discardReadBytes()
        } catch {
            end(.encoding(error))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        end(.connection(diagnosis.cause(of: error, in: context.pipeline)))
    }

    private func nextMessage() throws(TTLVError) -> ByteBuffer? {
        try TTLVItem.messageLength(startingWith: received.readableBytesView, tag: .responseMessage, limits: limits)
            .flatMap { received.readSlice(length: $0) }
    }

    private func end(_ error: KMIPClientError) {
        guard let context = context.take() else { return }
        ending = error
        while let request = waiting.popFirst() {
            request.timer.cancel()
            request.response.fail(error)
        }
        context.channel.closeWithoutTLSShutdown()
    }
}
