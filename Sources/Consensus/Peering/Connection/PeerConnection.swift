import NIOCore
import Raft
import Transport
import Wire

/// One connection to a peer, from the first byte to the last, on any transport.
///
/// Dialer: securing, then `opening` (own opening sent, the peer's awaited), then open (welcome sent).
/// Acceptor: securing, then `opening` (the peer's awaited), then `welcoming` (own sent), then open (welcome received).
/// A failure of the peer (bytes, order, identity) ends the connection with a counted refusal; it never traps.
// SAFETY: every property is read and written on `loop` only; methods assert it.
final class PeerConnection: @unchecked Sendable {
    enum State { case securing, opening, welcoming, open, ended }

    let loop: any EventLoop
    let engine: PeerEngine
    /// The peer that this node dialed; nil for inbound connections.
    let dialed: PeerAddress?
    var purpose: ConnectionPurpose
    private(set) var state = State.securing
    private(set) var pipe: (any PeerPipe)?
    /// What the certificate says, once secured.
    private(set) var certificate: NodeIdentity?
    private(set) var identity: PeerIdentity?
    private(set) var hello: PeerHello?
    private(set) var process: UInt64 = 0
    private(set) var openedAt: NIODeadline?
    var calls = OutgoingCalls()
    /// Calls of the peer that run here.
    var serving: [UInt64: Task<Void, Never>] = [:]
    private var reader: FrameReader
    private var arrived: [PeerFrame] = []
    var liveness = Liveness()
    /// The handshake lasts until the connection is open, so it covers TLS and the hello.
    private var handshake: HandshakeLimit.Pending?
    /// The refusal of a removed node's name. It waits for the hello, which shows whether the disk is that node's.
    private var pendingRefusal: Refused?

    init(engine: PeerEngine, dialed: PeerAddress?, purpose: ConnectionPurpose) {
        self.loop = engine.loop
        self.engine = engine
        self.dialed = dialed
        self.purpose = purpose
        self.reader = FrameReader(limit: engine.configuration.limits.helloFrameBytes)
        let abort: HandshakeLimit.Abort = { self.abortHandshake(because: $0) }
        if dialed == nil {
            handshake = engine.handshakes.beginInbound(on: loop, abort: abort)
        } else {
            handshake = engine.handshakes.beginOutbound(on: loop, abort: abort)
        }
    }

    var isOpen: Bool { state == .open }
    var isWritable: Bool { pipe?.isWritable ?? false }
    /// Whether both ends speak a protocol that has node heartbeats.
    var carriesNodeHeartbeats: Bool {
        min(hello?.protocolRange.upperBound ?? 0, engine.configuration.hello.protocolRange.upperBound)
            >= NodeHeartbeat.firstProtocol
    }
    /// The address that was dialed, or the one that the peer came from.
    var address: String {
        dialed.map { ConnectionFailure.address($0.host, $0.port) } ?? pipe?.remoteAddress ?? "unknown"
    }

    // MARK: What the transport tells

    /// The stream exists, though not yet secured.
    func attach(_ pipe: any PeerPipe) {
        loop.assertInEventLoop()
        guard state != .ended else { return pipe.sever() }
        self.pipe = pipe
    }

    /// The stream is secure and the peer's certificate chain is verified; `uri` is the one URI name in the certificate,
    /// nil where there is none or several.
    func secured(uri: String?) {
        guard state == .securing else { return }
        state = .opening  // From here on a refusal can be sent.
        guard let certificate = uri.flatMap(NodeIdentity.init(uri:)) else {
            return refuse(Refused(reason: .certificate, text: "the certificate must have exactly one name, a node's"))
        }
        if let refused = engine.rules.check(certificate, dialed: dialed) {
            let isStranger = refused.reason == .unknownPeer && dialed == nil
            guard isStranger, engine.delegate?.isFormerNode(certificate.name) == true else { return refuse(refused) }
            pendingRefusal = refused
        }
        self.certificate = certificate
        if dialed != nil { sendOpening() }
    }

    func received(_ bytes: ByteBuffer) {
        loop.assertInEventLoop()
        guard state != .ended else { return }
        liveness.lastHeard = .now()
        engine.meter.update { $0.bytesReceived += UInt64(bytes.readableBytes) }
        reader.append(bytes)
        do throws(FrameTooLarge) {
            while state != .ended, let frame = try reader.next() { receive(frame) }
        } catch {
            refuse(Refused(reason: .tooLarge, text: "a frame of \(error.bytes) bytes exceeds \(reader.limit)"))
        }
    }

    /// Everything that one read brought has been given.
    func readCompleted() {
        guard state == .open, !arrived.isEmpty else { return }
        let frames = arrived
        arrived = []
        engine.received(frames, on: self)
    }

    func becameWritable() {
        if state == .open { engine.becameWritable(self) }
    }

    /// The stream ended without a word from here.
    func pipeEnded(_ end: PipeEnd) {
        guard state != .ended else { return }
        readCompleted()
        guard state != .ended else { return }
        switch end {
        case .lost, .connectRefused: finish(.reset, end: end)
        case .unreachable: finish(.closed, end: end)
        case .insecure(let cause):
            engine.count(Refused(reason: .tls, text: cause.description), on: self)
            finish(.closed, end: end)
        }
    }

    // MARK: What the engine tells

    func send(_ envelope: PeerEnvelope) throws(WireError) {
        let bytes = try envelope.wireBytes()
        var buffer = ByteBufferAllocator().buffer(capacity: bytes.count + 4)
        FrameReader.write(bytes, into: &buffer)
        write(buffer)
    }

