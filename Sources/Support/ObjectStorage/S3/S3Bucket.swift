import Glibc
import RequestSigning

/// A bucket of one server, as a location names it.
struct S3Bucket: Hashable {
    /// Where a request names the bucket: first in its path, or first in the host's name.
    enum Addressing: String { case path, virtual }

    let name: String
    /// The value of `endpoint=`, which never has the bucket's name.
    let server: S3Endpoint
    /// Where connections go.
    let endpoint: S3Endpoint
    let region: String
    let addressing: Addressing

    init(name: String, query: Substring) throws(ObjectStoreError) {
        guard (3...63).contains(name.count), Self.isWord(name) else {
            throw ObjectLocation.mistake(
                "has no valid bucket name: s3:// must be followed by 3 to 63 letters, digits, dots and hyphens")
        }
        var values: [Substring: String] = [:]
        for pair in query.split(separator: "&") {
            let key = pair.prefix { $0 != "=" }
            guard ["endpoint", "region", "addressing"].contains(key), values[key] == nil,
                let value = PercentEncoding.decode(pair.dropFirst(key.count + 1))
            else {
                throw ObjectLocation.mistake(
                    "accepts only the parameters endpoint=, region= and addressing=, each at most once")
            }
            values[key] = value
        }
        guard let endpoint = values["endpoint"] else {
            throw ObjectLocation.mistake(
                "requires ?endpoint=https://HOST, because a bucket's name does not identify its server")
        }
        guard let addressing = Addressing(rawValue: values["addressing"]?.lowercased() ?? "path") else {
            throw ObjectLocation.mistake("has an unknown addressing style; use addressing=path or addressing=virtual")
        }
        let server = try S3Endpoint(endpoint.lowercased())
        self.name = name
        self.server = server
        self.addressing = addressing
        self.endpoint = try addressing == .path ? server : Self.virtualEndpoint(of: name, at: server)
        region = values["region"] ?? "us-east-1"
        guard Self.isWord(region) else { throw ObjectLocation.mistake("has no valid region, such as eu-central-1") }
    }

    /// The value of the Host header.
    var host: String { addressing == .path ? server.authority : "\(name).\(server.authority)" }

    /// The path of a request for an object, or for the bucket itself if `key` is nil.
    func path(of key: String?) -> String {
        switch addressing {
        case .path: "/\(name)" + (key.map { "/\($0)" } ?? "")
        case .virtual: "/\(key ?? "")"
        }
    }

    private static func virtualEndpoint(of name: String, at server: S3Endpoint) throws(ObjectStoreError) -> S3Endpoint {
        guard !server.isAddress else {
            throw ObjectLocation.mistake(
                "has addressing=virtual, which requires a host name as the endpoint, not an IP address")
        }
        guard name == name.lowercased(), !name.contains("_") else {
            throw ObjectLocation.mistake("has a bucket name that cannot be part of a host name; use addressing=path")
        }
        // Without TLS the server is localhost. A resolver might lead a name below that away from this machine.
        guard server.usesTLS else { return server }
        return try S3Endpoint("https://\(name).\(server.authority)")
    }

    static func isWord(_ text: some StringProtocol) -> Bool {
        !text.isEmpty && text.first != "."
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
    }
}

/// A server that speaks S3's protocol.
struct S3Endpoint: Hashable, CustomStringConvertible {
    let usesTLS: Bool
    /// Without the brackets of an IPv6 address.
    let host: String
    let port: Int

    init(_ text: String) throws(ObjectStoreError) {
        let mistake = ObjectLocation.mistake("has an endpoint that is not https://HOST or https://HOST:PORT")
        usesTLS = text.hasPrefix("https://")
        guard usesTLS || text.hasPrefix("http://") else { throw mistake }
        var rest = text.dropFirst(usesTLS ? 8 : 7)
        if rest.last == "/" { rest.removeLast() }
        let isBracketed = rest.first == "["
        host = String(isBracketed ? rest.dropFirst().prefix { $0 != "]" } : rest.prefix { $0 != ":" })
        guard isBracketed ? rest.contains("]") && Self.parses(host, AF_INET6) : S3Bucket.isWord(host) else {
            throw mistake
        }
        rest = rest.dropFirst(host.count + (isBracketed ? 2 : 0))
        let number = rest.isEmpty ? (usesTLS ? 443 : 80) : rest.first == ":" ? UInt16(rest.dropFirst()) : nil
        guard let number, number > 0 else { throw mistake }
        port = Int(number)
        guard usesTLS || host == "localhost" || host == "::1" || isAddress && host.hasPrefix("127.") else {
            throw ObjectLocation.mistake("has an endpoint without TLS, which is allowed only for a loopback address")
        }
    }

    var isAddress: Bool { Self.parses(host, AF_INET) || Self.parses(host, AF_INET6) }

    /// The value of the Host header.
    var authority: String {
        (host.contains(":") ? "[\(host)]" : host) + (port == (usesTLS ? 443 : 80) ? "" : ":\(port)")
    }

    var description: String { (usesTLS ? "https://" : "http://") + authority }

    private static func parses(_ host: String, _ family: Int32) -> Bool {
        var address = in6_addr()
        return !host.utf8.contains(0) && inet_pton(family, host, &address) == 1
    }
}
