import HTTPServer
import NIOCore
import NIOHTTP1
import Synchronization
import TraceContext

/// Checks every request, and answers it with a file or by a route. No response leaves without the security headers.
final class ConsoleService: HTTPService {
    private static let routePrefix = "/api/"
    private static let securityHeaders: HTTPHeaders = [
        "content-security-policy": """
        default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
        base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; \
        trusted-types 'none'
        """,
        "cache-control": "no-store",
        "cross-origin-opener-policy": "same-origin",
        "cross-origin-resource-policy": "same-origin",
        "referrer-policy": "same-origin",
        "x-content-type-options": "nosniff",
        "x-frame-options": "DENY",
    ]

    let state: ConsoleState
    private let boundAuthority = Mutex("")

    init(_ state: ConsoleState) { self.state = state }

    /// The host and port that requests must name. It is empty until the port is bound.
    var authority: String {
        get { boundAuthority.withLock { $0 } }
        set { boundAuthority.withLock { $0 = newValue } }
    }

    func screen(_ request: HTTPRequest) -> HTTPScreening {
        if let refusal = refusalOfForeign(request) { return .refuse(Self.secured(refusal)) }
        guard request.path.hasPrefix(Self.routePrefix) else { return .readBody(maximumBytes: 0) }
        let route = Route.named(String(request.path.dropFirst(Self.routePrefix.count)))
        let isLoggedIn = state.logins.withLock { $0.accepts(Self.token(of: request)) }
        guard isLoggedIn || route?.requiresLogin == false else {
            var refusal = Self.refusal(.unauthorized, "log in with a link that `claviger console` prints")
            refusal.headers.add(name: "www-authenticate", value: "Bearer")
            return .refuse(Self.secured(refusal))
        }
        guard let route else { return .refuse(Self.secured(Self.refusal(.notFound, "there is no such call"))) }
        guard request.method == .POST else { return .refuse(Self.secured(Self.wrongMethod(allowing: "POST"))) }
        return .readBody(maximumBytes: isLoggedIn ? nil : 1024, findings: route)
    }

    func handle(_ exchange: HTTPExchange) {
        let request = exchange.request
        guard let route = request.findings as? Route else { return exchange.respond(Self.secured(Self.file(request))) }
        exchange.respondInTask { [state] in
            let body = await TraceParent.$current.withValue(request.traceParent) {
                await route.answer(Array(request.body.readableBytesView), token: Self.token(of: request), state: state)
            }
            return Self.secured(
                HTTPResponse(status: .ok, headers: ["content-type": "application/json"], body: ByteBuffer(bytes: body)))
        }
    }

    func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        Self.secured(rejection.standardResponse)
    }

    /// Another site can make its own name resolve to 127.0.0.1, or have the browser send a request here.
    private func refusalOfForeign(_ request: HTTPRequest) -> HTTPResponse? {
        let authority = authority
        guard !authority.isEmpty, request.headers["host"] == [authority], request.target.hasPrefix("/") else {
            return Self.refusal(.forbidden, "the console answers only at http://\(authority)")
        }
        guard request.headers["origin"].allSatisfy({ $0 == "http://\(authority)" }) else {
            return Self.refusal(.forbidden, "the console answers only its own pages")
        }
        return nil
    }

    private static func token(of request: HTTPRequest) -> String {
        let values = request.headers["authorization"]
        let scheme = "Bearer "
        return values.count == 1 && values[0].hasPrefix(scheme) ? String(values[0].dropFirst(scheme.count)) : ""
    }

    private static func file(_ request: HTTPRequest) -> HTTPResponse {
        guard request.method == .GET || request.method == .HEAD else { return wrongMethod(allowing: "GET, HEAD") }
        return WebFiles.response(for: request.path) ?? refusal(.notFound, "there is no such page; the map is at /")
    }

    private static func wrongMethod(allowing methods: String) -> HTTPResponse {
        var response = refusal(.methodNotAllowed, "the method must be \(methods)")
        response.headers.add(name: "allow", value: methods)
        return response
    }

    private static func refusal(_ status: HTTPResponseStatus, _ reason: String) -> HTTPResponse {
        HTTPResponse(status: status, text: reason + "\n")
    }

    private static func secured(_ response: HTTPResponse) -> HTTPResponse {
        var response = response
        response.headers.add(contentsOf: securityHeaders)
        return response
    }
}
