import Addressing
package import NIOCore
package import NIOHTTP1
package import TraceContext
package import Transport

/// A request as the client sent it. Nothing is decoded or normalized, because signatures cover the original text.
package struct HTTPRequest: Sendable {
    package let method: HTTPMethod
    /// The request target: usually a percent-encoded path, and possibly a query.
    package let target: String
    package let version: HTTPVersion
    /// The headers in their original order, including repeated names. Trailers are dropped.
    package let headers: HTTPHeaders
    /// The body without chunked coding. It is still empty in `HTTPService.screen`.
    package internal(set) var body = ByteBuffer()
    package let caller: HTTPCaller
    /// What the service has returned from `screen`.
    package internal(set) var findings: (any Sendable)?
    /// Whether another request may follow on the connection.
    let allowsNextRequest: Bool
    /// A large body counts against the server's budget for as long as a copy of the request exists.
    var bodyShare: BodyBudget.Share?

    /// The caller's trace. Nil if the header is absent, repeated or malformed, which is no error.
    package var traceParent: TraceParent? {
        TraceParent(headerValues: headers[TraceParent.header].map(Self.withoutTrailingBlanks))
    }

    /// Blanks around a header's value are no part of it, but the decoder drops only those before it.
    private static func withoutTrailingBlanks(_ value: String) -> String {
        var value = value
        while value.last == " " || value.last == "\t" { value.removeLast() }
        return value
    }

    init(head: HTTPRequestHead, caller: HTTPCaller) {
        method = head.method
        target = head.uri
        version = head.version
        headers = head.headers
        self.caller = caller
        // The server switches to no other protocol, but NIO's decoder stops after a request that asks for one.
        let asksForUpgrade = head.method == .CONNECT || head.headers.contains(name: "upgrade")
        allowsNextRequest = head.isKeepAlive && !asksForUpgrade
    }

    /// The target up to its first `?`, still percent-encoded, and without the scheme and host of an absolute URL.
    package var path: String {
        let whole = String(decoding: target.utf8.prefix { $0 != Self.querySeparator }, as: UTF8.self)
        guard whole.hasPrefix("http://") || whole.hasPrefix("https://") else { return whole }
        let parts = whole.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        return "/" + (parts.count == 4 ? parts[3] : "")
    }

    /// The target after its first `?`, still percent-encoded. Nil if there is no `?`.
    package var query: String? {
        guard let separator = target.utf8.firstIndex(of: Self.querySeparator) else { return nil }
        return String(decoding: target.utf8[separator...].dropFirst(), as: UTF8.self)
    }

    private static let querySeparator = UInt8(ascii: "?")

    /// Whether the head allows a body of more than so many bytes.
    package func mayHaveBody(above bytes: Int) -> Bool {
        headers.contains(name: "transfer-encoding") || headers.announcedBodyBytes ?? 0 > bytes
    }

    var hasKnownMethod: Bool {
        if case .RAW = method { method == .list } else { true }
    }

    /// Whether the client waits for `100 Continue` before it sends the body (RFC 9110, section 10.1.1).
    var expectsContinue: Bool {
        version == .http1_1 && headers[canonicalForm: "expect"].contains { $0.lowercased() == "100-continue" }
    }
}

extension HTTPHeaders {
    /// The length that the client has announced. Nil for a chunked body and for a request without a body.
    var announcedBodyBytes: UInt64? {
        // The decoder has checked the number, but leaves the blanks behind it.
        first(name: "content-length").flatMap { UInt64($0) ?? UInt64($0.filter(\.isNumber)) }
    }
}

/// The client at the other end of a connection.
package struct HTTPCaller: Sendable {
    package let address: SocketAddress?
    /// The address as `host:port`, and its host alone.
    package let source: String
    package let host: String
    /// Tells the connections of one server apart.
    package internal(set) var connectionNumber: UInt64 = 0
    /// Whether the connection uses TLS.
    package let isEncrypted: Bool
    /// The client's certificate, which TLS has verified and the server's admission has accepted. Nil without one.
    package internal(set) var certificate: SecuredConnection?
    /// The jurisdiction that the certificate's authority is confined to, if any.
    package internal(set) var jurisdiction: String?

    init(address: SocketAddress?, isEncrypted: Bool) {
        self.address = address
        self.isEncrypted = isEncrypted
        host = address?.ipAddress ?? ""
        source = "\(HostPort(host: host, port: address?.port ?? 0))"
    }
}
