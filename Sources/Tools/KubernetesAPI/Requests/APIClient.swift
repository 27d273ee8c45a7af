package import HTTPClient
import NIOHTTP1

/// Sends requests at a limited rate, and retries what may pass. Every request can be repeated safely.
package final class APIClient {
    /// With doubling pauses, the attempts outlast the restart of an API server.
    private static let attempts = 10
    private static let longestOwnPause = Duration.seconds(30)
    private static let longestAskedPause = Duration.seconds(600)
    /// One object can be refused for good by its webhook. So many requests in a row mean that the server is down.
    private static let maximumUnserved = 3

    package let requestsPerSecond: Int
    private let connection: APIConnection
    private let interval: Duration
    private var nextSlot = ContinuousClock.now
    private var hasBeenAnswered = false
    private var unserved = 0

    package init(session: APISession, requestsPerSecond: Int) {
        connection = APIConnection(to: session.access.server, session: session)
        self.requestsPerSecond = requestsPerSecond
        interval = .seconds(1) / requestsPerSecond
    }

    /// Returns the last answer, which may be a refusal.
    package func send(_ request: APIRequest) async throws -> HTTPAnswer {
        var attempt = 1
        while true {
            var pause = min(.milliseconds(Int.random(in: 100...150) << attempt), Self.longestOwnPause)
            do {
                let answer = try await paced(request)
                let isBusy = [429, 502, 503, 504].contains(answer.code)
                // A conflict or an internal error can concern one object alone, so it gets few attempts.
                let attempts = isBusy ? Self.attempts : [409, 500].contains(answer.code) ? 2 : 1
                if attempt >= attempts {
                    unserved = isBusy ? unserved + 1 : 0
                    guard unserved >= Self.maximumUnserved else { return answer }
                    throw KubernetesFailure("\(connection.address) is unavailable: \(answer.refusal)")
                }
                let asked = answer.head.headers.first(name: "retry-after").flatMap { UInt32($0) } ?? 0
                pause = max(pause, min(.seconds(asked), Self.longestAskedPause))
            } catch let failure as NoAnswer {
                // An address that has never answered is more likely wrong than restarting.
                guard !failure.isFinal, attempt < (hasBeenAnswered ? Self.attempts : 2) else { throw failure }
            }
            try await Task.sleep(for: pause)
            attempt += 1
        }
    }

    private func paced(_ request: APIRequest) async throws -> HTTPAnswer {
        if nextSlot > .now { try await Task.sleep(until: nextSlot) }
        nextSlot = max(nextSlot + interval, .now)
        let answer = try await connection.send(request)
        hasBeenAnswered = true
        return answer
    }
}
