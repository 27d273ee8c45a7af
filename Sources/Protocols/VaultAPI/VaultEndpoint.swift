package import HTTPEndpoints
import HTTPFormats
package import HTTPServer
package import KeyModel
package import KeyOperations
import LoginOperations
import MountOperations
import NIOCore
import NIOHTTP1
package import ServiceCore
package import Serving

/// Serves Vault's HTTP API. It finds a request's token, mount and route, and gives the request to the node's
/// `CallRunner`. The body is not parsed before the token is checked.
package final class VaultEndpoint: HTTPService {
    /// What the API needs to know of its node.
    package struct NodeDescription: Sendable {
        let trustDomain: String
        /// Claviger's own version.
        let version: String
        /// Whether the node would serve an Encrypt in a placement now.
        let serves: @Sendable (PlacementName) -> Bool

        package init(trustDomain: String, version: String, serves: @escaping @Sendable (PlacementName) -> Bool) {
            self.trustDomain = trustDomain
            self.version = version
            self.serves = serves
        }
    }

    static let apiName = "vault"
    private static let ownTokenPath = ["auth", "token", "lookup-self"]

    private let services: VaultServices
    private let runner: CallRunner
    /// The routes of `sys/` and `auth/`.
    private let fixedRoutes: RouteTable
    private let mountRouter: MountRouter
    private let limit = ConcurrencyLimit(total: 512, reserve: ConcurrencyLimit.Reserve(perOwner: 8, total: 768))
    private let databaseLimit = ConcurrencyLimit(total: 384, reserve: ConcurrencyLimit.Reserve(perOwner: 8, total: 512))
    /// A flood of logins leaves room for callers with a token.
    private let anonymousLimit = ConcurrencyLimit(total: 256)
    /// Requests with an unknown token or mount that wait for a quorum. Their connections cannot be evicted meanwhile.
    private let unconfirmedCalls = ConcurrencyLimit(total: 256, perOwner: 128)

    package init(
        core: NodeCore, keys: KeyServices, node: NodeDescription, runner: CallRunner, failures: FailedAuthentications
    ) {
        self.runner = runner
        services = VaultServices(core: core, keys: keys, node: node, failures: failures)
        fixedRoutes = RouteTable(VaultRoute.auth + VaultRoute.system + VaultRoute.leases, runner: runner)
        mountRouter = MountRouter(mounts: services.mounts, runner: runner)
    }

    /// A node that does not serve the token's placement refuses here, so that it never takes in the body.
    package func screen(_ request: HTTPRequest) -> HTTPScreening {
        do throws(VaultError) {
            let head = try VaultHead(request)
            // A proxy asks the next holder after a 503, but passes a 403 on.
            if let name = head.proxyPlacement, (try? services.servedPlacement(name)) == nil {
                throw .unavailable("this node cannot serve placement \(name) now; try another holder")
            }
            guard anonymousRoute(of: head) == nil, let secret = head.token.flatMap(TokenSecret.init) else {
                return .readBody(maximumBytes: VaultWire.maximumAnonymousBodyBytes, findings: head)
            }
            try head.requireProxyCovers(secret.placement)
            let runtime = try services.servedPlacement(secret.placement, isProxied: head.proxyPlacement != nil)
            // An unknown token may be so new that only the quorum has it, so its body is read too.
            let isLarge = request.mayHaveBody(above: VaultWire.maximumAnonymousBodyBytes)
            let isStranger = isLarge ? try caller(with: secret, at: runtime) == nil : false
            return .readBody(maximumBytes: VaultWire.maximumBodyBytes, isStranger: isStranger, findings: head)
        } catch {
            if error.status == .forbidden { noteFailure(of: request, cause: "token of another placement") }
            return .refuse(error.response())
        }
    }

    package func handle(_ exchange: HTTPExchange) {
        guard let head = exchange.request.findings as? VaultHead else {
            return exchange.respond(VaultError(.internalServerError, "the request was not screened").response())
        }
        guard let match = anonymousRoute(of: head) else { return route(exchange, head: head, isConfirmed: false) }
        run(VaultRequest(exchange, head: head, match: match, caller: nil, mount: nil), within: anonymousLimit)
    }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        VaultError(rejection).response()
    }

    private func anonymousRoute(of head: VaultHead) -> RouteTable.Match? {
        guard head.target.isFixed,
            case .found(let match) = fixedRoutes.lookUp(head.target.method, head.target.segments[...])
        else { return nil }
        return match.route.kind == .anonymous ? match : nil
    }

    /// `isConfirmed` says that a quorum was asked after the request came.
    private func route(_ exchange: HTTPExchange, head: VaultHead, isConfirmed: Bool) {
        do throws(VaultError) {
            guard let secret = head.token.flatMap(TokenSecret.init) else {
                noteFailure(of: exchange.request, cause: head.token == nil ? "no token" : "malformed token")
                throw .invalidToken
            }
            // The body may have taken long, so the placement is checked again.
            let runtime = try services.servedPlacement(secret.placement, isProxied: head.proxyPlacement != nil)
            guard let caller = try caller(with: secret, at: runtime) else {
                guard isConfirmed else { return try retryAfterQuorumRead(exchange, head: head, of: runtime) }
                noteFailure(of: exchange.request, cause: "unknown or ended token")
                throw .invalidToken
            }
            switch try destination(of: head, for: caller, isConfirmed: isConfirmed) {
            case .route(let match, let mount):
                let request = VaultRequest(exchange, head: head, match: match, caller: caller, mount: mount)
                run(request, within: match.route.kind == .awaitsDatabase ? databaseLimit : limit)
            case .answer(let response): exchange.respond(response)
            case .afterQuorumRead: try retryAfterQuorumRead(exchange, head: head, of: runtime)
            }
        } catch {
            exchange.respond(error.response())
        }
    }

    private func caller(with secret: TokenSecret, at runtime: PlacementRuntime) throws(VaultError) -> VaultCaller? {
        let token = try reading { () throws(KMSError) in try services.tokens.token(secret, at: runtime) }
        return token.map { VaultCaller(token: $0, secret: secret, runtime: runtime) }
    }

    private func destination(of head: VaultHead, for caller: VaultCaller, isConfirmed: Bool) throws(VaultError)
        -> MountRouter.Destination
    {
        // Any use spends a wrapping token, so even one with an unknown path must reach a route.
        if caller.token.isWrapping, case .found(let match) = fixedRoutes.lookUp(.read, Self.ownTokenPath[...]) {
            return .route(match, nil)
        }
        // A client that names another tenant must not get the secret that has the same path here.
        guard head.namespace == nil || head.namespace == caller.namespace else {
            throw VaultError(.notFound, "namespace not found: the token belongs to namespace \(caller.namespace)")
        }
        let target = head.target
        guard target.isFixed else {
            let mount = try reading { () throws(KMSError) in
                try services.mounts.mount(holding: target.path, of: caller.tenant, at: caller.runtime)
            }
            return try mountRouter.destination(of: target, in: mount, for: caller, isConfirmed: isConfirmed)
        }
        switch fixedRoutes.lookUp(target.method, target.segments[...]) {
        case .found(let match): return .route(match, nil)
        case .otherMethod: throw .unsupportedMethod
        case .noPath: throw .noRoute(target.path)
        }
    }

    private func reading<Value>(_ read: () throws(KMSError) -> Value) throws(VaultError) -> Value {
        do {
            return try read()
        } catch {
            services.core.failures.report(error, during: "authenticate")
            throw .unavailable("this node cannot check the token now; try another holder")
        }
    }

    /// Another holder may have made the token or the mount a moment ago.
    private func retryAfterQuorumRead(
        _ exchange: HTTPExchange, head: VaultHead, of runtime: PlacementRuntime
    ) throws(VaultError) {
        let owner = ConcurrencyLimit.Owner.principal(exchange.request.caller.host)
        guard unconfirmedCalls.begin(for: owner) else {
            throw VaultError(.tooManyRequests, "too many requests with unknown tokens or mounts are waiting")
        }
        Task {
            let isConfirmed = await services.quorumReads.confirm(runtime)
            unconfirmedCalls.end(for: owner)
            guard isConfirmed else {
                let message = "this node does not know the token or the mount, and cannot reach a quorum"
                return exchange.respond(VaultError.unavailable(message).response())
            }
            exchange.eventLoop.execute { self.route(exchange, head: head, isConfirmed: true) }
        }
    }

    private func noteFailure(of request: HTTPRequest, cause: String) {
        services.failures.note(from: request.caller.host, api: Self.apiName, cause: cause)
    }

    private func run(_ request: VaultRequest, within limit: ConcurrencyLimit) {
        runner.run(request, as: request.match.operation, limit: limit, scheduling: request.scheduling) {
            [services] () throws(KMSError) in
            try await request.answer(with: services)
        } completion: { result in
            request.respond(result)
        }
    }
}

extension VaultTarget {
    /// Whether the path belongs to no mount.
    fileprivate var isFixed: Bool { segments.first == "sys" || segments.first == "auth" }
}
