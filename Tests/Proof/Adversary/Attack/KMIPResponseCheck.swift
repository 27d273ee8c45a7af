package import NIOCore
import TTLV

/// Judges the answers to the requests of one connection.
protocol AnswerCheck {
    /// Whether all answers have come, or a wrong one.
    var isOver: Bool { get }
    /// What is wrong if the connection ends now.
    var mistake: String? { get }

    mutating func read(_ bytes: ByteBuffer)
}

extension HTTP1StatusCheck: AnswerCheck {}

/// Checks that each KMIP message of a connection gets a well-formed response in which nothing has succeeded.
package struct KMIPResponseCheck: AnswerCheck {
    private var received = ByteBuffer()
    private var missing: Int
    private var wrong: String?

    package init(count: Int) { missing = count }

    package var isOver: Bool { missing == 0 || wrong != nil }
    package var mistake: String? { wrong ?? (missing > 0 ? "\(missing) unanswered" : nil) }

    /// Takes the next bytes of the connection.
    package mutating func read(_ bytes: ByteBuffer) {
        received.writeImmutableBuffer(bytes)
        do {
            while !isOver, let response = try nextResponse() {
                missing -= 1
                let statuses = try response.all(.batchItem).map {
                    try $0.required(.resultStatus).enumeration(as: KMIPResultStatus.self)
                }
                if statuses.isEmpty || statuses.contains(.success) { wrong = "a response that refuses nothing" }
            }
        } catch {
            wrong = "\(error)"
        }
    }

    private mutating func nextResponse() throws -> TTLVItem? {
        let length = try TTLVItem.messageLength(startingWith: received.readableBytesView, tag: .responseMessage)
        return try length.flatMap { received.readBytes(length: $0) }.map { try TTLVItem(parsing: $0) }
    }
}
