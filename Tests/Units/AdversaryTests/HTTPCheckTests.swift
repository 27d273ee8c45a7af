import Adversary
import NIOCore
import Testing

@Suite("Judging the HTTP port")
struct HTTPCheckTests {
    private static let refusal = "HTTP/1.1 400 Bad Request\r\nContent-Length: 4\r\nx: y\r\n\r\n\r\n\r\n"

    private func mistake(in text: String, piece: Int = 1000) -> String? {
        var check = HTTP1StatusCheck(400..<500, count: 2)
        var rest = ByteBuffer(string: text)
        while rest.readableBytes > 0, let bytes = rest.readSlice(length: min(piece, rest.readableBytes)) {
            check.read(bytes)
        }
        return check.mistake
    }

    @Test("Answers are found wherever the bytes are cut", arguments: [1, 2, 7, 56, 1000])
    func cuts(size: Int) {
        #expect(mistake(in: Self.refusal + Self.refusal, piece: size) == nil)
    }

    @Test("A success, a missing answer and an answer without a length are mistakes")
    func mistakes() {
        #expect(mistake(in: Self.refusal + "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}") == "status 200")
        #expect(mistake(in: Self.refusal + Self.refusal.dropLast()) == "1 unanswered")
        #expect(mistake(in: Self.refusal + "HTTP/1.1 400 Bad Request\r\n\r\n") != nil)
    }

    @Test("Failed authentications must leave a record, and at most one a minute")
    func audit() {
        #expect(AuditGrowth(records: 0, within: .seconds(59)).broken != nil)
        #expect(AuditGrowth(records: 1, within: .seconds(59)).broken == nil)
        #expect(AuditGrowth(records: 2, within: .seconds(59)).broken != nil)
        #expect(AuditGrowth(records: 2, within: .seconds(61)).broken == nil)
    }
}
