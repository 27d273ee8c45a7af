package import NIOCore
import NIOSSL

extension Channel {
    /// Asks the connection to finish its running requests and then close. May be called from any thread.
    ///
    /// Every protocol on a `Listener` handles the `ChannelShouldQuiesceEvent` that this sends.
    package func requestDrain() {
        pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
    }

    /// Closes the socket without a TLS shutdown, which would wait for the other side. Call it on the event loop.
    package func closeWithoutTLSShutdown() {
        guard let tls = try? pipeline.syncOperations.context(handlerType: NIOSSLHandler.self) else {
            return close(promise: nil)
        }
        tls.close(promise: nil)
    }
}
