/// An identity that exports a placement's audit records, while policies hide some of them from it.
package struct PartialExporter: Sendable {
    /// What became of its last read.
    package enum Outcome: Sendable {
        /// It has said that it sees the mark on a partial answer.
        case noticed
        /// It was answered, and may take the answer for complete.
        case unnoticed
        case refused
    }

    let principal: String
    let outcome: Outcome
    /// Since its last read.
    let silence: Duration
    /// The longest time between two of its reads.
    let longestPause: Duration

    package init(_ principal: String, outcome: Outcome, silence: Duration, longestPause: Duration) {
        self.principal = principal
        self.outcome = outcome
        self.silence = silence
        self.longestPause = longestPause
    }
}

extension Diagnosis {
    /// Names the exporter. One that knows what it gets may be meant to be so, and one that has stopped loses no more.
    mutating func examine(_ exporter: PartialExporter, of placement: String, at node: String) {
        let patience = max(Duration.milliseconds(Self.exportPatience), exporter.longestPause * 3)
        let isHarmless = exporter.outcome == .noticed || exporter.silence > patience
        let answer =
            switch exporter.outcome {
            case .noticed: "gets partial exports of \(placement)"
            case .unnoticed: "gets partial exports of \(placement), and may take them for complete"
            case .refused: "is refused partial exports of \(placement), because it may take them for complete"
            }
        let widen = "allow the exporter readAudit for every tenant and key"
        let exportAgain = "export again with a new cursor, because the old one has passed the hidden records"
        let advice =
            switch exporter.outcome {
            case .noticed: "if the export should be complete, \(widen), and \(exportAgain)"
            case .unnoticed: "\(widen), and \(exportAgain); if the export should be partial, upgrade the exporter"
            case .refused:
                "before 'claviger federation upgrade', \(widen); if the export should be partial, upgrade the exporter"
            }
        add(
            Finding(
                isHarmless ? .note : .warning, .export, node, "the exporter \(exporter.principal) \(answer)",
                advice: advice, placement: placement, exporter: exporter.principal))
    }
}
