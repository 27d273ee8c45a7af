import KeyModel
import Logging
import Synchronization
import Telemetry
import Transport

/// Tells why callers got no connection. Anybody can be refused at any rate, so each host and reason is told once a
/// minute.
final class RefusalLog: Sendable {
    private let logger: Logger
    private let told = Mutex(EventThrottle<ConnectionFailure>())

    init(logger: Logger) { self.logger = logger }

    func tell(_ failure: ConnectionFailure) {
        let host = failure.address.lastIndex(of: ":").map { String(failure.address[..<$0]) } ?? failure.address
        let event = ConnectionFailure(address: host, cause: failure.cause)
        guard told.withLock({ $0.admits(event) }) else { return }
        // A handshake names no placement, so this node may be outside that of the caller's tenant.
        let words = "\(failure.cause)".split(separator: " ", omittingEmptySubsequences: false)
        let reason = words.map { PrincipalPattern.withoutTenant(String($0)) }.joined(separator: " ")
        logger.notice(
            "caller refused", metadata: [LogKey.address: "\(failure.address)", LogKey.errorReason: "\(reason)"])
    }
}
