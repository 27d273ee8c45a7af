package import NIOCore
package import NIOHTTP1

/// A complete response. The server sets `Content-Length` and `Connection`, and omits the body for a HEAD request.
/// A 204 has neither a body nor a length.
///
/// Names are sent as they are written. Spell them as the server does whose protocol you speak, because some clients
/// compare them by case: MongoDB's drivers take an answer with `content-length` for one without a body.
///
/// A header that would break the framing, such as a value with a line break, is never sent: the connection closes.
package struct HTTPResponse: Sendable {
    package var status: HTTPResponseStatus
    package var headers: HTTPHeaders
    package var body: ByteBuffer

    package init(status: HTTPResponseStatus, headers: HTTPHeaders = [:], body: ByteBuffer = ByteBuffer()) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// Makes a response whose body is a text in UTF-8.
    package init(status: HTTPResponseStatus, text: String, contentType: String = "text/plain") {
        self.init(status: status, headers: ["Content-Type": contentType], body: ByteBuffer(string: text))
    }

    /// Returns the head with its framing headers.
    func head(version: HTTPVersion, isLast: Bool) -> HTTPResponseHead {
        var headers = headers
        headers.replaceOrAdd(name: "Content-Length", value: "\(body.readableBytes)")
        headers.remove(name: "connection")
        if isLast {
            headers.add(name: "Connection", value: "close")
        } else if version == .http1_0 {
            headers.add(name: "Connection", value: "keep-alive")
        }
        return HTTPResponseHead(version: version, status: status, headers: headers)
    }
}
