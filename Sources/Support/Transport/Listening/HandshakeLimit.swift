package import NIOCore

/// Limits how long a handshake may take, and how many inbound handshakes may be pending at a time.
///
/// One handshake too many aborts the oldest. A real caller finishes long before its handshake is the oldest, so silent
/// connections cannot keep it out.
package final class HandshakeLimit: Sendable {
    /// Why a handshake is aborted.
    package enum Violation: Sendable {
        case timedOut
        /// The handshake was the oldest of too many.
        case evicted
    }

    /// Closes the connection of a handshake.
    package typealias Abort = @Sendable (Violation) -> Void

    /// A handshake that has begun.
    package struct Pending: Sendable {
        fileprivate let timer: Scheduled<Void>
        fileprivate let limit: ConnectionLimit<Abort>
        /// Nil for a handshake that does not count against the limit.
        fileprivate let number: UInt64?

        /// Stops the timer and the counting. Call it when the handshake succeeds and when its connection closes.
        package func finish() {
            timer.cancel()
            if let number { limit.remove(number) }
        }
    }

    private let timeout: TimeAmount
    private let inbound: ConnectionLimit<Abort>

    package init(maximumInbound: Int, timeout: TimeAmount) {
        self.timeout = timeout
        inbound = ConnectionLimit(maximum: maximumInbound)
    }

    /// Times and counts the handshake of an accepted connection.
    ///
    /// - Parameter abort: runs on `loop` after the timeout, or on the thread that begins the evicting handshake.
    package func beginInbound(on loop: any EventLoop, abort: @escaping Abort) -> Pending {
        // Admission cannot fail, because no handshake is protected and the limit is never closed.
        let admission = try? inbound.admit(abort)
        admission?.evicted?(.evicted)
        return Pending(timer: startTimer(on: loop, abort: abort), limit: inbound, number: admission?.number)
    }

    /// Times the handshake of a connection that this process makes. It does not count against the limit.
    package func beginOutbound(on loop: any EventLoop, abort: @escaping Abort) -> Pending {
        Pending(timer: startTimer(on: loop, abort: abort), limit: inbound, number: nil)
    }

    private func startTimer(on loop: any EventLoop, abort: @escaping Abort) -> Scheduled<Void> {
        loop.scheduleTask(in: timeout) { abort(.timedOut) }
    }
}
