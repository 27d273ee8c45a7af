import AuditFormats
import FoundationEssentials

/// What Splunk's HTTP Event Collector (HEC) needs beyond a POST of lines. Its paths have `/services/collector`.
package struct SplunkCollector {
    /// The endpoint that says whether a batch was indexed.
    package let acknowledgementPath: String
    /// Splunk numbers batches by a channel that the client chooses. Nil if the URL's query names one.
    package let channel: String?
    /// The raw endpoint takes lines as they are; the others take events.
    private let isRaw: Bool

    /// Nil for the URL of another collector.
    package init?(_ url: CollectorURL) {
        let segments = url.path.split(separator: "/")
        let start = segments.indices.first { segments[$0...].starts(with: ["services", "collector"]) }
        guard let start else { return nil }
        isRaw = segments.dropFirst(start + 2).first == "raw"
        let channels = url.query.dropFirst().split(separator: "&").filter { $0.hasPrefix("channel=") }
        acknowledgementPath =
            "/" + segments[..<(start + 2)].joined(separator: "/") + "/ack" + (channels.first.map { "?\($0)" } ?? "")
        channel = channels.isEmpty ? UUID().uuidString : nil
    }

    /// The line that carries a record's JSON.
    func line(_ json: String, of entry: ExportedRecord) -> String {
        guard !isRaw else { return json }
        let milliseconds = max(0, entry.record.time) / 1_000_000
        let seconds = "\(milliseconds / 1000).\(String(1000 + milliseconds % 1000).dropFirst())"
        return #"{"time":\#(seconds),"host":"\#(PrintableText.escaped(entry.log))","event":\#(json)}"#
    }
}
