import Crypto
import FoundationEssentials
import TimeFormats

/// AWS Signature Version 4 for S3, in the Authorization header.
package struct SignatureV4: Sendable {
    private let accessKey: String
    private let secret: SymmetricKey
    private let sessionToken: String?
    private let region: String

    package init(accessKey: String, secret: String, sessionToken: String? = nil, region: String) {
        self.accessKey = accessKey
        self.secret = SymmetricKey(data: Array("AWS4\(secret)".utf8))
        self.sessionToken = sessionToken
        self.region = region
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
        let bodyHash = Self.hexadecimal(SHA256.hash(data: body))
        var headers = headers
        headers["x-amz-date"] = stamp
        headers["x-amz-content-sha256"] = bodyHash
        headers["x-amz-security-token"] = sessionToken
        let path = PercentEncoding.encode(path: path)
        let query = query.sorted { $0.key < $1.key }.map { "\($0.key)=\(PercentEncoding.encode($0.value))" }
            .joined(separator: "&")
        let sorted = headers.sorted { $0.key < $1.key }
        let names = sorted.map(\.key).joined(separator: ";")
        let request = [method, path, query, sorted.map { "\($0.key):\($0.value)\n" }.joined(), names, bodyHash]
        let requestHash = Self.hexadecimal(SHA256.hash(data: Array(request.joined(separator: "\n").utf8)))
        let steps = [String(stamp.prefix(8)), region, "s3", "aws4_request"]
        let scope = steps.joined(separator: "/")
        let key = steps.reduce(secret) {
            SymmetricKey(data: HMAC<SHA256>.authenticationCode(for: Array($1.utf8), using: $0))
        }
        let text = "AWS4-HMAC-SHA256\n\(stamp)\n\(scope)\n\(requestHash)"
        let signature = Self.hexadecimal(HMAC<SHA256>.authenticationCode(for: Array(text.utf8), using: key))
        headers["authorization"] =
            "AWS4-HMAC-SHA256 Credential=\(accessKey)/\(scope), SignedHeaders=\(names), Signature=\(signature)"
        return (query.isEmpty ? path : "\(path)?\(query)", headers)
    }

    private static func hexadecimal(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
