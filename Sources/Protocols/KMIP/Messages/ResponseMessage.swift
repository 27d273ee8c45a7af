package import TTLV

/// Collects the answers to a request's items, and keeps them within the size that the client accepts.
package struct ResponseMessage: Sendable {
    private struct Answer {
        /// Nil if the whole message has failed.
        let request: RequestMessage.Item?
        let outcome: Result<[TTLVItem], KMIPFailure>
        /// A failure can do without its Result Message.
        var hasMessage = true
    }

    /// It holds for clients that set no limit, or a higher one. It is enough for about 350,000 identifiers.
    static let maximumSize = 16 << 20
    private static let tooLarge = KMIPFailure(.responseTooLarge, "the operation ran, but its answer is too large")
    private static let full = KMIPFailure(.responseTooLarge, "the response has no room for all items")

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
        switch outcome {
        case .success where size <= limit: return true
        case .success: replaceLast(with: Self.tooLarge)
        case .failure(let failure) where size > limit: replaceLast(with: failure)
        case .failure: break
        }
        return false
    }

    /// Whether at least a failure of the item fits. If not, the item must not run, as the client would not learn of it.
    func hasRoom(for item: RequestMessage.Item) -> Bool {
        batchItem(for: Answer(request: item, outcome: .failure(Self.full), hasMessage: false)).encodedSize <= room
    }

    /// Ends a batch that has items left, for which there is no room. The last answer gives way to the failure.
    mutating func endForLackOfRoom() {
        switch answers.last?.outcome {
        case .success?, .failure(Self.tooLarge)?: replaceLast(with: Self.tooLarge)
        case .failure?, nil: replaceLast(with: Self.full)
        }
    }

    /// The message, with a Time Stamp in seconds since 1970. It exceeds the client's limit only if that has no room
    /// for a single failure.
    package func encoded(at time: Int64) -> [UInt8] { Self.message(of: encodedItems, in: version, at: time).encoded }

    private mutating func append(_ answer: Answer) {
        let item = batchItem(for: answer)
        answers.append(answer)
        encodedItems.append(item)
        size += item.encodedSize
    }

    private mutating func removeLast() -> Answer? {
        size -= encodedItems.popLast()?.encodedSize ?? 0
        return answers.popLast()
    }

    /// The failure loses its message if that does not fit.
    private mutating func replaceLast(with failure: KMIPFailure) {
        guard let replaced = removeLast() else { return }
        var answer = Answer(request: replaced.request, outcome: .failure(failure))
        answer.hasMessage = batchItem(for: answer).encodedSize <= room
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
            let omitsData = version >= .v20 && answer.request?.isEphemeral == true
            fields.append(.enumeration(KMIPResultStatus.success))
            fields.append(
                TTLVItem(.responsePayload, .structure(omitsData ? payload.filter { $0.tag != .data } : payload)))
        case .failure(let failure):
            fields.append(.enumeration(KMIPResultStatus.operationFailed))
            fields.append(.enumeration(failure.reason(in: version)))
            if answer.hasMessage { fields.append(.text(.resultMessage, failure.message)) }
        }
        return .structure(.batchItem, fields)
    }

    private static func message(of items: [TTLVItem], in version: KMIPVersion, at time: Int64) -> TTLVItem {
        let header = TTLVItem.structure(
            .responseHeader, [version.item, .dateTime(.timeStamp, time), .integer(.batchCount, Int32(items.count))])
        return TTLVItem(.responseMessage, .structure([header] + items))
    }
}
