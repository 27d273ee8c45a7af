package import HTTPFormats
package import NIOHTTP1
package import RequestSigning
import TimeFormats

/// The head of a request whose signature is well-formed and recent. The signature itself is not verified yet.
package struct SignedHead: Sendable {
    private static let maximumSkewSeconds: Int64 = 15 * 60
    private static let requiredNames = ["host", "x-amz-date", "x-amz-target"]

    package let authorization: AuthorizationHeader
    package let target: String
    private let timestamp: String
    private let headers: HTTPHeaders

    /// A proxy asks the next holder after a 500, but passes a 400 on.
    var isProxied: Bool { headers.contains(name: VaultWire.proxyHeader) }

    /// `now` is in seconds since 1970.
    package init(_ headers: HTTPHeaders, now: Int64) throws(AWSError) {
        guard let text = headers.first(name: "authorization") else {
            throw AWSError(
                .missingAuthenticationToken,
                "The request is not signed. Get an access key with `claviger credential create`.")
        }
        guard let authorization = AuthorizationHeader(text) else {
            throw AWSError(
                .incompleteSignature,
                "Authorization requires AWS4-HMAC-SHA256 with Credential, SignedHeaders and Signature.")
        }
        guard Self.requiredNames.allSatisfy(authorization.signedNames.contains),
            let target = headers.first(name: "x-amz-target"), let timestamp = headers.first(name: "x-amz-date"),
            let time = TimestampFormat.seconds(ofBasicText: timestamp)
        else {
            throw AWSError(
                .incompleteSignature, "Host, X-Amz-Target and X-Amz-Date (as 20261220T151700Z) must be sent and signed."
            )
        }
        guard !headers.contains(name: "x-amz-security-token") else {
            throw AWSError(.unrecognizedClient, "There are no session tokens here. Unset AWS_SESSION_TOKEN.")
        }
        guard authorization.scope.service == "kms", authorization.scope.day.utf8.elementsEqual(timestamp.utf8.prefix(8))
        else {
            throw AWSError(
                .invalidSignature, "The credential must be scoped to the service kms and the day of X-Amz-Date.")
        }
        guard abs(time - now) <= Self.maximumSkewSeconds else {
            throw AWSError(
                .invalidSignature,
                "Signature \(time < now ? "expired" : "not yet current"): \(timestamp) is more than 15 minutes from "
                    + "\(TimestampFormat.basicText(seconds: now)). Correct the client's clock.")
        }
        self.authorization = authorization
        self.target = target
        self.timestamp = timestamp
        self.headers = headers
    }

    /// Throws unless the key has signed this head with this body.
    package func verify(bodyHash: String, with key: SigningKey) throws(AWSError) {
        guard headers["x-amz-content-sha256"].allSatisfy({ $0 == bodyHash }) else {
            throw AWSError(
                .invalidSignature, "X-Amz-Content-SHA256 must be the hash of the body. Unsigned payloads are refused.")
        }
        let signed = authorization.signedNames.map { (name: $0, values: headers[$0]) }
        let request = CanonicalRequest(method: "POST", path: "/", headers: signed, bodyHash: bodyHash)
        guard key.isValid(authorization.signature, of: request, at: timestamp) else {
            throw AWSError(
                .invalidSignature,
                "The signature does not match. Check the secret access key, and that proxies pass Host on unchanged.")
        }
    }
}
