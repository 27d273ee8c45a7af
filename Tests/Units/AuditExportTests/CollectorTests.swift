import AuditExport
import Files
import NIOHTTP1
import TestSupport
import Testing

@Suite("What the answer of a collector means")
struct CollectorAnswerTests {
    private func answer(
        _ status: Int, _ body: String = "", headers: HTTPHeaders = [:], secrets: [String] = []
    ) -> CollectorAnswer {
        let head = HTTPResponseHead(version: .http1_1, status: .init(statusCode: status), headers: headers)
        return CollectorAnswer(head: head, body: Array(body.utf8), secrets: secrets)
    }

    private func refusal(of answer: CollectorAnswer) -> CollectorRefusal? {
        do {
            _ = try answer.receipt()
            return nil
        } catch {
            return error
        }
    }

    @Test(arguments: [
        "", " \r\n", "OK", "\"Accepted.\"\n", "{}", #"{"text":"Success","code":0}"#, #"{"status":202}"#,
        #"{"status":"ok","error":null}"#, #"{"errors":false}"#, #"{"errors":[]}"#, #"{"errors":0,"error":""}"#,
        #"{"success":true}"#, #"{"status":"200"}"#, #"{"code":"0"}"#,
    ])
    func receipts(body: String) {
        for status in [200, 201, 202, 204] { #expect(refusal(of: answer(status, body)) == nil) }
    }

    @Test(arguments: [
        "not ok", "<html>Sign in</html>", "\u{FEFF} <!doctype html>", "[]", #"{"code":0"#, #"{"code":4}"#,
        #"{"status":503}"#, #"{"status":"Failed"}"#, #"{"errors":true}"#, #"{"errors":["full"]}"#, #"{"errors":2}"#,
        #"{"error":"quota"}"#, #"{"error":{"type":"auth"}}"#, #"{"success":false}"#, #"{"ok":false,"code":0}"#,
        #"{"status":"503"}"#, #"{"code":"4"}"#, #"{"success":"false"}"#, #"{"ok":0}"#,
    ])
    func aGoodStatusWithAnotherBodyIsNoReceipt(body: String) throws {
        let refused = try #require(refusal(of: answer(200, body)))
        #expect(refused.remedy == .none)
    }

    @Test func aWebPageIsKnownByItsTypeUnlessThereIsNoContent() {
        let headers: HTTPHeaders = ["Content-Type": "Text/HTML; charset=utf-8"]
        #expect(refusal(of: answer(200, "OK", headers: headers)) != nil)
        #expect(refusal(of: answer(204, headers: headers)) == nil)
    }

    @Test(
        arguments: [
            ([203, 206, 207, 301, 307, 400, 401, 403, 404, 405, 407, 422, 501], .none), ([413], .smallerBatch),
            ([408, 429, 500, 502, 503, 504, 599], .retry(after: nil)),
        ] as [([Int], CollectorRefusal.Remedy)])
    func otherStatuses(statuses: [Int], remedy: CollectorRefusal.Remedy) {
        for status in statuses { #expect(refusal(of: answer(status, "OK"))?.remedy == remedy, "\(status)") }
    }

    @Test(
        arguments: [("7", 7), ("0", 0), ("-5", 0), ("86400", 60), ("Fri, 31 Dec 2038 23:59:59 GMT", nil)]
            as [(String, Int?)])
    func retryAfter(header: String, seconds: Int?) {
        let pause = seconds.map { Duration.seconds($0) }
        #expect(refusal(of: answer(429, headers: ["Retry-After": header]))?.remedy == .retry(after: pause))
    }

    @Test(arguments: [
        (400, "index is closed", true), (400, "bad token s3cr3t-t0k3n", false), (400, "bad token ...t-t0k3n", false),
        (400, String(repeating: "x", count: 197) + "s3cr3t-t0k3n", false), (401, "czNjcjN0LXQwazNu", false),
        (502, "<h1>Bad Gateway</h1>", false),
    ])
    func aBodyIsQuotedUnlessItMayHaveASecret(status: Int, body: String, isQuoted: Bool) throws {
        let refused = try #require(refusal(of: answer(status, body, secrets: ["", "s3cr3t-t0k3n"])))
        #expect(refused.problem.contains(body.prefix(9)) == isQuoted)
    }

    @Test(arguments: ["ackId", "ackID"])
    func splunksNumberOfABatchIsRead(field: String) throws {
        let receipt = try answer(200, #"{"code":0,"\#(field)":0}"#).receipt()
        #expect(receipt?.acknowledgement == 0)
    }
}

@Suite("The attempts at one batch")
struct BatchAttemptsTests {
    @Test(arguments: [(0, 1), (7, 1), (8, 2), (11, 2), (12, 3), (99, 3)])
    func aBatchHasAtLeastOneLineAndCountsLineFeeds(limit: Int, count: Int) {
        let batch = BatchAttempts(limit: limit).batch(of: ["aaa", "bbb", "ccc"])
        #expect(batch.count == count)
        #expect(batch.body == Array("aaa\nbbb\nccc\n".utf8.prefix(4 * count)))
    }

    @Test(
        arguments: [
            (.none, 2, .giveUp, 1000), (.smallerBatch, 2, .shrink, 400), (.smallerBatch, 1, .recordTooLarge, 1000),
            (.retrySmaller, 1, .retry(after: .seconds(2)), 200),
            (.retry(after: .seconds(1)), 2, .retry(after: .seconds(2)), 1000),
            (.retry(after: .seconds(9)), 2, .retry(after: .seconds(9)), 1000),
        ] as [(CollectorRefusal.Remedy, Int, BatchAttempts.Step, Int)])
    func firstRefusal(remedy: CollectorRefusal.Remedy, records: Int, expected: BatchAttempts.Step, limit: Int) {
        var attempts = BatchAttempts(limit: 1000)
        let step = attempts.step(after: remedy, bytes: 800, records: records, firstPause: .seconds(2))
        #expect(step == expected)
        #expect(attempts.limit == limit)
    }

    @Test func theFifthFailureIsTheLastAndShrinkingCountsAsNone() {
        var attempts = BatchAttempts(limit: 1000)
        var steps: [BatchAttempts.Step] = []
        for _ in 1...5 {
            _ = attempts.step(after: .smallerBatch, bytes: 800, records: 2, firstPause: .seconds(1))
            steps.append(attempts.step(after: .retry(after: nil), bytes: 400, records: 2, firstPause: .seconds(1)))
        }
        let retries = [1, 2, 4, 8].map { (seconds: Int) in BatchAttempts.Step.retry(after: .seconds(seconds)) }
        #expect(steps == retries + [.giveUp])
    }
}

@Suite("The settings of a collector")
struct CollectorSettingsTests {
    @Test(
        arguments: [
            ("/services/collector", "/services/collector/ack"), ("/services/collector/raw", "/services/collector/ack"),
            ("/hec/services/collector/event?a=b&channel=7", "/hec/services/collector/ack?channel=7"),
            ("/services/collectors", nil), ("/ingest?to=/services/collector", nil),
        ] as [(String, String?)])
    func splunkIsKnownByItsPath(path: String, acknowledgementPath: String?) throws {
        let splunk = SplunkCollector(try CollectorURL("https://collector.example" + path))
        #expect(splunk?.acknowledgementPath == acknowledgementPath)
        #expect((splunk?.channel == nil) == (acknowledgementPath == nil || path.contains("channel=")))
    }

    @Test func messagesShowNoPartOfAURLThatMayBeASecret() throws {
        let url = try CollectorURL("https://collector.example/v1/0123456789abcdef?key=hunter2")
        #expect(url.description == "https://collector.example")
        #expect(url.secrets == ["hunter2", "0123456789abcdef"])
    }

    @Test(arguments: [
        "hunter2", "X Key: hunter2", ": hunter2", "Host: hunter2", "Content-Length: hunter2", "X-Key: hunter2\u{1}",
        "Authorization: hunter2",
    ])
    func aBadHeaderIsRefusedAndNotQuoted(line: String) throws {
        let folder = try TemporaryFolder()
        try PrivateFile.write("\u{FEFF}t0k3n\r\n", to: folder.path + "/token")
        try PrivateFile.write("X-Tenant: 7\r\n\r\n", to: folder.path + "/headers")
        let credentials = CollectorCredentials(
            tokenFile: folder.path + "/token", headerFile: folder.path + "/headers", scheme: "Bearer")
        #expect(try credentials.headers() == ["X-Tenant": "7", "authorization": "Bearer t0k3n"])

        try PrivateFile.write(line, to: folder.path + "/headers", replacing: true)
        let error = try #require(throws: LocatedError.self) { try credentials.headers() }
        #expect(error.description.hasPrefix(folder.path + "/headers"))
        #expect(!error.description.contains("hunter2"))
    }
}
