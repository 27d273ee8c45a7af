import Logging
import Synchronization
import Telemetry

/// Tells operators why calls fail, since PKCS #11 has no place for a message. Hosts cannot fill the log.
final class TokenLog: Sendable {
    private let logger: Logger
    private let throttle = Mutex(EventThrottle<String>(limit: 60))

    init(_ logger: Logger) { self.logger = logger }

    /// The same cause is logged once a minute.
    func warn(_ message: String, because cause: String) {
        guard throttle.withLock({ $0.admits(cause) }) else { return }
        logger.warning("\(message)", metadata: [LogKey.errorReason: "\(cause)"])
    }
}
