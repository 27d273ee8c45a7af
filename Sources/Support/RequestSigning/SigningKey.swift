import Bytes
import Crypto

/// The day, region and service for which a signature counts.
package struct SigningScope: Hashable, Sendable {
    static let terminator = "aws4_request"

    /// As `20261220`.
    package let day: String
    package let region: String
    package let service: String

    package init(day: String, region: String, service: String) {
        self.day = day
        self.region = region
        self.service = service
    }

    var parts: [String] { [day, region, service, Self.terminator] }
}

/// The key of Signature Version 4 for one scope. It does not reveal the secret, and can be kept for its day.
package struct SigningKey: Sendable {
    static let algorithm = "AWS4-HMAC-SHA256"

    package let scope: SigningScope
    private let scopeText: String
    /// Has taken in the key and nothing else. Each signature starts from a copy.
    private let keyed: HMAC<SHA256>

    package init(secret: some Sequence<UInt8>, scope: SigningScope) {
        self.scope = scope
        scopeText = scope.parts.joined(separator: "/")
        let key = scope.parts.reduce(SymmetricKey(data: Array("AWS4".utf8) + secret)) {
            SymmetricKey(data: HMAC<SHA256>.authenticationCode(for: Array($1.utf8), using: $0))
        }
        keyed = HMAC(key: key)
    }

    /// The value of the `Authorization` header. `timestamp` is that of `X-Amz-Date`.
    package func authorization(of request: CanonicalRequest, at timestamp: String, accessKey: String) -> String {
        let signature = code(of: request, at: timestamp).withUnsafeBytes { Hexadecimal.encode($0) }
        return "\(Self.algorithm) Credential=\(accessKey)/\(scopeText), "
            + "SignedHeaders=\(request.signedNames.joined(separator: ";")), Signature=\(signature)"
    }

    /// Compares in constant time, as the library's `==` on authentication codes does.
    package func isValid(_ signature: [UInt8], of request: CanonicalRequest, at timestamp: String) -> Bool {
        code(of: request, at: timestamp) == signature
    }

    private func code(of request: CanonicalRequest, at timestamp: String) -> HMAC<SHA256>.MAC {
        var mac = keyed
        mac.update(
            data: Array("\(Self.algorithm)\n\(timestamp)\n\(scopeText)\n\(CanonicalRequest.hash(request.bytes))".utf8))
        return mac.finalize()
    }
}
