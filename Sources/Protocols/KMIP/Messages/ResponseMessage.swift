package import TTLV

/// Collects the answers to a request's items, and keeps them within the size that the client accepts.
package struct ResponseMessage: Sendable {
    private struct Answer {
        /// Nil if the whole message has failed.
        let request: RequestMessage.Item?
        var outcome: Result<[TTLVItem], KMIPFailure>
    }

    /// It holds for clients that set no limit, or a higher one. It is enough for about 350,000 identifiers.
    static let maximumSize = 16 << 20
    private static let tooLarge = KMIPFailure(.responseTooLarge, "the operation ran, but its answer is too large")

    private let version: KMIPVersion
    /// The most bytes that all batch items may have together.
    private let limit: Int
    private var answers: [Answer] = []
    private var encodedItems: [TTLVItem] = []
    private var size = 0

    package init(to request: RequestMessage) {
        self.init(version: request.version, maximumSize: min(request.maximumResponseSize ?? .max, Self.maximumSize))
    }

    /// The response to a message of which nothing was done.
    package init(refusing message: [UInt8], with failure: KMIPFailure) {
        self.init(version: RequestMessage.version(toRefuse: message), maximumSize: Self.maximumSize)
        append(Answer(request: nil, outcome: .failure(failure)))
    }

    private init(version: KMIPVersion, maximumSize: Int) {
        self.version = version
        limit = maximumSize - Self.message(of: [], in: version, at: 0).encodedSize
    }

    /// The number of bytes that further answers may have.
    var room: Int { max(0, limit - size) }

    /// Adds the outcome of the next item, and returns whether the client is told of a success.
    @discardableResult
    package mutating func add(_ outcome: Result<[TTLVItem], KMIPFailure>, for item: RequestMessage.Item) -> Bool {
        append(Answer(request: item, outcome: outcome))
        guard case .success = outcome else { return false }
        guard size > limit else { return true }
        replaceLast(with: Self.tooLarge)
        return false
    }

    /// Whether not even failures have room any more, so that no further item may run.
    package var isFull: Bool { size >= limit }

    /// The message, with a Time Stamp in seconds since 1970. It exceeds the client's limit only if that has no room
    /// for a single failure.
    package func encoded(at time: Int64) -> [UInt8] {
        var fitting = self
        while fitting.size > limit, fitting.answers.count > 1 {
            fitting.removeLast()
            fitting.replaceLast(with: Self.tooLarge)
        }
        if fitting.size > limit { fitting.replaceLast(with: Self.tooLarge) }
        return Self.message(of: fitting.encodedItems, in: version, at: time).encoded
    }

    private mutating func append(_ answer: Answer) {
        let item = batchItem(for: answer)
        answers.append(answer)
        encodedItems.append(item)
        size += item.encodedSize
    }

    @discardableResult
    private mutating func removeLast() -> Answer? {
        size -= encodedItems.popLast()?.encodedSize ?? 0
        return answers.popLast()
    }

    private mutating func replaceLast(with failure: KMIPFailure) {
        guard var answer = removeLast() else { return }
        answer.outcome = .failure(failure)
        append(answer)
    }

    /// Some clients read the fields in sequence, so their order is that of the specification.
    private func batchItem(for answer: Answer) -> TTLVItem {
        var fields: [TTLVItem?] = [
            answer.request.map { TTLVItem(.operation, .enumeration($0.operation)) },
            answer.request?.id.map { .bytes(.uniqueBatchItemID, $0) },
        ]
        switch answer.outcome {
        case .success(let payload):
            let isOmitted = version >= .v20 && answer.request?.isEphemeral == true
            fields.append(.enumeration(KMIPResultStatus.success))
            fields.append(isOmitted ? nil : TTLVItem(.responsePayload, .structure(payload)))
        case .failure(let failure):
            fields.append(.enumeration(KMIPResultStatus.operationFailed))
            fields.append(.enumeration(failure.reason(in: version)))
            fields.append(.text(.resultMessage, failure.message))
        }
        return .structure(.batchItem, fields)
    }

    private static func message(of items: [TTLVItem], in version: KMIPVersion, at time: Int64) -> TTLVItem {
        let header = TTLVItem.structure(
            .responseHeader, [version.item, .dateTime(.timeStamp, time), .integer(.batchCount, Int32(items.count))])
        return TTLVItem(.responseMessage, .structure([header] + items))
    }
}
