package import ClientAPI
import Crypto
package import NIOCore

/// A message of any length that is to be signed or verified. A short one goes to the node. A long one is hashed here,
/// in constant memory.
package struct SignedMessage: Sendable {
    /// The longest message that goes to a node, in bytes. It leaves room in a call for a signature and a context.
    package static let limit = 1_000_000

    /// The message, or its digest. Where the key's hash could not be learned, one digest of each hash.
    private let inputs: [[UInt8]]
    private let key: Claviger_V1_KeyReference
    private var options: Claviger_V1_SignatureOptions
    private let client: FailoverClient
    private let timeout: TimeAmount?

    /// Reads the message. `next` returns its parts, and nil at its end. Throws what `next` throws, or a `ClientError`.
    package init(
        key: Claviger_V1_KeyReference, options: Claviger_V1_SignatureOptions, client: FailoverClient,
        timeout: TimeAmount? = nil, next: () async throws -> [UInt8]?
    ) async throws {
        self.key = key
        self.options = options
        self.client = client
        self.timeout = timeout
        var head: [UInt8] = []
        while head.count <= Self.limit, let part = try await next() { head += part }
        guard head.count > Self.limit else {
            inputs = [head]
            return
        }
        guard !options.isDigest else {
            throw ClientError(.invalidRequest, "a digest has 32, 48 or 64 raw bytes, and this is the message itself")
        }
        var hashers = try await Self.hashers(for: key, named: options.hash, client: client, timeout: timeout)
        var part: [UInt8]? = head
        while let bytes = part {
            try Task.checkCancellation()
            for place in hashers.indices { bytes.withUnsafeBytes { hashers[place].update(bufferPointer: $0) } }
            part = try await next()
        }
        inputs = hashers.map { Self.digest(of: $0) }
        self.options.isDigest = true
    }

    /// The signature by the key's primary version.
    package func sign() async throws(ClientError) -> Claviger_V1_OutputResponse {
        try await send { input throws(ClientError) in
            try await client.sign(input, key: key, options: options, timeout: timeout)
        }
    }

    /// What the node says of a signature.
    package func verify(_ signature: [UInt8]) async throws(ClientError) -> Claviger_V1_VerifyResponse {
        try await send { input throws(ClientError) in
            try await client.verify(signature: signature, of: input, key: key, options: options, timeout: timeout)
        }
    }

    /// A node refuses a digest that is not as long as the key's hash, so of several it takes only the right one.
    private func send<Answer>(_ call: ([UInt8]) async throws(ClientError) -> Answer) async throws(ClientError) -> Answer
    {
        var refusals: [ClientError] = []
        for input in inputs {
            do throws(ClientError) {
                return try await call(input)
            } catch {
                guard error.code == .invalidRequest else { throw error }
                refusals.append(error)
            }
        }
        throw refusals[0]
    }

    private static func digest(of hasher: some HashFunction) -> [UInt8] { Array(hasher.finalize()) }

    private static func hashers(
        for key: Claviger_V1_KeyReference, named hash: String, client: FailoverClient, timeout: TimeAmount?
    ) async throws(ClientError) -> [any HashFunction] {
        switch hash.lowercased() {
        case "sha256": return [SHA256()]
        case "sha384": return [SHA384()]
        case "sha512": return [SHA512()]
        case "": break
        default: throw ClientError(.invalidRequest, "the hash is one of sha256, sha384, sha512")
        }
        let algorithm: String
        do throws(ClientError) {
            algorithm = try await client.publicKey(key, timeout: timeout).algorithm
        } catch {
            // Signing needs no right to the public key, and verifying no usable primary version.
            guard error.code == .permissionDenied || error.code == .invalidKeyState else { throw error }
            return [SHA256(), SHA384(), SHA512()]
        }
        guard algorithm != "ed25519", !algorithm.hasPrefix("ml-dsa") else {
            throw ClientError(
                .invalidRequest,
                "\(algorithm) signs the message itself, which may have up to \(limit) bytes: sign a file with its "
                    + "checksum, as sha256sum prints it, or use a key of ECDSA or RSA")
        }
        if algorithm == "ecdsa-p384" { return [SHA384()] }
        if algorithm == "ecdsa-p521" { return [SHA512()] }
        return [SHA256()]
    }
}
