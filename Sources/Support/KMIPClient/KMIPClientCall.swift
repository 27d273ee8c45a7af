package import TTLV

/// A request with one batch item, and the reading of its response.
package struct KMIPClientCall: Sendable {
    /// What a server has answered.
    package enum Outcome: Hashable, Sendable {
        /// The Response Payload, which is empty if the server has sent none.
        case success(TTLVItem)
        /// The reason is nil if the server has given none, or one of its own. The Result Message is left out, because
        /// it may quote the request.
        case failure(KMIPResultReason?)
    }

    package let operation: KMIPOperation
    /// The whole Request Message.
    package let message: TTLVItem

    package init(_ operation: KMIPOperation, in version: KMIPVersion = .v14, _ payload: [TTLVItem?]) {
        self.operation = operation
        message = .structure(
            .requestMessage,
            [
                .structure(.requestHeader, [version.item, .integer(.batchCount, 1)]),
                .structure(.batchItem, [.enumeration(operation), .structure(.requestPayload, payload)]),
            ])
    }

    /// Reads the Response Message to this call.
    package func outcome(of response: TTLVItem) throws(TTLVError) -> Outcome {
        let item = try response.required(.batchItem)
        guard try item.required(.resultStatus).enumeration(as: KMIPResultStatus.self) == .success else {
            return .failure(try item.optional(.resultReason).map(Self.reason) ?? nil)
        }
        // A server that could not read the request names no operation, but then it has not succeeded either.
        guard try item.required(.operation).enumeration() == operation.rawValue else {
            throw .malformed("answers another operation", offset: 0)
        }
        return .success(try item.optional(.responsePayload) ?? .structure(.responsePayload, []))
    }

    private static func reason(_ item: TTLVItem) throws(TTLVError) -> KMIPResultReason? {
        KMIPResultReason(rawValue: try item.enumeration())
    }
}
