/// An answer from which policies may hide tenants or keys. It has the mark `partial`, which clients of 0.2 do not see.
///
/// A node cannot tell those clients from later ones, unless the request says that its client sees the mark.
package struct PartialAnswer: Sendable {
    /// What becomes of the answer.
    package enum Outcome: Sendable {
        /// It is given to a client that sees the mark.
        case noticed
        /// It is given to a client that may take it for complete.
        case unnoticed
        case refused
    }

    private let isAccepted: Bool
    private let isExport: Bool
    private let wasComplete: Bool

    /// - Parameters:
    ///   - isAccepted: whether the request says that its client sees the mark.
    ///   - isExport: whether the client keeps the answer, and moves a cursor past what is hidden.
    ///   - wasComplete: whether a node of 0.2, which decides for the placement as a whole, gives the caller everything.
    package init(isAccepted: Bool, isExport: Bool, wasComplete: Bool) {
        self.isAccepted = isAccepted
        self.isExport = isExport
        self.wasComplete = wasComplete
    }

    /// Until an upgrade is completed, a client of 0.2 must not lose anything without a word. Other calls that 0.2
    /// refuses can have no such client, so they are answered as in 0.3.
    package func outcome(atFeatureLevel level: UInt32) -> Outcome {
        if isAccepted { return .noticed }
        return level < FeatureLevel.partialAnswers && (isExport || wasComplete) ? .refused : .unnoticed
    }
}
