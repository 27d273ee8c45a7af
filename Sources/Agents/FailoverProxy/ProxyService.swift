package import Addressing
import FileFollowing
import Files
import HTTPFormats
package import HTTPServer
package import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import Synchronization
package import Transport

/// Sends each request to a holder of one placement, and to the next one if that fails. It has no credentials, and
/// shows nodes no certificate, so a caller is never more than its own request proves.
package final class ProxyService: HTTPService {
    /// How long a request waits for a node to pass its check. A pause of the proxy itself makes all nodes seem silent.
    private static let grace = Duration.seconds(1)
    private static let pause = Duration.milliseconds(50)

    private let placement: String
    private let jurisdictions: [String]
    private let balance: Balance
    let nodes: [Upstream]
    let authorities: FollowedFiles<NIOSSLContext>
    let logger: Logger
    private let aws: AWSRelay
    private let vault: VaultRelay
    /// When a node last made a `RequestKind.change`.
    private let changedAt = Mutex<ContinuousClock.Instant?>(nil)

    /// - Parameters:
    ///   - nodes: their HTTP ports, in the order of preference.
    ///   - balance: over which of them the uses of keys are spread.
    ///   - authorities: a PEM file.
    ///   - jurisdictions: those of the proxy's machine. The placement must allow plaintext in all of them.
    package init(
        placement: String, nodes: [HostPort], balance: Balance, authorities: String, jurisdictions: [String],
        logger: Logger
    ) throws {
        let followed = try FollowedFiles(
            "list of authorities", at: { [authorities] }, report: { $0.log(to: logger) },
            load: { try Self.context(trusting: authorities) })
        let tls = followed.value
        self.authorities = followed
        self.logger = logger
        self.placement = placement
        self.jurisdictions = jurisdictions
        self.balance = balance
        self.nodes = nodes.map { Upstream($0, placement: placement, tls: tls, logger: logger) }
        aws = AWSRelay(placement: placement)
        vault = VaultRelay(placement: placement)
    }

    private static func context(trusting authorities: String) throws -> NIOSSLContext {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv13
        configuration.trustRoots = .certificates(try TLSCredentials.authorities(inFile: authorities))
        return try NIOSSLContext(configuration: configuration)
    }

    /// Checks every node once, and returns how many serve.
    package func checkNodes() async -> Int {
        await withDiscardingTaskGroup { group in
            for node in nodes { group.addTask { await node.check() } }
        }
        return nodes.count { $0.health != nil }
    }

    /// Checks the nodes until cancelled.
    package func watchNodes() async {
        await withDiscardingTaskGroup { group in
            for node in nodes { group.addTask { await node.watch() } }
        }
    }

    /// Why plaintext must not pass this proxy; nil if no node objects. One node suffices, because others may lag.
    package var objection: String? {
        for allowed in nodes.compactMap(\.health?.plaintextJurisdictions) {
            guard let outside = jurisdictions.first(where: { !allowed.contains($0) }) else { continue }
            return "placement \(placement) serves plaintext in \(allowed.joined(separator: ", ")), and not in "
                + "\(outside): run the proxy there"
        }
        return nil
    }

    /// Refuses before the body what the placement's rule does not cover. A node may hold other placements too.
    package func screen(_ request: HTTPRequest) -> HTTPScreening {
        let api = api(of: request)
        if let objection { return .refuse(api.unavailable(objection)) }
        let screening = api.screen(request)
        let isRuleUnknown = !jurisdictions.isEmpty && nodes.allSatisfy { $0.health == nil }
        guard case .readBody = screening, isRuleUnknown else { return screening }
        return .refuse(api.unavailable(noNodeLeft))
    }

    package func handle(_ exchange: HTTPExchange) {
        let request = exchange.request
        guard HolderHealth.isRequested(by: request) else {
            return exchange.respondInTask { await self.forward(request) }
        }
        let best = nodes.compactMap(\.health).min { $0.ageMilliseconds < $1.ageMilliseconds }
        let isOwnPlacement = request.path == HolderHealth.pathPrefix + placement
        exchange.respond((isOwnPlacement ? best?.response : nil) ?? HolderHealth.unavailable)
    }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        (request.map(api(of:)) ?? aws).response(to: rejection)
    }

    private func api(of request: HTTPRequest) -> any RelayedAPI { VaultWire.isRequested(by: request) ? vault : aws }

    /// In both APIs a status below 500 is the same at every node, or asks the client to slow down.
    private func forward(_ request: HTTPRequest) async -> HTTPResponse {
        let api = api(of: request)
        // The request holds its body's share of the server's memory until the last attempt has ended.
        defer { withExtendedLifetime(request) {} }
        let head = Self.head(of: request)
        let body = [UInt8](buffer: request.body)
        let kind = api.kind(of: request)
        var choice = choiceOfNodes(for: kind)
        var waited = Duration.zero
        var lastFailure: HTTPResponse?
        while waited < Self.grace, !Task.isCancelled, objection == nil {
            guard let index = choice.next(among: nodes.map(\.health)) else {
                try? await Task.sleep(for: Self.pause)
                waited += Self.pause
                continue
            }
            guard let response = try? await api.send(head, body: body, to: nodes[index]) else { continue }
            if kind == .change, response.status == .ok { changedAt.withLock { $0 = ContinuousClock.now } }
            let isFinal = response.headers.contains(name: VaultWire.finalHeader)
            guard response.status.code >= 500, !isFinal else { return response }
            lastFailure = response
        }
        // A node's own answer tells the cause, and has the id of its audit record.
        lastFailure?.status = .serviceUnavailable
        return lastFailure ?? api.unavailable(objection ?? noNodeLeft)
    }

    private func choiceOfNodes(for kind: RequestKind) -> NodeChoice {
        guard kind == .use, balance != .first else { return NodeChoice() }
        let latest = changedAt.withLock { $0 }
        return NodeChoice(balance, over: nodes.map { $0.load(changedAt: latest) })
    }

    private var noNodeLeft: String { "No node serves placement \(placement) now. The proxy's log says why." }

    private static func head(of request: HTTPRequest) -> HTTPRequestHead {
        var headers = request.headers.endToEnd
        if !headers.contains(name: "content-length") {
            headers.add(name: "content-length", value: "\(request.body.readableBytes)")
        }
        let isRead = [HTTPMethod.GET, .HEAD, .list].contains(request.method)
        if !isRead, headers["idempotency-key"].allSatisfy(\.isEmpty) {
            headers.replaceOrAdd(name: "idempotency-key", value: HTTPRequestID.random())
        }
        return HTTPRequestHead(version: .http1_1, method: request.method, uri: request.target, headers: headers)
    }
}
