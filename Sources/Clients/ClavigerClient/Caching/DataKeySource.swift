package import ClientAPI
import FoundationEssentials
package import NIOCore
package import StreamEncryption

/// The data key that a message needs.
package struct DataKeyRequest: Sendable {
    /// The key's name. For opening it may be empty, which accepts any key.
    package let key: String
    package let context: [String: String]
    /// That of the message which is to be opened. Nil asks for a new data key.
    package let wrappedDataKey: [UInt8]?

    /// Equal for requests that may share an entry. It has bytes, because Swift takes texts for equal that nodes and
    /// policies tell apart.
    var entryID: [UInt8] {
        var bytes: [UInt8] = [wrappedDataKey == nil ? 0 : 1]
        bytes.reserveCapacity(256)
        Self.append(wrappedDataKey ?? [], to: &bytes)
        Self.append(key.utf8, to: &bytes)
        for (name, value) in context.sorted(by: { $0.key < $1.key }) {
            Self.append(name.utf8, to: &bytes)
            Self.append(value.utf8, to: &bytes)
        }
        return bytes
    }

    /// Whether an `entryID` is that of an entry for sealing.
    static func isForSealing(_ entryID: [UInt8]) -> Bool { entryID.first == 0 }

    private static func append(_ field: some Collection<UInt8>, to bytes: inout [UInt8]) {
        withUnsafeBytes(of: field.count) { bytes.append(contentsOf: $0) }
        bytes.append(contentsOf: field)
    }
}

/// A data key, and what the node allows a cache to do with it.
package struct IssuedDataKey: Sendable {
    package let key: MessageKey
    /// Its age is zero where the key's policy allows no caching, and from nodes before 0.3.
    package let bounds: Claviger_V1_CacheBounds

    package init(_ key: MessageKey, bounds: Claviger_V1_CacheBounds) {
        self.key = key
        self.bounds = bounds
    }
}

/// Where a cache gets its data keys.
package protocol DataKeySource: Sendable {
    /// Makes one call. Without `isForCache`, the call's audit record does not say that the data key is cached.
    func dataKey(for request: DataKeyRequest, isForCache: Bool) async throws(ClientError) -> IssuedDataKey
}

/// Asks the holders of the key.
package struct FederationDataKeys: DataKeySource {
    private let client: ClientAPI.FailoverClient
    private let timeout: TimeAmount?

    /// - Parameter timeout: nil for the client's own.
    package init(client: ClientAPI.FailoverClient, timeout: TimeAmount? = nil) {
        self.client = client
        self.timeout = timeout
    }

    package func dataKey(for request: DataKeyRequest, isForCache: Bool) async throws(ClientError) -> IssuedDataKey {
        guard let wrapped = request.wrappedDataKey else { return try await generate(request, isForCache: isForCache) }
        let answer = try await client.decrypt(
            ciphertext: wrapped, context: request.context, key: request.key, isForCache: isForCache, timeout: timeout)
        do {
            return IssuedDataKey(
                try MessageKey(dataKey: answer.plaintext, wrappedDataKey: wrapped), bounds: answer.cache)
        } catch {
            throw ClientError(error)
        }
    }

    private func generate(_ request: DataKeyRequest, isForCache: Bool) async throws(ClientError) -> IssuedDataKey {
        var key = Claviger_V1_KeyReference()
        key.name = request.key
        key.context = ClientAPI.FailoverClient.entries(request.context)
        let answer = try await client.dataKey(
            key, length: UInt32(StreamCipher.keySize), isForCache: isForCache, timeout: timeout)
        do {
            let made = try MessageKey(dataKey: answer.plaintext, wrappedDataKey: Array(answer.ciphertext))
            return IssuedDataKey(made, bounds: answer.cache)
        } catch {
            throw ClientError(.internalError, "the node's data key cannot be used: \(error)")
        }
    }
}
