import RecoveryPlanning
import Verification

/// Gives the doctor its advice from the plan, so that advice is always a step that `claviger recover` takes.
extension RecoveryHints {
    private static let command = "run 'claviger recover'"

    init(_ facts: DisasterFacts) {
        self.init()
        let plan = DisasterPlan(facts)
        for node in facts.nodes {
            let step = plan.entries.first { $0.step.node == node.name }
            let need = plan.needs.first { $0.node == node.name }
            nodes[node.name] = need?.text ?? step.map { _ in "keep its disk, and \(Self.command)" }
        }
        groups[""] = Self.advice(for: nil, facts.directory, in: plan, facts)
        for placement in facts.placements {
            groups[placement.name] = Self.advice(for: placement.name, placement.group, in: plan, facts)
        }
        for step in plan.entries.map(\.step) {
            let advice = Self.advice(for: step, facts)
            findings.append(
                Self.finding(.failure, about: step.placement, "the plan is to \(step.text)", advice: advice))
        }
        for need in plan.needs {
            // The finding about the node says as much.
            if case .startNode = need { continue }
            // The released `--redo` opens a placement in spite of its warnings, and the doctor passed after that.
            let isOpen = facts.placements.contains { $0.name == need.placement && $0.rows?.stage == nil }
            let severity: Diagnosis.Severity = if case .open = need, isOpen { .warning } else { .failure }
            findings.append(Self.finding(severity, about: need.placement, need.summary, advice: need.text))
        }
    }

    private static func finding(
        _ severity: Diagnosis.Severity, about placement: String?, _ text: String, advice: String
    )
        -> Diagnosis.Finding
    {
        Diagnosis.Finding(
            severity, .recovery, placement ?? "federation", text, advice: advice, placement: placement ?? "")
    }

    /// Nil if the group has a majority, or the plan says nothing of it. A nil `placement` stands for the directory.
    private static func advice(
        for placement: String?, _ group: DisasterFacts.Group, in plan: DisasterPlan, _ facts: DisasterFacts
    ) -> String? {
        guard !group.hasMajority else { return nil }
        if plan.waits.contains(.election(placement)) {
            return
                "enough voters are running: repair the network between their peer ports, and do not recover the group"
        }
        if let entry = plan.entries.first(where: { $0.step.placement == placement }) {
            return advice(for: entry.step, facts)
        }
        return plan.needs.first { $0.placement == placement }?.text
    }

    private static func advice(for step: PlanStep, _ facts: DisasterFacts) -> String {
        let silent = facts.nodes.filter { $0.state == .silent && step.fencedNodes.contains($0.name) }.map(\.name)
        guard !silent.isEmpty else { return command }
        return "bring back \(silent.joined(separator: ", ")) with their disks. Only if you cannot wait for that, "
            + command
    }
}
