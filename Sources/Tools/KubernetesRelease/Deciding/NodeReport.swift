import Telemetry
import YAMLGuard

/// What a node tells anybody on its metrics port. That needs no identity and no federation, and nodes of 0.3 tell it
/// too.
package struct NodeReport: Equatable, Sendable {
    /// What the node may be doing.
    package enum Standing: Sendable {
        /// The port does not answer, so it may be doing anything.
        case silent
        case sealed
        /// It is not ready and holds no placement, as before a topology with it is applied.
        case empty
        case holding
    }

    package let standing: Standing
    /// Why the node is not ready, for people.
    package var complaint: String

    package init(_ standing: Standing, complaint: String = "") {
        self.standing = standing
        self.complaint = complaint
    }

    /// From the text of `/metrics`, and the answer of `/readyz`.
    package init(metrics: String, isReady: Bool, reasons: String) {
        let samples = metrics.split(separator: "\n").map { $0.split(separator: " ") }.filter { $0.count >= 2 }
        let isSealed = samples.contains { $0[0] == MetricName.sealed && Double($0[1]) == 1 }
        let directory = "\(MetricName.groupTerm){group=\"1\"}"
        let hasPlacement = samples.contains { $0[0].hasPrefix("\(MetricName.groupTerm){") && $0[0] != directory }
        standing = isSealed ? .sealed : isReady || hasPlacement ? .holding : .empty
        complaint = isReady ? "" : Excerpt.of(reasons.split(separator: "\n").joined(separator: "; "), atMost: 600)
    }
}
