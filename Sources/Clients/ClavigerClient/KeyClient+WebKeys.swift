public import ClientAPI
import ClientSigning

extension KeyClient {
    /// The primary version as a JWK. A signer puts its `id` into the token's header and signs with its `version`.
    ///
    /// - Parameter algorithm: the `alg` of an RSA key, which is PS256 without it.
    public func webKey(_ key: KeyReference, algorithm: String? = nil) async throws(ClientError) -> JSONWebKey {
        JSONWebKey(key: try WebKey(await client.publicKey(key.message, timeout: limit), algorithm: algorithm))
    }

    /// Every version that verifies, newest first.
    public func webKeySet(_ key: KeyReference, algorithm: String? = nil) async throws(ClientError) -> JSONWebKeySet {
        let answers = try await client.publicKeys(key.message, timeout: limit)
        return JSONWebKeySet(keys: try WebKey.set(of: answers, algorithm: algorithm).map { JSONWebKey(key: $0) })
    }
}

/// The public half of a version. It encodes as a JWK.
public struct JSONWebKey: Hashable, Sendable, Encodable {
    fileprivate let key: WebKey

    /// The `kid`, which is the key's thumbprint (RFC 7638).
    public var id: String { key.id }
    /// The `alg`; nil for a key that does not sign.
    public var algorithm: String? { key.algorithm }
    public var version: UInt32 { key.version }

    public func encode(to encoder: any Encoder) throws { try key.encode(to: encoder) }
}

/// The versions of a key. It encodes as a JWK set.
public struct JSONWebKeySet: Hashable, Sendable, Encodable {
    public let keys: [JSONWebKey]
}
