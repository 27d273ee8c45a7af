package import KeyModel
import NIOCore
package import ServiceCore
import Serving
import Synchronization
import Transport
import UnaryGRPC

/// Numbers the calls of this process, for records and logs.
enum RequestNumbers {
    private static let last = Atomic<UInt64>(0)
    static func next() -> String { String(last.wrappingAdd(1, ordering: .relaxed).newValue, radix: 36) }
}

extension UnaryCall {
    /// The caller as the use cases know it. The caller's own id for the call goes into the audit record, and no
    /// decision depends on it. Throws `unauthenticated` for a connection without an identity.
    func context(token: some Sequence<UInt8> = [UInt8]()) throws(KMSError) -> RequestContext {
        guard let principal = peer.identity else {
            throw KMSError(.unauthenticated, "a client certificate is required")
        }
        let now = NIODeadline.now()
        let remaining = deadline.map { max(.milliseconds(0), $0 - now) } ?? .seconds(10)
        let trail = CallTrail.current
        let id = requestID ?? trail?.context?.requestID
        let context = RequestContext(
            requestID: id ?? RequestContext.ownID("\(peer.number)-\(RequestNumbers.next())"),
            principal: principal, authentication: peer.authentication, source: peer.source, door: "native",
            receivedAt: monotonicNow(),
            deadline: .now + .nanoseconds(remaining.nanoseconds), token: try ConsistencyToken.decode(Array(token)),
            jurisdiction: peer.jurisdiction, traceParent: traceParent)
        trail?.note(context)
        return context
    }
}

extension UnaryPeer {
    fileprivate var authentication: Authentication {
        guard let voucher else { return .clientCertificate }
        return .partnerCertificate(ForeignCaller(voucher))
    }
}

extension UnaryCall: IncomingCall {
    package var principal: String? { peer.identity }
    package var connectionNumber: UInt64 { peer.number }
    package var requestBytes: Int { message.readableBytes }

    package var knownHistory: (lineage: UInt64, incarnation: UInt32)? {
        knownIncarnation.map { (lineage: $0.lineage, incarnation: $0.number) }
    }

    package func callerContext() throws(KMSError) -> RequestContext { try context() }
}
