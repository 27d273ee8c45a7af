import HTTPFormats
import HTTPServer
import KeyModel
import NIOHTTP1
import ServiceCore

/// What the head of a request says.
struct VaultHead: Sendable {
    let target: VaultTarget
    /// The token as it was sent; nil if there is none.
    let token: String?
    /// `X-Vault-Namespace` without slashes at its ends; nil if it is absent or empty.
    let namespace: String?
    /// For how long the answer is to be kept behind a wrapping token; nil for an answer that is sent as it is.
    let wrapSeconds: Int64?
    /// What the caller has seen already.
    let index: ConsistencyToken?
    /// The placement of the `claviger proxy` that has sent the request, if one has.
    let proxyPlacement: PlacementName?

    init(_ request: HTTPRequest) throws(VaultError) {
        let headers = request.headers
        target = try VaultTarget(method: request.method, path: request.path, query: request.query)
        token = VaultWire.token(in: headers)
        proxyPlacement = headers.first(name: VaultWire.proxyHeader).flatMap { try? PlacementName($0) }
        namespace = try Self.namespace(in: headers)
        wrapSeconds = try Self.wrapSeconds(in: headers)
        index = try Self.index(in: headers)
        let mediaType = headers.first(name: "content-type")?.prefix { $0 != ";" && $0 != " " }.lowercased()
        guard target.method != .patch || mediaType == "application/merge-patch+json" else {
            throw VaultError(.unsupportedMediaType, "PATCH requires the Content-Type application/merge-patch+json")
        }
    }

    /// Throws if the request comes through the proxy of another placement.
    func requireProxyCovers(_ placement: PlacementName) throws(VaultError) {
        if let proxyPlacement, proxyPlacement != placement { throw .outsideProxy(of: "\(proxyPlacement)") }
    }

    private static func namespace(in headers: HTTPHeaders) throws(VaultError) -> String? {
        let names = Set(headers["x-vault-namespace"].map { $0.split(separator: "/").joined(separator: "/") })
        guard names.count <= 1 else { throw .invalid("the request has several values of X-Vault-Namespace") }
        return names.first { !$0.isEmpty }
    }

    private static func wrapSeconds(in headers: HTTPHeaders) throws(VaultError) -> Int64? {
        guard let text = headers.first(name: "x-vault-wrap-ttl"), !text.isEmpty else { return nil }
        let seconds = try VaultParameters.seconds(in: text, named: "X-Vault-Wrap-TTL")
        return seconds > 0 ? seconds : nil
    }

    /// A client may send back all the values that it has received.
    private static func index(in headers: HTTPHeaders) throws(VaultError) -> ConsistencyToken? {
        var latest: ConsistencyToken?
        for text in headers[canonicalForm: VaultWire.indexHeader] where !text.isEmpty {
            guard let bytes = [UInt8](base64: text), let token = try? ConsistencyToken.decode(bytes) else {
                throw .invalid("X-Vault-Index must be a value that Claviger has answered")
            }
            if token.index >= latest?.index ?? 0 { latest = token }
        }
        return latest
    }
}
