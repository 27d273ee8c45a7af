package import KeyModel
package import NIOCore
package import ServiceCore

/// What `CallRunner` needs to know of a call of any protocol.
package protocol IncomingCall: AnyObject, Sendable {
    /// Nil for a caller without an identity.
    var principal: String? { get }
    /// Tells the connections of one server apart.
    var connectionNumber: UInt64 { get }
    /// The size of the request, which stays in memory while the call waits.
    var requestBytes: Int { get }
    /// The history and the incarnation of this node that the caller knows, if it says so.
    var knownHistory: (lineage: UInt64, incarnation: UInt32)? { get }
    var eventLoop: any EventLoop { get }
    /// Whether the caller has stopped waiting.
    var isCancelled: Bool { get }

    /// Runs `body` once if the caller stops waiting before the reply.
    func onCancel(_ body: @escaping @Sendable () -> Void)
    /// The caller, for the record of a call that failed before it had a context.
    func callerContext() throws(KMSError) -> RequestContext
    /// How a failure outside of any service is recorded; nil for an operation that leaves no records.
    func refusedCall() -> RefusedCall?
}

/// Why a call has no reply. Each protocol maps this to its own errors.
package enum CallFailure: Error, Sendable {
    /// The node is out of service for a drill. The call has not run, and another node can serve it.
    case drill
    /// The node's history may have been abandoned. The call has not run, and another node can serve it.
    case fenced(KMSError)
    /// A limit on concurrent calls is reached. The call has not run.
    case tooManyCalls
    case error(KMSError)
}
