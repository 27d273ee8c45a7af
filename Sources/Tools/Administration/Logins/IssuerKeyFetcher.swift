import Addressing
import ClientAPI
import Files
import HTTPClient
import NIOHTTP1
import StrictJSON

/// Fetches the key set of a login method's issuer. It follows no redirect.
struct IssuerKeyFetcher {
    private struct Endpoint: HTTPEndpoint, Sendable {
        let usesTLS: Bool
        let host: String
        let port: Int
    }

    private static let discoveryPath = "/.well-known/openid-configuration"
    private static let maximumBytes = 256 << 10

    /// A PEM file to trust in place of the system's authorities.
    let authorities: String?
    /// It is read for each fetch, because Kubernetes replaces such files.
    let tokenFile: String?

    func keySet(of method: Claviger_V1_LoginMethod) async throws -> [UInt8] {
        guard method.jwksURL.isEmpty else { return try await get(Self.url(method.jwksURL), sendsToken: true) }
        var base = method.discoveryURL
        if base.hasSuffix("/") { base.removeLast() }
        let discovery = try Self.url(base.hasSuffix(Self.discoveryPath) ? base : base + Self.discoveryPath)
        let answer = try await get(discovery, sendsToken: true)
        guard let document = try? JSON(parsing: answer), let address = document["jwks_uri"]?.text else {
            throw CommandFailure("\(discovery.origin) has answered no OpenID configuration with a jwks_uri")
        }
        guard let issuer = document["issuer"]?.text, issuer.utf8.elementsEqual(method.issuer.utf8) else {
            let named = (document["issuer"]?.text ?? "").prefix(200)
            throw CommandFailure("\(discovery.origin) names the issuer '\(named)', and the method '\(method.issuer)'")
        }
        let keys = try Self.url(address)
        guard keys.usesTLS || !discovery.usesTLS else {
            throw CommandFailure("the jwks_uri of \(discovery.origin) does not use https")
        }
        // The token is meant for the server that the method names, and not for one that this server names.
        return try await get(keys, sendsToken: keys.origin == discovery.origin)
    }

    private static func url(_ text: String) throws -> WebURL {
        guard let url = WebURL(text), url.isProtected else {
            throw CommandFailure("keys are fetched only from an https URL, or from a loopback address")
        }
        return url
    }

    private func get(_ url: WebURL, sendsToken: Bool) async throws -> [UInt8] {
        var headers: HTTPHeaders = ["Host": url.authority, "Accept": "application/json, application/jwk-set+json"]
        if sendsToken, let token = try bearerToken() { headers.add(name: "Authorization", value: "Bearer \(token)") }
        let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: url.path + url.query, headers: headers)
        let endpoint = Endpoint(usesTLS: url.usesTLS, host: url.host, port: url.port)
        let connections = try HTTPConnections(endpoint: endpoint, authorities: authorities)
        defer { connections.close() }
        let place = url.origin + url.path
        let answer: HTTPAnswer
        do {
            answer = try await connections.exchange(head, body: [], limit: Self.maximumBytes)
        } catch HTTPFailure.tooLarge {
            throw CommandFailure("\(place) has answered more than \(Self.maximumBytes) bytes")
        } catch {
            let hint = url.usesTLS && authorities == nil ? "; a private authority requires --ca-file" : ""
            throw CommandFailure("\(place) cannot be fetched: \(error)\(hint)")
        }
        let status = answer.head.status.code
        guard status == 200 else {
            throw CommandFailure("\(place) has answered status \(status)\(advice(for: status, sentToken: sendsToken))")
        }
        return answer.body
    }

    private func advice(for status: UInt, sentToken: Bool) -> String {
        switch status {
        case 300..<400: "; no redirect is followed, so put the final URL into the method"
        case 401, 403:
            tokenFile == nil || sentToken
                ? "; give a token that may read it with --token-file"
                : "; the token is sent only to the method's own server, so give the method a jwksURL"
        default: ""
        }
    }

    private func bearerToken() throws -> String? {
        guard let tokenFile else { return nil }
        return try FileMemory.read("token", at: [tokenFile]) { try Self.token(in: tokenFile) }
    }

    private static func token(in tokenFile: String) throws -> String {
        try SecretFileOption.require(tokenFile, of: "--token-file")
        let words = try TextFile.read(tokenFile, limit: 64 << 10, droppingMark: true).split(
            whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw CommandFailure("\(tokenFile) must contain one token, and nothing else")
        }
        return String(words[0])
    }
}
