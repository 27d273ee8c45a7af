/// Whether the federation can spare one node now. It is the judgement of `doctor --without` for a node in place of a
/// region, and also refuses a second absent voter where a majority would be left.
package struct RestartVerdict: Equatable, Sendable {
    /// Whether the node works in none of its groups, so that its restart takes nothing away.
    package var isOut = false
    /// What must pass before the node may stop. Empty if nothing must.
    package var obstacles: [String] = []
    /// The groups that have no majority without the node even while all other voters work.
    package var dependents: [String] = []

    package init() {}

    /// - Parameter diagnosis: the doctor's findings about `health`.
    package init(for node: String, in health: FederationHealth, diagnosis: Diagnosis) {
        let groups = health.groups.map { GroupHealth($0, among: health.nodes) }
        isOut = !groups.contains { group in
            let members = group.voters + group.group.nonVoters
            return members.contains(node) && !(group.absent + group.absentNonVoters).contains(node)
        }
        for group in groups where group.voters.contains(node) {
            let away = Set(group.absent + group.unconfirmed).subtracting([node]).sorted()
            if !away.isEmpty { obstacles.append("\(group.name) lacks \(away.joined(separator: ", "))") }
        }
        // The doctor fails because of such a node, and the restart may be what mends it.
        guard !isOut else { return }
        for other in health.nodes where other.name != node && (other.facts.isDraining || other.facts.isIsolated) {
            obstacles.append("\(other.name) is draining or in a drill")
        }
        for finding in diagnosis.findings where finding.severity == .failure {
            obstacles.append("\(finding.check.rawValue) of \(finding.subject): \(finding.text)")
        }
        dependents = groups.filter { !$0.isMeantToSurvive(lossOf: [node]) }.map(\.name)
        for group in groups where !dependents.contains(group.name) && group.margin(without: [node]) < 0 {
            obstacles.append("\(group.name) would stop: \(group.group.witness?.text ?? "it has no majority")")
        }
    }
}

extension FederationHealth {
    /// How far the clock of the first node by name is ahead of the asker's. Askers that add it to their own agree on
    /// the time.
    package var commonClockOffset: Duration {
        let reading = nodes.min { $0.name < $1.name }?.clock
        return .milliseconds(reading?.offset ?? 0)
    }
}
