import Crypto
import TimeFormats

/// AWS Signature Version 4 for one service, in the Authorization header.
package struct SignatureV4: Sendable {
    private let accessKey: String
    private let secret: SymmetricKey
    private let sessionToken: String?
    private let region: String
    private let service: String

    package init(accessKey: String, secret: String, sessionToken: String? = nil, region: String, service: String) {
        self.accessKey = accessKey
        self.secret = SymmetricKey(data: Array(secret.utf8))
        self.sessionToken = sessionToken
        self.region = region
        self.service = service
    }

    /// The target and the headers of a request. The body's hash is signed too, so a server keeps no damaged object.
    ///
    /// - Parameters:
    ///   - headers: by their names in lower case, with `host`.
    ///   - time: seconds since 1970.
    package func sign(
        _ method: String, path: String, query: [String: String] = [:], headers: [String: String], body: [UInt8] = [],
        at time: Int
    ) -> (target: String, headers: [String: String]) {
        let stamp = TimestampFormat.basicText(seconds: Int64(time))
        let bodyHash = CanonicalRequest.hash(body)
        var headers = headers
        headers["x-amz-date"] = stamp
        headers["x-amz-content-sha256"] = bodyHash
        headers["x-amz-security-token"] = sessionToken
        let path = PercentEncoding.encode(path: path)
        let query = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentEncoding.encode($0.value))" }
            .joined(separator: "&")
        let signed = headers.sorted { $0.key < $1.key }.map { (name: $0.key, values: [$0.value]) }
        let request = CanonicalRequest(method: method, path: path, query: query, headers: signed, bodyHash: bodyHash)
        let scope = SigningScope(day: String(stamp.prefix(8)), region: region, service: service)
        let key = secret.withUnsafeBytes { SigningKey(secret: $0, scope: scope) }
        headers["authorization"] = key.authorization(of: request, at: stamp, accessKey: accessKey)
        return (query.isEmpty ? path : "\(path)?\(query)", headers)
    }
}
