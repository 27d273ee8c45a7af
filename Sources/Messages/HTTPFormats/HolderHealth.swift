package import HTTPServer
import NIOCore
package import NIOHTTP1

/// What a node that serves a placement answers to `GET /healthz/PLACEMENT` at its HTTP port.
package struct HolderHealth: Hashable, Sendable {
    package static let pathPrefix = "/healthz/"
    /// The answer of every other node. It gives no reason, because anybody can ask.
    package static let unavailable = HTTPResponse(status: .serviceUnavailable, headers: ["Cache-Control": "no-store"])
    private static let jurisdictionsHeader = "claviger-serve-plaintext-at"
    private static let regionHeader = "claviger-region"

    /// How long ago a quorum confirmed the node's state.
    package let ageMilliseconds: UInt64
    /// The placement's `servePlaintextAt`. A proxy has no credentials with which it could ask otherwise.
    package let plaintextJurisdictions: [String]
    /// The node's region, by which a proxy spreads calls. Nil if the answer does not name it.
    package let region: String?

    package init(ageMilliseconds: UInt64, plaintextJurisdictions: [String], region: String? = nil) {
        self.ageMilliseconds = ageMilliseconds
        self.plaintextJurisdictions = plaintextJurisdictions
        self.region = region
    }

    /// Nil for any other answer than that of a serving node.
    package init?(head: HTTPResponseHead, body: [UInt8]) {
        guard head.status == .ok, let age = UInt64(String(decoding: body.dropLast(), as: UTF8.self)) else { return nil }
        self.init(
            ageMilliseconds: age,
            plaintextJurisdictions: head.headers[canonicalForm: Self.jurisdictionsHeader].map(String.init),
            region: head.headers.first(name: Self.regionHeader))
    }

    /// Whether the request is a health check.
    package static func isRequested(by request: HTTPRequest) -> Bool {
        (request.method == .GET || request.method == .HEAD) && request.path.hasPrefix(pathPrefix)
    }

    package var response: HTTPResponse {
        var response = HTTPResponse(status: .ok, text: "\(ageMilliseconds)\n")
        response.headers.add(name: "Cache-Control", value: "no-store")
        response.headers.add(name: Self.jurisdictionsHeader, value: plaintextJurisdictions.joined(separator: ", "))
        if let region { response.headers.add(name: Self.regionHeader, value: region) }
        return response
    }
}
