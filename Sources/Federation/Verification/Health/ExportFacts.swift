/// What a node has seen of the exporters of one part of its audit log since it started. It sees what they ask for, and
/// not what their destination keeps.
package struct ExportFacts: Sendable {
    /// One identity that exports. Durations are in milliseconds.
    package struct Exporter: Sendable {
        /// The record after which it last asked to go on.
        package var position: Int64
        /// Since its last read.
        package var silence: Int64
        /// From its first read to its last.
        package var span: Int64 = 0
        /// The longest time between two of its reads.
        package var longestPause: Int64 = 0
        /// For how long it has asked for the same records again and again.
        package var stall: Int64 = 0

        package init(position: Int64, silence: Int64) {
            self.position = position
            self.silence = silence
        }
    }

    /// Empty for the records of no placement.
    let placement: String
    /// Those that get all records that they ask for.
    let exporters: [Exporter]
    let partialExporters: [PartialExporter]
    /// How many milliseconds back the loss of the node would take records along. Nil unless an exporter has followed
    /// the log.
    package var followerLag: Int64?

    package init(placement: String, exporters: [Exporter], partialExporters: [PartialExporter] = []) {
        self.placement = placement
        self.exporters = exporters
        self.partialExporters = partialExporters
    }
}

extension Diagnosis {
    /// How long an exporter may be stuck or away. One that has read for less than this may have been run by hand.
    static let exportPatience = 10 * Span.minute

    mutating func examine(_ export: ExportFacts, of node: String) {
        examineProgress(of: export, at: node)
        for exporter in export.partialExporters { examine(exporter, of: export.placement, at: node) }
    }

    private mutating func examineProgress(of export: ExportFacts, at node: String) {
        let records = export.placement.isEmpty ? "its own records" : "its records of \(export.placement)"
        let mend =
            "read the log of 'claviger audit export', and check its destination; do not prune audit files in the "
            + "meantime"
        func report(_ severity: Severity, _ text: String, advice: String) {
            add(severity, .export, node, text, advice: advice, placement: export.placement)
        }
        guard let latest = export.exporters.min(by: { $0.silence < $1.silence }) else {
            return report(
                .note, "no exporter has read \(records) since the node started",
                advice: "run 'claviger audit export': if a disk is lost, its audit records are lost too")
        }
        let present = export.exporters.filter { $0.silence <= max(Self.exportPatience, 3 * $0.longestPause) }
        if let stuck = present.first(where: { $0.stall > Self.exportPatience }) {
            return report(
                .warning,
                "an exporter of \(records) is stuck after record \(stuck.position) for \(Span.text(stuck.stall))",
                advice: mend)
        }
        let text = "an exporter asked for \(records) after number \(latest.position), \(Span.text(latest.silence)) ago"
        let wasRegular = export.exporters.contains { $0.span >= Self.exportPatience }
        if let lag = export.followerLag, lag > 1000, !(present.isEmpty && wasRegular) {
            return report(
                .warning, "the exporter that follows \(records) is \(Span.text(lag)) behind",
                advice: "\(mend). If you have stopped the exporter for good, restart the node")
        }
        report(present.isEmpty ? (wasRegular ? .warning : .note) : .ok, text, advice: mend)
    }
}
