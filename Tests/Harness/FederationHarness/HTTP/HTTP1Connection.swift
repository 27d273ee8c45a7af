import LocalDeployment
package import NIOCore
import NIOPosix
package import NIOSSL
import TestSupport
package import Topology
package import Transport
package import UnaryGRPC

/// A server on this machine that speaks HTTP/1.1.
package struct HTTP1Target: Sendable {
    fileprivate let host: String
    fileprivate let port: Int
    fileprivate let tls: NIOSSLContext?

    /// A port of the loopback address, by default without TLS.
    package init(loopbackPort: UInt16, tls: NIOSSLContext? = nil) {
        host = "127.0.0.1"
        port = Int(loopbackPort)
        self.tls = tls
    }

    /// The HTTP port of a local node. The client trusts the authorities of `credentials`, and shows no certificate.
    package init(_ node: FederationTopology.Node, trusting credentials: TLSCredentials) throws {
        guard let httpPort = node.httpPort else { throw TestFailure("node \(node.name) has no httpPort") }
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.trustRoots = .certificates(credentials.trustRoots)
        // The harness issues certificates without host names.
        configuration.certificateVerification = .noHostnameVerification
        host = LoopbackProbe.loopbackAddress(of: node.host) ?? node.host
        port = Int(httpPort)
        tls = try NIOSSLContext(configuration: configuration)
    }
}

/// One kept connection on a chosen event loop, for requests that are serialized already. Only 200 and 204 are
/// answers. It does not connect again: after its end all calls fail.
package final class HTTP1Connection: Sendable {
    private let channel: any Channel
    private let calls: NIOLoopBound<HTTP1Calls>

    package var eventLoop: any EventLoop { channel.eventLoop }

    package init(_ target: HTTP1Target, on loop: any EventLoop) async throws {
        // A socket belongs to the network namespace of the thread that makes it.
        let opened = try await loop.flatSubmit {
            let calls = NIOLoopBound(HTTP1Calls(), eventLoop: loop)
            return ClientBootstrap(group: loop).channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    if let tls = target.tls {
                        try pipeline.addHandler(NIOSSLClientHandler(context: tls, serverHostname: nil))
                    }
                    try pipeline.addHandler(calls.value)
                }
            }.connect(host: target.host, port: target.port).map { (channel: $0, calls: calls) }
        }.get()
        channel = opened.channel
        calls = opened.calls
    }

    /// Must be called on `eventLoop`, where the completion gets the answer's body.
    package func send(_ request: ByteBuffer, deadline: NIODeadline, then: @escaping UnaryClient.Completion) {
        calls.value.send(request, deadline: deadline, completion: then)
    }

    /// The body of the answer to one request.
    package func answer(to request: [UInt8], within time: TimeAmount) async throws -> [UInt8] {
        let promise = eventLoop.makePromise(of: ByteBuffer.self)
        eventLoop.execute {
            self.send(ByteBuffer(bytes: request), deadline: .now() + time) { promise.completeWith($0.mapError { $0 }) }
        }
        return Array(buffer: try await promise.futureResult.get())
    }

    /// Fails the open calls, and waits for the connection's end.
    package func close() async {
        channel.close(promise: nil)
        try? await channel.closeFuture.get()
    }
}

/// The open calls of a connection, in the order of their answers.
private final class HTTP1Calls: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private var context: ChannelHandlerContext?
    private var reader = HTTP1AnswerReader()
    private var calls = CircularBuffer<(deadline: NIODeadline, completion: UnaryClient.Completion)>()
    private var ending = GRPCStatus(.unavailable, "the connection has ended")
    private var timer: Scheduled<Void>?

    func send(_ request: ByteBuffer, deadline: NIODeadline, completion: @escaping UnaryClient.Completion) {
        guard let context else { return completion(.failure(ending)) }
        calls.append((deadline, completion))
        context.writeAndFlush(wrapOutboundOut(request), promise: nil)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        checkDeadline()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        reader.append(unwrapInboundIn(data))
        do {
            while let answer = try reader.next() {
                guard let call = calls.popFirst() else { throw TestFailure("an answer came without a request") }
                if answer.status == 200 || answer.status == 204 {
                    call.completion(.success(answer.body))
                } else {
                    let text = String(decoding: answer.body.readableBytesView.prefix(300), as: UTF8.self)
                    call.completion(.failure(GRPCStatus(.unknown, "HTTP status \(answer.status) \(text)")))
                }
            }
        } catch {
            errorCaught(context: context, error: error)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { end(GRPCStatus(.unavailable, "\(error)")) }

    func handlerRemoved(context: ChannelHandlerContext) { end(ending) }

    /// One late call ends the connection, which spares each call a timer.
    private func checkDeadline() {
        if let oldest = calls.first, oldest.deadline < .now() {
            return end(GRPCStatus(.deadlineExceeded, "the server does not answer"))
        }
        timer = context?.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { self.checkDeadline() }
    }

    private func end(_ status: GRPCStatus) {
        guard let context = context.take() else { return }
        ending = status
        timer.take()?.cancel()
        while let call = calls.popFirst() { call.completion(.failure(status)) }
        context.close(promise: nil)
    }
}
