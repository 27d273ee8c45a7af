import KeyModel
import NIOCore
import Serving
import Synchronization
import Transport

/// The open connections of bound callers. At a limit, a new one ends the one that has been idle for longest.
final class KMIPCallers: Sendable {
    /// One connection's place.
    struct Seat: Sendable {
        let pass: KMIPAdmission.Pass
        let session: KMIPExchange.Session
        /// Its numbers in the limit of its binding, and in that of all bindings.
        fileprivate let places: [(limit: ConnectionLimit<any Channel>, number: UInt64)]

        func becomeBusy() { for place in places { place.limit.protect(place.number) } }
        func becomeIdle() { for place in places { place.limit.unprotect(place.number) } }
    }

    private struct State {
        var seats: [UInt64: Seat] = [:]
        var limitsOfBindings: [String: ConnectionLimit<any Channel>] = [:]
    }

    let all: ConnectionLimit<any Channel>
    private let limits: KMIPPortLimits
    private let runner: CallRunner
    /// A connection runs one call at a time.
    private let calls = ConcurrencyLimit(total: 512, reserve: ConcurrencyLimit.Reserve(perOwner: 8, total: 768))
    private let state = Mutex(State())

    init(limits: KMIPPortLimits, runner: CallRunner) {
        self.limits = limits
        self.runner = runner
        all = ConnectionLimit(maximum: limits.connections)
    }

    var seats: [Seat] { state.withLock { Array($0.seats.values) } }

    /// Counts a connection until it closes. Throws if all connections that could make room have a running message.
    func seat(_ pass: KMIPAdmission.Pass, on channel: any Channel) throws(KMIPRefusal) -> Seat {
        let binding = "\(pass.caller.placement)/\(pass.caller.binding)"
        var evicted: [(any Channel)?] = []
        defer { for case let channel? in evicted { Self.abort(channel) } }
        let seat: Seat? = state.withLock { state in
            let own = state.limitsOfBindings[binding] ?? ConnectionLimit(maximum: limits.connectionsOfBinding)
            guard let ofBinding = try? own.admit(channel) else { return nil }
            evicted.append(ofBinding.evicted)
            // The evicted connection makes room among all too, before its socket has closed.
            if let gone = ofBinding.evicted, let number = state.seats.first(where: { $1.session.channel === gone })?.key
            {
                all.remove(number)
            }
            guard let ofAll = try? all.admit(channel) else {
                own.remove(ofBinding.number)
                return nil
            }
            evicted.append(ofAll.evicted)
            let session = KMIPExchange.Session(
                number: ofAll.number, channel: channel, source: Self.source(of: channel), runner: runner, limit: calls)
            let seat = Seat(pass: pass, session: session, places: [(own, ofBinding.number), (all, ofAll.number)])
            state.limitsOfBindings[binding] = own
            state.seats[ofAll.number] = seat
            return seat
        }
        guard let seat else { throw .unavailable(KMSError(.overloaded, "this node takes no more connections now")) }
        channel.closeFuture.whenComplete { _ in self.remove(seat, of: binding) }
        return seat
    }

    /// Closes a connection from any thread, without waiting for the other side.
    static func abort(_ channel: any Channel) { channel.eventLoop.execute { channel.closeWithoutTLSShutdown() } }

    private func remove(_ seat: Seat, of binding: String) {
        state.withLock { state in
            for place in seat.places { place.limit.remove(place.number) }
            state.seats[seat.session.number] = nil
            if state.limitsOfBindings[binding]?.count == 0 { state.limitsOfBindings[binding] = nil }
        }
    }

    private static func source(of channel: any Channel) -> String {
        ConnectionFailure.address(channel.remoteAddress?.ipAddress ?? "unknown", channel.remoteAddress?.port ?? 0)
    }
}
