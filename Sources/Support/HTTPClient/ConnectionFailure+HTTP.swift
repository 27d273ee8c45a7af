import NIOCore
import NIOPosix
package import Transport

extension ConnectionFailure.Cause {
    /// Why an HTTP exchange has no answer, for any error but a failed TLS handshake.
    package init(exchanging error: any Error) {
        if case HTTPFailure.tooSlow = error {
            self = .silent
        } else if error is NIOConnectionError || error is IOError || error is ChannelError {
            self.init(connecting: error)
        } else {
            self = .closed
        }
    }
}
