import HTTPServer
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@Suite(.timeLimit(.minutes(2))) struct MethodTests {
    private static let list = "LIST /a HTTP/1.1\r\nhost: a\r\n\r\n"
    /// Looks like the end of a chunked body, and a request behind it.
    private static let decoy = "0\r\n\r\n" + list

    /// Describes the requests that the decoder finds in these reads. An error ends the list.
    private func requests(in reads: [ArraySlice<UInt8>]) throws -> [String] {
        let rewriter = MethodRewriter()
        let channel = EmbeddedChannel(handlers: [
            rewriter, ByteToMessageHandler(HTTPRequestDecoder()), MethodRewriter.Restorer(for: rewriter),
        ])
        let isValid = reads.allSatisfy { (try? channel.writeInbound(ByteBuffer(bytes: $0))) != nil }
        var found: [String] = []
        var current = ""
        while let part = try channel.readInbound(as: HTTPServerRequestPart.self) {
            switch part {
            case .head(let head): current = "\(head.method.rawValue) \(head.uri) "
            case .body(let bytes): current += String(buffer: bytes)
            case .end: found.append(current)
            }
        }
        _ = try? channel.finish()
        return found + (isValid ? [] : ["error"])
    }

    private static let streams: [(text: String, expected: [String])] = [
        (list + list + get("/b") + list, ["LIST /a ", "LIST /a ", "GET /b ", "LIST /a "]),
        ("\r\n\r\n" + list + "\r\n" + list, ["LIST /a ", "LIST /a "]),
        (
            post("/b", headers: "content-length: \(list.utf8.count)\r\n") + list + list,
            ["POST /b \(list)", "LIST /a "]
        ),
        (post("/b", headers: "content-length: 004  \r\n") + "LIST" + list, ["POST /b LIST", "LIST /a "]),
        (post("/b", headers: "content-length: 0\r\n") + list, ["POST /b ", "LIST /a "]),
        (
            post("/b", headers: "transfer-encoding: chunked\r\n") + "\(String(decoy.utf8.count, radix: 16));x=y\r\n"
                + decoy + "\r\n4\r\nLIST\r\n0\r\nLIST: 1\r\n\r\n" + list,
            ["POST /b \(decoy)LIST", "LIST /a "]
        ),
        (
            "LIST /LIST HTTP/1.1\r\nLIST: LIST\r\ncontent-length: 5\r\n\r\nLIST " + list,
            ["LIST /LIST LIST ", "LIST /a "]
        ),
        (
            "LINK /b HTTP/1.1\r\n\r\nLISTS /c HTTP/1.1\r\n\r\nM-SEARCH * HTTP/1.1\r\n\r\n",
            ["LINK /b ", "LISTS /c ", "MSEARCH * "]
        ),
        (list + "list /a HTTP/1.1\r\n\r\n", ["LIST /a ", "error"]),
        ("LI\r\nST /a HTTP/1.1\r\n\r\n", ["error"]),
        ("LIST_PARAMETER /a RTSP/1.0\r\n\r\n", ["error"]),
        (String(repeating: "L", count: 21), ["error"]),
    ]

    @Test(arguments: streams)
    func `a method is replaced only where a request begins, however the bytes arrive`(text: String, expected: [String])
        throws
    {
        let bytes = Array(text.utf8)
        for cut in 0...bytes.count {
            #expect(try requests(in: [bytes[..<cut], bytes[cut...]]) == expected, "cut at \(cut)")
        }
        let singleBytes = bytes.indices.map { bytes[$0...$0] }
        #expect(try requests(in: singleBytes) == expected)
    }

    @Test func `a service sees LIST, also behind a request that waits`() async throws {
        let text = try await TestServer().exchange(get("/sleep?20") + Self.list + get("/b", headers: closeHeader))
        let answers = text.matches(of: /slept|[A-Z]+ \/\w/).map { String($0.0) }
        #expect(answers == ["slept", "LIST /a", "GET /b"])
    }
}
