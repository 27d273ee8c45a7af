package import ClientAPI
import FoundationEssentials
import RequestSigning
import TestSupport
import TimeFormats

/// A caller of the AWS KMS API, who signs requests.
package struct AWSUser: Sendable {
    package var accessKey: String
    package var secret: String
    /// Requests name it as their region.
    package var placement: String
    /// The name in policies and audit records.
    package let principal: String

    /// Makes a credential, and a policy that allows its user these actions on the tenant's keys.
    package init(
        _ name: String, placement: String, tenant: String, actions: [String], by client: FailoverClient
    ) async throws {
        let made = try await retrying("\(placement) makes no credential") {
            try await client.createCredential(for: name, in: "\(placement)/\(tenant)")
        }
        try await client.allow(made.credential, actions: actions, in: placement)
        accessKey = made.credential.accessKeyID
        secret = made.secretAccessKey
        principal = made.credential.principal
        self.placement = placement
    }

    /// A whole request, which nodes accept for fifteen minutes. It has no idempotency key.
    package func request(_ operation: String, body: [UInt8]) -> [UInt8] {
        head(operation, signing: body, framing: "content-length: \(body.count)") + body
    }

    /// The head of a request. `framing` is the header that delimits the body, and is not signed.
    package func head(_ operation: String, signing body: [UInt8], framing: String) -> [UInt8] {
        let timestamp = TimestampFormat.basicText(seconds: Int64(Date().timeIntervalSince1970))
        let headers = [
            ("content-type", "application/x-amz-json-1.1"), ("host", "localhost"), ("x-amz-date", timestamp),
            ("x-amz-target", "TrentService.\(operation)"),
        ]
        let canonical = CanonicalRequest(
            method: "POST", path: "/", headers: headers.map { ($0, [$1]) }, bodyHash: CanonicalRequest.hash(body))
        let scope = SigningScope(day: String(timestamp.prefix(8)), region: placement, service: "kms")
        let authorization = SigningKey(secret: secret.utf8, scope: scope)
            .authorization(of: canonical, at: timestamp, accessKey: accessKey)
        let lines = headers.map { "\($0): \($1)\r\n" }.joined()
        return Array("POST / HTTP/1.1\r\n\(lines)authorization: \(authorization)\r\n\(framing)\r\n\r\n".utf8)
    }
}
