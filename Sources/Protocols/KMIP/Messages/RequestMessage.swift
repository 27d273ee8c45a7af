package import TTLV
import TraceContext

/// A request whose header is valid. The payloads of its items are not yet decoded.
package struct RequestMessage: Sendable {
    /// One batch item.
    package struct Item: Sendable {
        /// It may be a number that no version defines.
        let operation: UInt32
        /// The Unique Batch Item ID, which the answer repeats.
        let id: [UInt8]?
        /// Whether the client wants no Data in the answer.
        let isEphemeral: Bool
        let hasCriticalExtension: Bool
        var payload: TTLVItem

        init(_ item: TTLVItem) throws {
            operation = try item.required(.operation).enumeration()
            id = try item.optional(.uniqueBatchItemID)?.bytes()
            isEphemeral = try item.optional(.ephemeral)?.boolean() ?? false
            hasCriticalExtension = try item.all(.messageExtension).contains {
                try $0.required(.criticalityIndicator).boolean()
            }
            payload = try item.optional(.requestPayload) ?? .structure(.requestPayload, [])
            guard id?.count ?? 0 <= RequestMessage.maximumItemIDBytes else {
                throw KMIPFailure(
                    .invalidMessage, "a Unique Batch Item ID has more than \(RequestMessage.maximumItemIDBytes) bytes")
            }
        }
    }

    static let maximumItems = 64
    static let maximumItemIDBytes = 1024
    /// The value Mandatory of the Asynchronous Indicator, which is an Enumeration in KMIP 2.0.
    private static let mandatory: UInt32 = 1

    package let version: KMIPVersion
    /// There is at least one.
    package let items: [Item]
    /// Nil if the client has set no limit.
    let maximumResponseSize: Int?
    let onError: KMIPBatchErrorOption
    /// The Client Correlation Value, if it is a `traceparent`. Clients put other texts there too, which is no error.
    let traceParent: TraceParent?
    private let mustBeAsynchronous: Bool

    /// The header's credentials and time stamp are ignored, because only the certificate says who calls.
    package init(parsing bytes: [UInt8]) throws {
        let message = try TTLVItem(parsing: bytes)
        guard message.tag == .requestMessage else { throw KMIPFailure(.invalidMessage, "this is no Request Message") }
        let header = try message.required(.requestHeader)
        version = try KMIPVersion(header.required(.protocolVersion))
        guard KMIPVersion.known.contains(version) else {
            throw KMIPFailure(.invalidMessage, "KMIP \(version) is not supported: use 1.0 to 1.4, or 2.0")
        }
        let batch = try message.all(.batchItem)
        guard try header.required(.batchCount).integer() == batch.count else {
            throw KMIPFailure(.invalidMessage, "Batch Count is not the number of batch items, which is \(batch.count)")
        }
        guard (1...Self.maximumItems).contains(batch.count) else {
            throw KMIPFailure(.invalidMessage, "a message must have 1 to \(Self.maximumItems) batch items")
        }
        items = try batch.map(Item.init)
        let size = try header.optional(.maximumResponseSize)?.integer() ?? 0
        maximumResponseSize = size > 0 ? Int(size) : nil
        onError =
            try header.optional(.batchErrorContinuationOption)?.enumeration(as: KMIPBatchErrorOption.self) ?? .stop
        let correlation = try? header.optional(.clientCorrelationValue)?.text()
        traceParent = correlation.flatMap { TraceParent($0) }
        mustBeAsynchronous =
            try header.optional(.asynchronousIndicator)
            == TTLVItem(.asynchronousIndicator, .enumeration(Self.mandatory))
    }

    /// Why no item of the message may run; nil if they may.
    var obstacle: KMIPFailure? {
        if onError == .undo {
            return .unsupported("Undo", instead: "nothing was done, so repeat with Stop or Continue")
        }
        return mustBeAsynchronous ? .unsupported("an asynchronous answer", instead: "allow a synchronous one") : nil
    }

    /// The version in which to refuse bytes that may be no valid message: the newest one that their sender can read.
    package static func version(toRefuse bytes: [UInt8]) -> KMIPVersion {
        // The Protocol Version is the first item of the header, which is the first item of the message.
        let field = Array(bytes.dropFirst(2 * TTLVItem.headerSize).prefix(KMIPVersion.v10.item.encodedSize))
        guard let named = try? KMIPVersion(TTLVItem(parsing: field)) else { return .v10 }
        return KMIPVersion.known.first { $0 <= named } ?? .v10
    }
}
