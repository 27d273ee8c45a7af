import AuditFormats
import FoundationEssentials
package import NIOHTTP1

/// Why a request to a collector has no receipt.
package struct CollectorRefusal: Error {
    /// What may lead to a receipt.
    package enum Remedy: Equatable, Sendable {
        case none
        case smallerBatch
        /// With the pause that the collector asked for.
        case retry(after: Duration?)
        /// A server that finds a request too large may close the connection before its answer can be read.
        case retrySmaller
    }

    package let problem: String
    package var remedy = Remedy.none
}

/// Judges the answer of an HTTP collector.
package struct CollectorAnswer {
    /// The fields of a JSON answer by which collectors report an outcome.
    package struct Fields: Decodable {
        private enum Key: String, CodingKey {
            case code, ackId, ackID, acks, error, errors, success, ok, status
        }

        /// Splunk's code, which is 0 for success.
        package let code: Int?
        /// Splunk's number for asking whether a batch was indexed, and its answers by that number.
        package let acknowledgement: UInt64?
        package let acknowledged: [String: Bool]?
        let reportsFailure: Bool

        package init(from decoder: any Decoder) throws {
            let fields = try decoder.container(keyedBy: Key.self)
            func value<Value: Decodable>(_ key: Key, as type: Value.Type) -> Value? {
                try? fields.decode(type, forKey: key)
            }
            func isSet(_ key: Key) -> Bool {
                guard fields.contains(key), (try? fields.decodeNil(forKey: key)) == false else { return false }
                if let flag = value(key, as: Bool.self) { return flag }
                if let count = value(key, as: Int.self) { return count != 0 }
                if let text = value(key, as: String.self) { return !text.isEmpty }
                return (try? fields.nestedUnkeyedContainer(forKey: key))?.isAtEnd != true
            }
            // Some collectors write numbers and flags as strings, or flags as numbers.
            func number(_ key: Key) -> Int? {
                value(key, as: Int.self) ?? value(key, as: String.self).flatMap { Int($0) }
            }
            func isDenied(_ key: Key) -> Bool {
                value(key, as: Bool.self) == false || value(key, as: String.self)?.lowercased() == "false"
                    || number(key) == 0
            }
            code = value(.code, as: Int.self)
            acknowledgement = value(.ackId, as: UInt64.self) ?? value(.ackID, as: UInt64.self)
            acknowledged = value(.acks, as: [String: Bool].self)
            let numbers = [Key.code, .status].compactMap(number)
            let hasFailureCode = numbers.contains { $0 != 0 && !(200..<300).contains($0) }
            let status = value(.status, as: String.self)?.lowercased() ?? ""
            let hasFailureStatus = status.hasPrefix("err") || status.hasPrefix("fail")
            let deniesSuccess = [Key.success, .ok].contains(where: isDenied)
            reportsFailure = hasFailureCode || hasFailureStatus || deniesSuccess || isSet(.error) || isSet(.errors)
        }
    }

    /// The most bytes of an answer's body.
    static let limit = 64 << 10
    private static let longestPauseSeconds = 60
    private static let wordsOfReceipt = ["", "ok", "success", "accepted", "created", "received"]

    private let head: HTTPResponseHead
    private let body: [UInt8]
    /// What the request had that no message may repeat.
    private let secrets: [String]

    package init(head: HTTPResponseHead, body: [UInt8], secrets: [String]) {
        self.head = head
        self.body = body
        self.secrets = secrets
    }

    /// Returns the fields of a receipt, or nil for one that is no JSON.
    package func receipt() throws(CollectorRefusal) -> Fields? {
        let status = head.status.code
        guard [200, 201, 202, 204].contains(status) else { throw refusal }
        guard status == 204 || !isWebPage else {
            throw CollectorRefusal(
                problem:
                    "the server returned \(status) with a web page instead of an acknowledgement. Check the URL, and "
                    + "whether a proxy requires a login")
        }
        if let fields = try? JSONDecoder().decode(Fields.self, from: Data(body)) {
            guard fields.reportsFailure else { return fields }
            throw CollectorRefusal(problem: "the server returned \(status), but reported an error\(quotation)")
        }
        let word = text.lowercased().filter { !$0.isWhitespace && !".\"".contains($0) }
        guard Self.wordsOfReceipt.contains(word) else {
            throw CollectorRefusal(
                problem: "the server returned \(status) with a body that is not an acknowledgement\(quotation)")
        }
        return nil
    }

    private var refusal: CollectorRefusal {
        let status = head.status.code
        let problem = "the server returned \(status)\(quotation)"
        let unexplained = quotation.isEmpty ? "\(problem). Check the collector's log for the reason" : problem
        switch status {
        case 300..<400:
            return CollectorRefusal(
                problem:
                    "the server returned \(status), and the exporter does not follow redirects. Set --https to the "
                    + "collector's own URL")
        case 401, 403, 407:
            // The text of such an answer may quote the credentials in any encoding.
            return CollectorRefusal(
                problem:
                    "the server returned \(status). Check --https-token-file, --https-header-file and --https-identity")
        case 404, 405: return CollectorRefusal(problem: "\(problem). Check the path in --https")
        case 413: return CollectorRefusal(problem: problem, remedy: .smallerBatch)
        case 408, 429, 500, 502...599:
            let asked = head.headers.first(name: "retry-after").flatMap { Int($0) }
            let pause = asked.map { Duration.seconds(min(max($0, 0), Self.longestPauseSeconds)) }
            return CollectorRefusal(problem: unexplained, remedy: .retry(after: pause))
        default: return CollectorRefusal(problem: unexplained)
        }
    }

    private var text: String { String(decoding: body, as: UTF8.self) }

    private var isWebPage: Bool {
        let types = head.headers["content-type"].flatMap { $0.lowercased().split { "; ".contains($0) } }
        let first = text.first { !$0.isWhitespace && $0 != "\u{FEFF}" }
        return types.contains { $0.hasSuffix("html") || $0.hasSuffix("html+xml") } || first == "<"
    }

    /// The beginning of the body after a colon. Empty if there is none, or if it has a piece of a secret.
    private var quotation: String {
        let shown = Array(body.prefix(200))
        // The look goes beyond the cut, so that the first bytes of a secret are not shown either.
        let examined = body.prefix(shown.count + 8)
        let quotesSecret = secrets.contains { secret in
            let bytes = Array(secret.utf8)
            let width = min(bytes.count, 6)
            guard width > 0, examined.count >= width else { return false }
            let pieces = Set((0...bytes.count - width).map { bytes[$0..<$0 + width] })
            return (0...examined.count - width).contains { pieces.contains(examined[$0..<$0 + width]) }
        }
        let words = String(decoding: shown, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard !quotesSecret, !isWebPage, !words.isEmpty else { return "" }
        return ": " + PrintableText.escaped(String(words.joined(separator: " ").map { $0 == "\"" ? "'" : $0 }))
    }
}
