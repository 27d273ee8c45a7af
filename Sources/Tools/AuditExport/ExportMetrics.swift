package import Administration
import Files
import Glibc
import ProgramSupport

/// The file of `audit export --metrics`, for the textfile collector of a node exporter.
///
/// A run continues the values that the file has, so one that fails still shows when the last one succeeded.
package final class ExportMetrics {
    /// The samples of one log.
    package struct Values {
        /// Rows of the node's log behind the cursor, as of its last answer. Nil before the first.
        package var lag: Int64?
        /// When everything was delivered last, in seconds since 1970. Zero for never.
        package var caughtUp: Int64 = 0
        package var isUp = false
        package var missed: Int64 = 0
        /// Whether the export lacks records that policies have hidden.
        package var isPartial = false
    }

    private enum Family: String, CaseIterable {
        case lag = "claviger_audit_export_lag_records"
        case caughtUp = "claviger_audit_export_caught_up_timestamp_seconds"
        case isUp = "claviger_audit_export_up"
        case missed = "claviger_audit_export_missed_records_total"
        case isPartial = "claviger_audit_export_partial"

        var header: String {
            let help =
                switch self {
                case .lag: "Records of the node's log behind the cursor."
                case .caughtUp: "When all was delivered last."
                case .isUp: "Whether the last attempt to read and deliver succeeded."
                case .missed: "Records of the node's log that were pruned before the exporter read them."
                case .isPartial: "Whether the exporter has passed records that policies may have hidden."
                }
            return "# HELP \(rawValue) \(help)\n# TYPE \(rawValue) \(self == .missed ? "counter" : "gauge")\n"
        }

        func value(in values: Values) -> Int64? {
            switch self {
            case .lag: values.lag
            case .caughtUp: values.caughtUp
            case .isUp: values.isUp ? 1 : 0
            case .missed: values.missed
            case .isPartial: values.isPartial ? 1 : 0
            }
        }
    }

    private var path: String?
    private var sources: [AuditSource] = []
    private var values: [AuditSource: Values] = [:]

    /// Metrics that are written nowhere.
    init() {}

    /// Writes the file at once, so that an exporter that never reaches a node shows too.
    /// - Parameter asked: what the command line names. It stands for the logs until a node has named them.
    package init(path: String?, asked: AuditSource) throws {
        guard let path else { return }
        self.path = path
        let kind = FileFacts(path: path)?.kind
        if kind == .regular, let former = try? TextFile.read(path, limit: 4 << 20) { restore(former, within: asked) }
        if sources.isEmpty { sources = [asked] }
        // A stream such as /dev/stdout cannot be replaced later.
        if kind == .regular || kind == nil { try write() }
    }

    var isWanted: Bool { path != nil }

    package subscript(source: AuditSource) -> Values {
        get { values[source] ?? Values() }
        set { values[source] = newValue }
    }

    /// Sets the logs that the file has samples for.
    package func report(on sources: [AuditSource]) { self.sources = sources }

    /// Notes that the exporter has ended with an error.
    package func noteExit() {
        for source in sources { self[source].isUp = false }
    }

    /// Replaces the file, if there is one.
    package func write() throws {
        guard let path else { return }
        var text = ""
        for family in Family.allCases {
            text += family.header
            for source in sources {
                guard let value = family.value(in: self[source]) else { continue }
                let labels = "node=\"\(Self.label(source.node))\",placement=\"\(Self.label(source.placement))\""
                text += "\(family.rawValue){\(labels)} \(value)\n"
            }
        }
        try PrivateFile.write(text, to: path, mode: 0o644, replacing: true)
    }

    /// A mistyped name must not make the whole file unreadable.
    private static func label(_ name: String) -> String {
        let bytes = name.utf8.map { (0x20..<0x7F).contains($0) && !"\"\\".utf8.contains($0) ? $0 : UInt8(ascii: "_") }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Reads what `write` wrote.
    private func restore(_ text: String, within asked: AuditSource) {
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: "\"", omittingEmptySubsequences: false)
            guard fields.count == 5, let family = Family(rawValue: String(fields[0].prefix { $0 != "{" })),
                let value = Int64(fields[4].dropFirst("} ".count)), value >= 0
            else { continue }
            let source = AuditSource(node: String(fields[1]), placement: String(fields[3]))
            guard ["", source.node].contains(asked.node), ["", source.placement].contains(asked.placement) else {
                continue
            }
            if values[source] == nil { sources.append(source) }
            switch family {
            case .lag: self[source].lag = value
            // A date in the future would silence an alert on its age.
            case .caughtUp: self[source].caughtUp = value <= Int64(time(nil)) ? value : 0
            case .isUp: self[source].isUp = value == 1
            case .missed: self[source].missed = value
            case .isPartial: self[source].isPartial = value == 1
            }
        }
    }
}
