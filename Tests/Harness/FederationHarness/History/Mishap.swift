/// Something that kept a run from being what its scenario says.
package struct Mishap: Sendable, Equatable {
    /// What went wrong.
    package enum Kind: Sendable, CaseIterable {
        /// A start, a fault, a change or a check could not be carried out.
        case failedStep
        /// A fault began late. It lasted its whole time under load all the same.
        case lateFault
        /// A node ended by itself.
        case unexpectedEnd
        /// The fault ended before the doctor had answered.
        case overtakenDoctor
        /// No call reached a fenced node.
        case untriedFence
        /// A load got no answer after the last fault had begun.
        case silentLoad

        /// Whether a busy machine explains it, and the run has still put every check to the test.
        package var needsIdleMachine: Bool {
            switch self {
            case .lateFault: true
            case .failedStep, .unexpectedEnd, .overtakenDoctor, .untriedFence, .silentLoad: false
            }
        }
    }

    package let kind: Kind
    /// For a person.
    package let text: String

    package init(_ kind: Kind, _ text: String) {
        self.kind = kind
        self.text = text
    }
}
