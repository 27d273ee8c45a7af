import RecoveryPlanning
import Verification

/// Gives the doctor its advice from the plan, so that advice is always a step that `claviger recover` takes.
extension RecoveryHints {
    private static let command = "run 'claviger recover'"

    init(_ facts: DisasterFacts) {
        self.init()
        let plan = DisasterPlan(facts)
        let steps = plan.entries.map(\.step)
        for node in facts.nodes {
            let step = steps.first { $0.node == node.name && $0.placement == nil }
            let need = plan.needs.first { $0.node == node.name }
            nodes[node.name] = need?.text ?? step.map { Self.advice(for: $0, facts) }
        }
        groups[""] = Self.advice(for: nil, facts.directory, in: plan, facts)
        for placement in facts.placements {
            groups[placement.name] = Self.advice(for: placement.name, placement.group, in: plan, facts)
        }
        for step in steps {
            let advice = Self.advice(for: step, facts)
            findings.append(
                Self.finding(.failure, about: step.placement, "the plan is to \(step.text)", advice: advice))
        }
        for wait in plan.waits {
            // Until the comparison ends, nobody knows whether a revoked certificate works again.
            guard case .directoryComparison(let node, let placement) = wait else { continue }
            let text = "\(node) has not compared its former replica of the directory yet"
            findings.append(Self.finding(.failure, about: placement, text, advice: wait.text))
        }
        for need in plan.needs where !Self.hasOtherFinding(need, facts) {
            // The released `--redo` opens a placement in spite of its warnings, and the doctor passed after that.
            let rows = facts.placements.first { $0.name == need.placement }?.rows
            let isAccepted = rows?.stage == nil && rows?.hasLateWarnings != true
            let severity: Diagnosis.Severity = if case .open = need, isAccepted { .warning } else { .failure }
            findings.append(Self.finding(severity, about: need.placement, need.summary, advice: need.text))
        }
    }

    private static func finding(
        _ severity: Diagnosis.Severity, about placement: String?, _ text: String, advice: String
    ) -> Diagnosis.Finding {
        Diagnosis.Finding(
            severity, .recovery, placement ?? "federation", text, advice: advice, placement: placement ?? "")
    }

    /// Whether the finding of another check states the same fault.
    private static func hasOtherFinding(_ need: PlanNeed, _ facts: DisasterFacts) -> Bool {
        switch need {
        case .startNode, .startNonVoter, .startFormerHolder, .stopFormerDisks, .salvage, .upgradeNode, .network,
            .brokenRemnant, .laterHistory, .open(_, warnings: 0):
            true
        default: false
        }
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
        if let step = plan.entries.map(\.step).first(where: { $0.placement == placement && !$0.isAboutNodes }) {
            return advice(for: step, facts)
        }
        let need = plan.needs.first { need in
            switch need {
            case .setUp, .setClock: placement == nil
            case .startFormerHolder: false
            default: placement != nil && need.placement == placement
            }
        }
        return need?.text
    }

    private static func advice(for step: PlanStep, _ facts: DisasterFacts) -> String {
        switch step {
        case .rejoinEmpty(let node):
            return "if the former disk of \(node) still exists, start the node with that disk; otherwise \(command)"
        case .rejoinWithStores(let node), .fence(let node): return "keep the disk of \(node), and \(command)"
        default: break
        }
        let silent = facts.nodes.filter { $0.state == .silent && step.fencedNodes.contains($0.name) }.map(\.name)
        guard !silent.isEmpty else { return command }
        return "bring back \(silent.joined(separator: ", ")) with their disks. Only if you cannot wait for that, "
            + command + caveat(about: step, facts)
    }

    /// An epoch comes into use without the non-voters, so their logs can depend on a key that only voters had.
    private static func caveat(about step: PlanStep, _ facts: DisasterFacts) -> String {
        guard case .recover(let name, let node, _) = step,
            facts.placements.contains(where: { $0.name == name && $0.nonVoters.contains(node) })
        else { return "" }
        return ". \(node) is a non-voter, so that is refused if it lacks an epoch key which no other survivor has"
    }
}

extension PlanStep {
    /// Whether it changes a node's standing, and no group's history.
    fileprivate var isAboutNodes: Bool {
        switch self {
        case .rejoinEmpty, .rejoinWithStores, .fence, .replaceNodes: true
        default: false
        }
    }
}
