package import HTTPServer
import NIOCore
package import NIOHTTP1
package import StrictJSON

/// What nodes and the proxy both know of Vault's requests and answers.
package enum VaultWire {
    package static let pathPrefix = "/v1/"
    /// Carries a consistency token in standard base64, in answers and in requests.
    package static let indexHeader = "X-Vault-Index"
    package static let idempotencyHeader = "Idempotency-Key"
    /// `claviger proxy` names its placement here. Its machine may be outside the jurisdictions of any other one.
    /// It does so in the AWS KMS API too, where the header only tells the node that a 500 leads to the next holder.
    package static let proxyHeader = "Claviger-Proxy-Placement"
    /// Marks an error of status 500 or above that another holder would answer too.
    package static let finalHeader = "Claviger-Final"
    package static let maximumBodyBytes = 2 << 20
    /// The limit for a request without a token.
    package static let maximumAnonymousBodyBytes = 64 << 10
    private static let bearerPrefix = "bearer "

    /// Whether a request belongs to Vault's API.
    package static func isRequested(by request: HTTPRequest) -> Bool {
        request.path.utf8.starts(with: pathPrefix.utf8)
    }

    /// Whether a request of either API says that it comes from `claviger proxy`.
    package static func isProxied(_ request: HTTPRequest) -> Bool { request.headers.contains(name: proxyHeader) }

    /// The token as it was sent; nil if there is none.
    package static func token(in headers: HTTPHeaders) -> String? {
        if let token = headers.first(name: "x-vault-token"), !token.isEmpty { return token }
        let bearer = headers["authorization"].first { $0.prefix(bearerPrefix.count).lowercased() == bearerPrefix }
        return bearer.map { String($0.dropFirst(bearerPrefix.count).drop { $0 == " " }) }
    }

    /// The placement that a token names. It checks nothing else.
    package static func placement(ofToken token: String) -> String? {
        let parts = token.split(separator: ".", maxSplits: 2)
        return parts.count == 3 && parts[0] == "clv" ? String(parts[1]) : nil
    }

    /// The content type has no charset, because hvac would then drop the messages of errors.
    package static func response(_ body: JSON?, status: HTTPResponseStatus) -> HTTPResponse {
        let headers: HTTPHeaders = ["Content-Type": "application/json", "Cache-Control": "no-store"]
        return HTTPResponse(status: status, headers: headers, body: ByteBuffer(bytes: body?.bytes ?? []))
    }
}
