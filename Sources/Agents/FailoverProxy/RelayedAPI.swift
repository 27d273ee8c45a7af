import HTTPServer
import NIOHTTP1

/// What the proxy does differently for each API.
protocol RelayedAPI: Sendable {
    /// Refuses a request for another placement, and limits the body of any other.
    func screen(_ request: HTTPRequest) -> HTTPScreening

    func kind(of request: HTTPRequest) -> RequestKind

    /// Makes one attempt at one node. Throws if the node does not answer.
    func send(_ head: HTTPRequestHead, body: [UInt8], to node: Upstream) async throws -> HTTPResponse

    /// A 503 in the API's form.
    func unavailable(_ message: String) -> HTTPResponse

    func response(to rejection: HTTPRejection) -> HTTPResponse
}

extension HTTPHeaders {
    /// These describe one connection, and not the request.
    private static let connectionHeaders = [
        "connection", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade", "expect",
    ]

    /// The headers that a proxy passes on.
    var endToEnd: HTTPHeaders {
        var headers = self
        for name in Self.connectionHeaders { headers.remove(name: name) }
        return headers
    }
}
