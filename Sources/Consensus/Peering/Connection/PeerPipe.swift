import Addressing
import NIOCore
import Transport

/// One secured byte stream to a peer. Used only on the network's event loop.
protocol PeerPipe: AnyObject {
    /// Where the other end is, for the log.
    var remoteAddress: String { get }
    /// False while the stream holds more than it can send soon.
    var isWritable: Bool { get }
    /// Writes and flushes.
    func write(_ bytes: ByteBuffer)
    /// Ends the stream after what was written.
    func close()
    /// Ends the stream at once, as the death of the process would.
    func sever()
}

/// How a stream ended that nobody here closed.
enum PipeEnd: Hashable, Sendable {
    /// End of file, or a reset: the other process is gone.
    case lost
    /// Nobody listens at the address.
    case connectRefused
    /// The network between is gone: timed out, unreachable.
    case unreachable(ConnectionFailure.Cause)
    /// TLS failed, or the peer refused this node's certificate.
    case insecure(ConnectionFailure.Cause)

    /// Such an end is counted and told as a refusal.
    var isInsecure: Bool { if case .insecure = self { true } else { false } }

    /// What was in the way of a connection that was never open.
    var cause: ConnectionFailure.Cause {
        switch self {
        case .lost: .closed
        case .connectRefused: .refused
        case .unreachable(let cause), .insecure(let cause): cause
        }
    }
}

/// Makes streams.
protocol PeerTransport: AnyObject, Sendable {
    /// Where everything of the network happens.
    var loop: any EventLoop { get }
    /// Lets peers connect from now on. Returns the port. Throws when the address cannot be had.
    func listen(at address: HostPort, for engine: PeerEngine) async throws -> Int
    func stopListening() async
    /// Gives up what the transport holds, once no connection is left.
    func shutDown() async
    /// Opens a stream to `address` and attaches it to `connection`, or tells it that it ended. On the loop only.
    func dial(_ address: PeerAddress, for connection: PeerConnection)
}