    func write(_ buffer: ByteBuffer) {
        loop.assertInEventLoop()
        guard state != .ended else { return }
        engine.meter.update { $0.bytesSent += UInt64(buffer.readableBytes) }
        pipe?.write(buffer)
    }

    /// Ends the connection from here. `last` is sent first, so that the peer does not take it for a crash.
    func end(_ reason: PeerDisconnect, saying last: PeerEnvelope?) {
        guard state != .ended else { return }
        if let last, state != .securing { try? send(last) }
        let pipe = self.pipe
        let isSecure = state != .securing
        finish(reason, end: nil)
        if isSecure { pipe?.close() } else { pipe?.sever() }
    }

    func sever() {
        guard state != .ended else { return }
        let pipe = self.pipe
        finish(.closed, end: nil)
        pipe?.sever()
    }

    /// Ends the connection with a counted reason that the peer is told.
    func refuse(_ refused: Refused) {
        guard state != .ended else { return }
        engine.count(refused, on: self)
        end(.closed, saying: .refusal(refused.text))
    }

    private func abortHandshake(because violation: HandshakeLimit.Violation) {
        switch violation {
        case .timedOut:
            refuse(Refused(reason: .handshakeTimeout, text: "the handshake took too long"))
        case .evicted:
            engine.meter.update { $0.refusals[.overload, default: 0] += 1 }
            sever()
        }
    }

    /// A node that was removed is told so, since it may not know.
    private func refuse(_ refused: Refused, after hello: PeerHello) {
        let isStranger = refused.reason == .unknownPeer || refused.reason == .replica
        let isCertified = hello.node == certificate?.name
        let text = isStranger && isCertified ? engine.delegate?.reasonToRefuse(formerNode: hello) : nil
        refuse(Refused(reason: refused.reason, text: text ?? refused.text))
    }

    private func finish(_ reason: PeerDisconnect, end: PipeEnd?) {
        let wasOpen = state == .open
        state = .ended
        handshake?.finish()
        handshake = nil
        pipe = nil
        for task in serving.values { task.cancel() }
        serving.removeAll()
        for call in calls.takeAll() { call.finish(.failure(.notConnected)) }
        engine.ended(self, wasOpen: wasOpen, because: reason, end: end)
    }

    // MARK: Frames

    private func receive(_ bytes: ByteBuffer) {
        if state == .open, purpose == .consensus, let frame = bytes.withUnsafeReadableBytes(FrameDecoder.frame(from:)) {
            return arrived.append(frame)
        }
        let envelope: PeerEnvelope
        do throws(WireError) {
            envelope = try PeerEnvelope(wireBytes: [UInt8](buffer: bytes))
        } catch {
            return refuse(Refused(reason: .malformed, text: error.description))
        }
        switch (state, envelope) {
        case (.securing, _), (.ended, _):
            refuse(Refused(reason: .unexpectedFrame, text: "a frame before the hello"))
        case (_, .refusal(let reason)):
            engine.wasRefused(self, because: reason)
            end(.refused(reason), saying: nil)
        case (_, .goodbye):
            readCompleted()
            end(.closed, saying: nil)
        case (.opening, .opening(let hello, let purpose, let process)):
            receiveOpening(hello, purpose: purpose, process: process)
        case (.welcoming, .welcome):
            open()
        case (.open, .probe(let isAnswer)):
            if !isAnswer { try? send(.probe(isAnswer: true)) }
        case (.open, .frame(let frame)) where purpose == .consensus:
            arrived.append(frame)
        case (.open, .call(let id, let service, let body)) where purpose == .bulk && dialed == nil:
            engine.serve(PeerService(rawValue: service), id: id, body: body, on: self)
        case (.open, .answer(let id, let body)) where purpose == .bulk && dialed != nil:
            calls.take(id)?.finish(.success(body))
        case (.open, .failure(let id, let reason)) where purpose == .bulk && dialed != nil:
            calls.take(id)?.finish(.failure(.refused(reason)))
        default:
            refuse(Refused(reason: .unexpectedFrame, text: "a frame that does not belong here"))
        }
    }

    private func receiveOpening(_ hello: PeerHello, purpose: ConnectionPurpose, process: UInt64) {
        guard let certificate else { return }
        if dialed != nil, purpose != self.purpose {
            return refuse(Refused(reason: .unexpectedFrame, text: "another purpose than the dialed one"))
        }
        if let refused = pendingRefusal ?? engine.rules.check(hello, under: certificate) {
            return refuse(refused, after: hello)
        }
        let identity = PeerIdentity(name: certificate.name, region: certificate.region, replica: hello.replica)
        if let reason = engine.delegate?.peerWillConnect(identity, hello: hello) {
            return refuse(Refused(reason: .delegate, text: reason))
        }
        self.identity = identity
        self.hello = hello
        self.process = process
        self.purpose = purpose
        if dialed == nil {
            state = .welcoming
            sendOpening()
        } else {
            try? send(.welcome)
            open()
        }
    }

    private func sendOpening() {
        var own = engine.configuration.hello
        own.lineage = engine.delegate?.lineage
        do throws(WireError) {
            try send(.opening(own, purpose: purpose, process: engine.process))
        } catch {
            refuse(Refused(reason: .malformed, text: "this node's own hello is not valid: \(error)"))
        }
    }

    private func open() {
        state = .open
        openedAt = .now()
        handshake?.finish()
        handshake = nil
        let limits = engine.configuration.limits
        reader.limit = purpose == .consensus ? limits.consensusFrameBytes : limits.bulkFrameBytes
        engine.watchConnections()
        engine.opened(self)
    }
}
