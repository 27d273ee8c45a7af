import Bytes
import CPKCS11
import Files
import NIOCore
import Transport

/// Reads one request of a host at a time, and writes its reply. Confined to the channel's event loop.
final class TokenConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let number: UInt64
    private let token: Token
    private let limits: TokenLimits
    private var received: [UInt8] = []
    /// The places that the present request has taken.
    private var places: [TokenLimits.Places] = []
    /// Set from a request's arrival until its reply is written.
    private var work: Task<Void, Never>?
    /// The hash of a message that arrives in parts.
    private var message: MessageHash?
    private var isDraining = false
    /// Closes the connection if a request or a reply stalls.
    private var timer: Scheduled<Void>?

    init(_ number: UInt64, token: Token, limits: TokenLimits) {
        self.number = number
        self.token = token
        self.limits = limits
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard work == nil else { return refuse("a request came before the previous reply", context) }
        let hadLength = received.count >= 4
        if received.isEmpty { close(context.channel, after: TokenLimits.transferTime) }
        received.append(contentsOf: unwrapInboundIn(data).readableBytesView)
        guard received.count >= 4 else { return }
        let length = Int(received.bigEndian(at: 0, as: UInt32.self))
        guard length <= TokenRequest.maximumBytes else { return refuse("a request is too long", context) }
        if !hadLength, length > TokenLimits.smallRequestBytes, !take(limits.largeRequests) {
            return refuse("too many large requests are under way", context)
        }
        guard received.count >= 4 + length else { return }
        let bytes = Array(received.dropFirst(4))
        received = []
        timer?.cancel()
        do {
            guard bytes.count == length else { return refuse("a request came before the previous reply", context) }
            start(try TokenRequest(decoding: bytes), context)
        } catch {
            // The answer keeps the library from sending the same request for 30 seconds.
            isDraining = true
            token.log.warn("a request is refused", because: Self.cause(of: error))
            send([UInt8](bigEndian: UInt32(CKR_DEVICE_ERROR)), on: context.channel)
        }
    }

    private static func cause(of defect: TokenRequest.Defect) -> String {
        guard case .otherVersion = defect else { return "the request is malformed" }
        return "the library speaks another protocol than version \(TokenRequest.protocolVersion): install the library "
            + "of this release, and restart the programs that have loaded it"
    }

    private func start(_ request: TokenRequest, _ context: ChannelHandlerContext) {
        if token.pin.value.accepts(request.pin) {
            limits.connections.protect(number)
        } else if request.pin.isEmpty, request.body.callsFederation, !take(limits.anonymousCalls) {
            return refuse("too many calls without a login are under way", context)
        }
        let channel = context.channel
        let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
        work = Task { [token, message] in
            var next = message
            let reply = await token.reply(to: request, message: &next)
            channel.eventLoop.execute { [next] in
                bound.value.message = next
                bound.value.send(reply, on: channel)
            }
        }
    }

    private func send(_ reply: [UInt8], on channel: any Channel) {
        limits.connections.unprotect(number)
        guard channel.isActive else { return givePlacesBack() }
        close(channel, after: TokenLimits.transferTime)
        channel.writeAndFlush(ByteBuffer(bytes: [UInt8].field(reply))).assumeIsolated().whenComplete { [self] _ in
            timer?.cancel()
            work = nil
            givePlacesBack()
            if isDraining { channel.close(promise: nil) }
        }
    }

    private func take(_ wanted: TokenLimits.Places) -> Bool {
        guard wanted.take() else { return false }
        places.append(wanted)
        return true
    }

    private func givePlacesBack() {
        for taken in places { taken.giveBack() }
        places = []
    }

    private func close(_ channel: any Channel, after time: TimeAmount) {
        timer?.cancel()
        timer = channel.eventLoop.scheduleTask(in: time) { channel.close(promise: nil) }
    }

    private func refuse(_ cause: String, _ context: ChannelHandlerContext) {
        token.log.warn("a connection is closed", because: cause)
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        timer?.cancel()
        received = []
        // Running work gives its places back when it has ended.
        if let work { work.cancel() } else { givePlacesBack() }
        context.fireChannelInactive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard event is ChannelShouldQuiesceEvent else { return context.fireUserInboundEventTriggered(event) }
        isDraining = true
        guard work != nil else { return context.close(promise: nil) }
        close(context.channel, after: TokenLimits.drainTime)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

extension TokenRequest.Body {
    /// Whether the request reaches the federation even without a login.
    fileprivate var callsFederation: Bool {
        switch self {
        case .find, .random, .verify: true
        case .describeToken, .logIn, .hashPart, .sign, .decrypt, .generatePair, .create, .destroy, .setAttributes: false
        }
    }
}
