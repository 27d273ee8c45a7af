import FederationHarness
package import NIOCore

/// Checks that each request of a connection is answered with an allowed status.
package struct HTTP1StatusCheck {
    private let allowed: Range<Int>
    private var reader = HTTP1AnswerReader()
    private var missing: Int
    private var wrong: String?

    package init(_ allowed: Range<Int>, count: Int) {
        self.allowed = allowed
        missing = count
    }

    /// Whether all answers have come, or a wrong one.
    package var isOver: Bool { missing == 0 || wrong != nil }

    /// What is wrong if the connection ends now.
    package var mistake: String? { wrong ?? (missing > 0 ? "\(missing) unanswered" : nil) }

    /// Takes the next bytes of the connection.
    package mutating func read(_ bytes: ByteBuffer) {
        reader.append(bytes)
        do {
            while !isOver, let answer = try reader.next() {
                missing -= 1
                guard !allowed.contains(answer.status) else { continue }
                // The body of a success may contain a key.
                wrong = "status \(answer.status)" + (answer.status < 400 ? "" : " \(String(buffer: answer.body))")
            }
        } catch {
            wrong = "\(error)"
        }
    }
}
