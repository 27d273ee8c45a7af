/// What the plan of a recovery has to say to the doctor. The doctor itself advises no step that gives a disk up.
package struct RecoveryHints: Sendable {
    /// The advice for nodes that do not take part, or whose replica has diverged, by their names.
    package var nodes: [String: String] = [:]
    /// The advice for groups without a majority, by the names of their placements. That of the directory is empty.
    package var groups: [String: String] = [:]
    /// The steps of the plan, and what they wait for.
    package var findings: [Diagnosis.Finding] = []

    package init() {}
}
