package import NIOCore
import Synchronization

/// A request that waits for its response. Its methods may be called from any thread.
package final class HTTPExchange: Sendable {
    private enum State {
        case waiting(cancelHandlers: [@Sendable () -> Void])
        case answered
        case cancelled
    }

    package let request: HTTPRequest
    /// The event loop of the connection.
    package let eventLoop: any EventLoop
    private let connection: NIOLoopBound<HTTPConnection>
    private let state = Mutex(State.waiting(cancelHandlers: []))

    init(request: HTTPRequest, connection: HTTPConnection, eventLoop: any EventLoop) {
        self.request = request
        self.eventLoop = eventLoop
        self.connection = NIOLoopBound(connection, eventLoop: eventLoop)
    }

    /// Sends the response. Does nothing if the exchange was already answered or cancelled.
    package func respond(_ response: HTTPResponse) {
        guard stopWaiting(as: .answered) != nil else { return }
        if eventLoop.inEventLoop {
            connection.value.complete(self, with: response)
        } else {
            eventLoop.execute { self.connection.value.complete(self, with: response) }
        }
    }

    /// Computes the response in a task, which is cancelled with the exchange.
    package func respondInTask(_ makeResponse: @escaping @Sendable () async -> HTTPResponse) {
        let task = Task { self.respond(await makeResponse()) }
        onCancel { task.cancel() }
    }

    /// Runs `handler` when nobody waits for the response any more: the client has closed its side of the connection,
    /// or `responseTimeout` or `drainGrace` has passed. Runs it at once if that has already happened.
    package func onCancel(_ handler: @escaping @Sendable () -> Void) {
        let isCancelled = state.withLock { state in
            switch state {
            case .waiting(let handlers):
                state = .waiting(cancelHandlers: handlers + [handler])
                return false
            case .answered: return false
            case .cancelled: return true
            }
        }
        if isCancelled { handler() }
    }

    /// Whether nobody waits for the response any more.
    package var isCancelled: Bool {
        state.withLock { if case .cancelled = $0 { true } else { false } }
    }

    func cancel() {
        for handler in stopWaiting(as: .cancelled) ?? [] { handler() }
    }

    /// Returns the cancel handlers, or nil if the exchange was no longer waiting.
    private func stopWaiting(as outcome: State) -> [@Sendable () -> Void]? {
        state.withLock { state in
            guard case .waiting(let handlers) = state else { return nil }
            state = outcome
            return handlers
        }
    }
}
