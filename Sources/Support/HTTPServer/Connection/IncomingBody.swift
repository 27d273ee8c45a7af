import NIOCore

/// The body of a request while it arrives.
struct IncomingBody {
    /// The event that tells a connection to look at its share again.
    struct ShareGranted: Sendable {}

    var bytes = ByteBuffer()
    /// Whether a share must come from the budget for strangers.
    var isFromStranger = false
    /// Nil while the body is small.
    var share: BodyBudget.Share?
    /// Whether the share is not granted yet. The connection reads nothing meanwhile.
    var isWaiting = false
}
