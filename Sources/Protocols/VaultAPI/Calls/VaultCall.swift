import HTTPEndpoints
import HTTPFormats
import HTTPServer
import KeyModel
import LoginOperations
import MountOperations
import NIOHTTP1
import ServiceCore

/// The holder of a valid token.
struct VaultCaller: Sendable {
    let token: Token
    let secret: TokenSecret
    let runtime: PlacementRuntime

    var tenant: TenantName { token.tenant }
    var placement: PlacementName { token.placement }
    /// The tenant as `X-Vault-Namespace` names it.
    var namespace: String { "\(placement)/\(tenant)" }
}

/// What a route gets.
struct VaultCall: Sendable {
    let request: VaultRequest
    let services: VaultServices
    /// The body of a write, or the query of any other request.
    let parameters: VaultParameters

    var core: NodeCore { services.core }
    var head: VaultHead { request.head }
    /// An anonymous call has an empty principal, and its route makes a copy with the caller that it has found.
    var context: RequestContext { request.context }
    /// The connection, with its client certificate.
    var connection: HTTPCaller { request.exchange.request.caller }

    /// What `:name` or `*name` of the route's pattern stands for.
    subscript(capture name: String) -> String { request.match.captures[name] ?? "" }

    /// Throws in an anonymous route.
    func caller() throws(KMSError) -> VaultCaller {
        guard let caller = request.caller else { throw KMSError(.internalError, "the route has no token") }
        return caller
    }

    /// Throws in a route of `sys/` or `auth/`.
    func mount() throws(KMSError) -> Mount {
        guard let mount = request.mount else { throw KMSError(.internalError, "the route has no mount") }
        return mount
    }

    /// Equal for all attempts of one write, at every node, and empty if the request has no `Idempotency-Key`. It is
    /// stored, so the token is part of it: nobody who reads a disk can test guesses of the body against it.
    func idempotencyKey() throws(KMSError) -> [UInt8] {
        let http = request.exchange.request
        guard let given = http.headers.first(name: VaultWire.idempotencyHeader), !given.isEmpty else { return [] }
        let parts = [given, head.token ?? "", head.namespace ?? "", "\(head.target.method)", http.target]
        return try sha256(of: Array(parts.joined(separator: "\0").utf8) + [0] + request.body)
    }

    /// The placement that an anonymous route has found, if this node may serve it. The call then has all that the
    /// caller has seen, and its answer has `X-Vault-Index`.
    func enter(_ placement: PlacementName) async throws -> PlacementRuntime {
        try head.requireProxyCovers(placement)
        let runtime = try services.servedPlacement(placement, isProxied: head.proxyPlacement != nil)
        request.answerFrom(runtime)
        guard request.lags(at: runtime) else { return runtime }
        guard await services.quorumReads.confirm(runtime) || !request.lags(at: runtime) else {
            throw KMSError.behindIndex
        }
        return runtime
    }

    /// Counts a refused login. `cause` goes into an audit record, and must contain no text that the caller has chosen.
    func noteFailedAuthentication(_ cause: String) {
        services.failures.note(from: connection.host, api: VaultEndpoint.apiName, cause: cause)
    }
}

extension KMSError {
    static let behindIndex = KMSError(.stale, "this node has not caught up with X-Vault-Index; try another holder")
}
