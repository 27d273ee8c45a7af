package import Administration
package import AuditFormats
import FileFollowing
import Files
import HTTPClient
import NIOHTTP1
import NIOSSL
import Retrying

/// A collector that gets batches of lines by POST. A batch counts when the collector has answered it with a receipt.
package final class HTTPSDestination: AuditDestination {
    package static let defaultBatchLimit = 512 << 10
    /// How long Splunk may take to index a batch.
    private static let indexingPatience = Duration.seconds(300)
    /// How long deliveries share a connection and its certificates. A handshake for each would add to the audit RPO.
    private static let sessionLength = Duration.seconds(5)

    private let url: CollectorURL
    private let format: AuditFormat
    private let tls: CollectorTLS?
    private let credentials: CollectorCredentials
    private let files = FileMemory(report: FileNews.tell)
    private let splunk: SplunkCollector?
    /// The most bytes of a request with more than one record. An answer 413 lowers it for the rest of the run.
    private var batchLimit: Int
    private var session: (connections: HTTPConnections, end: ContinuousClock.Instant)?

    package init(
        _ url: CollectorURL, format: AuditFormat, tls: CollectorTLS, tokenFile: String?, headerFile: String?,
        batchLimit: Int
    ) throws {
        let splunk = SplunkCollector(url)
        self.url = url
        self.format = format
        self.tls = url.usesTLS ? tls : nil
        self.splunk = splunk
        self.batchLimit = batchLimit
        credentials = CollectorCredentials(
            tokenFile: tokenFile, headerFile: headerFile, scheme: splunk == nil ? "Bearer" : "Splunk")
        _ = try self.tls?.context()
        _ = try credentials.headers(in: files)
    }

    package func deliver(_ records: [ExportedRecord]) async throws {
        var rest = records[...]
        do {
            let connections = try currentConnections()
            while !rest.isEmpty { rest = rest.dropFirst(try await deliverBatch(from: rest, over: connections)) }
        } catch {
            session = nil
            let problem = (error as? CollectorRefusal)?.problem ?? "\(error)"
            throw DeliveryFailure(
                description: "the collector at \(url) did not acknowledge the records: \(problem)",
                receivedThrough: records.dropLast(rest.count).last?.sequence)
        }
    }

    private func currentConnections() throws -> HTTPConnections {
        if let session, .now < session.end { return session.connections }
        let connections = HTTPConnections(endpoint: url, tls: try tls?.context(), requiresCloseNotify: false)
        session = (connections, .now + Self.sessionLength)
        return connections
    }

    /// Delivers the first records, and returns how many.
    private func deliverBatch(from records: ArraySlice<ExportedRecord>, over connections: HTTPConnections) async throws
        -> Int
    {
        var attempts = BatchAttempts(limit: batchLimit)
        while true {
            let (body, count) = attempts.batch(of: records.lazy.map(line(of:)))
            do {
                try await post(body, over: connections)
                return count
            } catch let refusal as CollectorRefusal {
                let firstPause = Duration.milliseconds(Int.random(in: 150...250))
                switch attempts.step(after: refusal.remedy, bytes: body.count, records: count, firstPause: firstPause) {
                case .giveUp: throw refusal
                case .recordTooLarge: throw Self.tooLarge(records[records.startIndex], bytes: body.count)
                case .shrink: batchLimit = attempts.limit
                case .retry(let pause): try await Task.sleep(for: pause)
                }
            }
        }
    }

    private static func tooLarge(_ record: ExportedRecord, bytes: Int) -> CollectorRefusal {
        CollectorRefusal(
            problem:
                "the server returned 413 for the single record "
                + "\(PrintableText.escaped(record.log)):\(record.sequence), which has \(bytes) bytes. Raise the "
                + "collector's limit on the request size; the export then continues with that record")
    }

    private func line(of record: ExportedRecord) -> String {
        let json = format.line(record)
        return splunk?.line(json, of: record) ?? json
    }

    // MARK: - Requests

    private func post(_ body: [UInt8], over connections: HTTPConnections) async throws {
        let receipt = try await call(url.path + url.query, body: body, over: connections)
        guard let splunk else { return }
        guard receipt?.code == 0 else {
            throw CollectorRefusal(
                problem: "the response lacks the code 0 with which Splunk accepts events. Check the URL")
        }
        guard let number = receipt?.acknowledgement else { return }
        try await waitUntilIndexed(number, at: splunk.acknowledgementPath, over: connections)
    }

    /// With indexer acknowledgement, Splunk's first answer says only that the batch was well-formed.
    private func waitUntilIndexed(_ number: UInt64, at path: String, over connections: HTTPConnections) async throws {
        let deadline = ContinuousClock.now + Self.indexingPatience
        var backoff = Backoff(first: .milliseconds(50), longest: .seconds(5))
        while ContinuousClock.now < deadline {
            try await Task.sleep(for: backoff.next())
            do {
                let answer = try await call(path, body: Array(#"{"acks":[\#(number)]}"#.utf8), over: connections)
                guard let acknowledged = answer?.acknowledged else {
                    throw CollectorRefusal(problem: "the response has no `acks` field")
                }
                if acknowledged["\(number)"] == true { return }
            } catch let refusal as CollectorRefusal {
                guard case .none = refusal.remedy else { continue }
                throw CollectorRefusal(problem: "the query whether a batch was indexed failed: \(refusal.problem)")
            }
        }
        throw CollectorRefusal(problem: "Splunk did not index a batch within 5 minutes. Check Splunk's queues")
    }

    private func call(_ target: String, body: [UInt8], over connections: HTTPConnections) async throws
        -> CollectorAnswer.Fields?
    {
        var headers = try credentials.headers(in: files)
        let secrets = url.secrets + headers.flatMap { $0.value.split(separator: " ").map(String.init) }
        let defaults = [
            "content-type": splunk == nil ? "application/x-ndjson" : "application/json", "user-agent": "claviger",
            "x-splunk-request-channel": splunk?.channel, "host": url.authority, "content-length": "\(body.count)",
        ]
        for (name, value) in defaults.sorted(by: { $0.key < $1.key }) {
            if let value, !headers.contains(name: name) { headers.add(name: name, value: value) }
        }
        let head = HTTPRequestHead(version: .http1_1, method: .POST, uri: target, headers: headers)
        let answer: HTTPAnswer
        do {
            answer = try await connections.exchange(head, body: body, limit: CollectorAnswer.limit)
        } catch {
            throw Self.refusal(for: error)
        }
        return try CollectorAnswer(head: answer.head, body: answer.body, secrets: secrets).receipt()
    }

    private static func refusal(for error: any Error) -> CollectorRefusal {
        switch error {
        case HTTPFailure.tooLarge:
            return CollectorRefusal(problem: "the response has more than \(CollectorAnswer.limit) bytes. Check the URL")
        case HTTPFailure.tooSlow:
            return CollectorRefusal(problem: "the server did not respond in time", remedy: .retry(after: nil))
        case HTTPFailure.closed, HTTPParserError.invalidEOFState:
            return CollectorRefusal(
                problem: "the server closed the connection before its response was complete", remedy: .retrySmaller)
        case is HTTPParserError:
            return CollectorRefusal(problem: "the response is not HTTP. Check the port, and whether it expects TLS")
        default:
            let cause = ConnectionTrouble.cause(of: error, option: "--https")
            return CollectorRefusal(problem: cause, remedy: ConnectionTrouble.isOfTLS(error) ? .none : .retrySmaller)
        }
    }
}
