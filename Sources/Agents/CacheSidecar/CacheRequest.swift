package import ClientAPI
import FoundationEssentials
import SwiftProtobuf

/// The methods of cache_service.proto.
package enum CacheMethod: String, CaseIterable, Sendable {
    case seal = "Seal"
    case open = "Open"

    package var path: String { "/claviger.cache.v1.CacheService/\(rawValue)" }
}

/// A request of either method that is within the sidecar's limits.
package struct CacheRequest: Sendable {
    package static let maximumPlaintextBytes = 1 << 20
    package static let maximumAssociatedBytes = 64 << 10
    /// Of the key's name and the context together, with `entryOverhead` for each entry. It is more than any node
    /// accepts, and bounds what a call of a node keeps after its caller has given up.
    private static let maximumNamingBytes = 16 << 10
    private static let entryOverhead = 32
    /// Leaves room for the header and the tags of the longest message, and for the key's name and the context.
    package static let maximumBytes = maximumPlaintextBytes + maximumAssociatedBytes + (64 << 10)

    /// Empty only for opening.
    package let key: String
    /// The plaintext or the message.
    package let input: [UInt8]
    package let context: [String: String]
    package let associatedData: [UInt8]

    package init(_ method: CacheMethod, bytes: [UInt8]) throws(ClientError) {
        switch method {
        case .seal:
            let request: Claviger_Cache_V1_SealRequest = try Self.decoded(bytes)
            guard !request.key.isEmpty else {
                throw ClientError(.invalidRequest, "Seal requires the name of a key, as placement/tenant/key")
            }
            guard request.plaintext.count <= Self.maximumPlaintextBytes else {
                throw ClientError(
                    .invalidRequest,
                    "a plaintext has at most \(Self.maximumPlaintextBytes) bytes; encrypt a larger one as a stream")
            }
            try self.init(request.plaintext, key: request.key, request.context, request.associatedData)
        case .open:
            let request: Claviger_Cache_V1_OpenRequest = try Self.decoded(bytes)
            try self.init(request.message, key: request.key, request.context, request.associatedData)
        }
    }

    private init(_ input: Data, key: String, _ entries: [Claviger_Cache_V1_ContextEntry], _ associatedData: Data)
        throws(ClientError)
    {
        guard associatedData.count <= Self.maximumAssociatedBytes else {
            throw ClientError(
                .invalidRequest, "associated data has at most \(Self.maximumAssociatedBytes) bytes; pass its hash")
        }
        var namingBytes = key.utf8.count
        for entry in entries { namingBytes += entry.name.utf8.count + entry.value.utf8.count + Self.entryOverhead }
        guard namingBytes <= Self.maximumNamingBytes else {
            throw ClientError(.invalidRequest, "the key's name or the context is longer than a node accepts")
        }
        var context: [String: String] = [:]
        for entry in entries { context[entry.name] = entry.value }
        guard context.count == entries.count else { throw ClientError(.invalidRequest, "the context has a name twice") }
        self.key = key
        self.input = Array(input)
        self.context = context
        self.associatedData = Array(associatedData)
    }

    /// An unknown field is refused, because it could be meant to bind the message to something.
    private static func decoded<Request: Message>(_ bytes: [UInt8]) throws(ClientError) -> Request {
        guard let request = try? Request(serializedBytes: bytes), request.unknownFields.data.isEmpty else {
            throw ClientError(.invalidRequest, "the request is not a \(Request.protoMessageName) of this version")
        }
        return request
    }
}
