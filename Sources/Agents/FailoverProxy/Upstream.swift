import Addressing
import HTTPClient
import HTTPFormats
import HTTPServer
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization
import Telemetry

/// One node as a proxy sees it: its health, and the requests that wait for its answer.
final class Upstream: Sendable {
    /// What the last health check has found.
    enum Condition: Hashable, Sendable {
        case serving(HolderHealth)
        case unavailable(reason: String)
    }

    private struct Endpoint: HTTPEndpoint, Sendable {
        let usesTLS = true
        let host: String
        let port: Int
    }

    private struct Connections {
        let calls: HTTPConnections
        let checks: HTTPConnections

        init(to address: HostPort, tls: NIOSSLContext) {
            let endpoint = Endpoint(host: address.host, port: address.port)
            calls = HTTPConnections(
                endpoint: endpoint, tls: tls, requiresCloseNotify: true, announcesEarlyAnswers: true)
            checks = HTTPConnections(endpoint: endpoint, tls: tls, requiresCloseNotify: true)
        }
    }

    private static let checkInterval = Duration.milliseconds(200)
    private static let silenceLimit = Duration.seconds(1)
    /// A node ends every call within a minute.
    private static let patience = TimeAmount.seconds(65)
    /// A list of secrets has no pages, and can be much longer than a request.
    private static let maximumAnswerBytes = 64 << 20

    let address: HostPort
    private let healthPath: String
    private let logger: Logger
    private let connections: Mutex<Connections>
    private let latest = Mutex<Condition?>(nil)
    /// The node has every write that was acknowledged before this time.
    private let confirmedAt = Mutex<ContinuousClock.Instant?>(nil)
    private let attempts = Mutex<Set<Task<HTTPAnswer, any Error>>>([])

    init(_ address: HostPort, placement: String, tls: NIOSSLContext, logger: Logger) {
        self.address = address
        self.logger = logger
        healthPath = HolderHealth.pathPrefix + placement
        connections = Mutex(Connections(to: address, tls: tls))
    }

    private var calls: HTTPConnections { connections.withLock { $0.calls } }
    private var checks: HTTPConnections { connections.withLock { $0.checks } }

    /// Uses new connections from now on. The former ones close when their requests have ended.
    func reconnect(by tls: NIOSSLContext) {
        let new = Connections(to: address, tls: tls)
        connections.withLock { $0 = new }
    }

    /// Nil unless the node has passed its last check.
    var health: HolderHealth? {
        if case .serving(let health) = latest.withLock({ $0 }) { health } else { nil }
    }

    /// - Parameter changedAt: when the last `RequestKind.change` was answered; nil if there was none.
    func load(changedAt: ContinuousClock.Instant?) -> NodeChoice.Node {
        var hasLatestChange = true
        if let changedAt { hasLatestChange = confirmedAt.withLock { $0 ?? changedAt } > changedAt }
        return NodeChoice.Node(
            health: health, callsInFlight: attempts.withLock { $0.count }, hasLatestChange: hasLatestChange)
    }

    /// Throws if the connection breaks, or if the node falls silent before it answers.
    func send(_ head: HTTPRequestHead, body: [UInt8]) async throws -> HTTPResponse {
        let attempt = Task {
            try await calls.exchange(head, body: body, limit: Self.maximumAnswerBytes, patience: Self.patience)
        }
        attempts.withLock { _ = $0.insert(attempt) }
        defer { attempts.withLock { _ = $0.remove(attempt) } }
        let answer = try await withTaskCancellationHandler {
            try await attempt.value
        } onCancel: {
            attempt.cancel()
        }
        return HTTPResponse(
            status: answer.head.status, headers: answer.head.headers.endToEnd, body: ByteBuffer(bytes: answer.body))
    }

    /// Checks the node until cancelled.
    func watch() async {
        while (try? await Task.sleep(for: Self.checkInterval)) != nil { await check() }
    }

    /// A node that refuses the check may be draining, so only silence ends the requests that it has.
    func check() async {
        let found = await withTaskGroup(of: Condition?.self) { group in
            group.addTask { await self.ask() }
            group.addTask {
                try? await Task.sleep(for: Self.silenceLimit)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        guard !Task.isCancelled else { return }
        note(found ?? .unavailable(reason: "no answer within a second"))
        guard found == nil else { return }
        calls.close()
        for attempt in attempts.withLock({ $0 }) { attempt.cancel() }
    }

    private func ask() async -> Condition {
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: healthPath, headers: ["host": "\(address)"])
        let asked = ContinuousClock.now
        do {
            let answer = try await checks.exchange(head, body: [], limit: 4096)
            guard let health = HolderHealth(head: answer.head, body: answer.body) else {
                let advice = "check the placement's name, that the node holds it, and `claviger doctor`"
                return .unavailable(reason: "\(healthPath) returns \(answer.head.status.code): \(advice)")
            }
            // The node took the age after it was asked, and has rounded it down.
            let age = Duration.milliseconds(UInt32(clamping: health.ageMilliseconds)) + .milliseconds(1)
            confirmedAt.withLock { $0 = asked - age }
            return .serving(health)
        } catch is NIOSSLExtraError {
            return .unavailable(
                reason: "its certificate does not name \(address.host): issue one with that name or address")
        } catch NIOSSLError.handshakeFailed {
            return .unavailable(
                reason: "TLS failed: check that this is the node's httpPort, and that its authority is trusted")
        } catch {
            return .unavailable(
                reason: "no connection: check that the node runs, that this is its httpPort, and its authority")
        }
    }

    private func note(_ condition: Condition) {
        let former = latest.withLock { exchange(&$0, with: condition) }
        switch (former, condition) {
        case (.serving, .serving): break
        case (_, .serving): logger.notice("node serves", metadata: [LogKey.address: "\(address)"])
        case (_, .unavailable(let reason)):
            guard former != condition else { return }
            logger.warning(
                "node does not serve", metadata: [LogKey.address: "\(address)", LogKey.errorReason: "\(reason)"])
        }
    }
}
