import Administration
import KeyModel
import RecoveryPlanning

/// What `claviger recover` has done, and what is left.
package struct RecoveryReport: Encodable {
    struct Step: Encodable {
        let kind: String
        @Nullable var placement: String?
        @Nullable var node: String?
        @Nullable var source: String?
        let text: String

        init(_ step: PlanStep) {
            kind = step.kind
            _placement = Nullable(wrappedValue: step.placement)
            _node = Nullable(wrappedValue: step.node)
            _source = Nullable(wrappedValue: step.source?.description)
            text = step.text
        }
    }

    struct Need: Encodable {
        let kind: String
        @Nullable var placement: String?
        @Nullable var node: String?
        let sources: [String]
        let text: String
        let nodes: [String]

        init(_ need: PlanNeed) {
            kind = need.kind
            _placement = Nullable(wrappedValue: need.placement)
            _node = Nullable(wrappedValue: need.node)
            sources = need.sources.map(\.description)
            text = need.text
            nodes = need.nodes
        }
    }

    /// A lost write with the name of its placement.
    struct Loss: Encodable {
        private enum CodingKeys: CodingKey { case placement }

        let placement: String
        let change: LostChange

        func encode(to encoder: any Encoder) throws {
            try change.encode(to: encoder)
            var fields = encoder.container(keyedBy: CodingKeys.self)
            try fields.encode(placement, forKey: .placement)
        }
    }

    private enum CodingKeys: CodingKey { case done, steps, needs, waits, lost, merges }

    let done: [Step]
    let steps: [Step]
    let needs: [Need]
    let waits: [String]
    let lost: [Loss]
    let merges: [MergeReport]
    private let plan: DisasterPlan
    /// What the audit exports cannot tell.
    private let caveats: [String]

    init(_ plan: DisasterPlan, done: [PlanStep], lost: [Loss], merges: [MergeReport], caveats: [String]) {
        self.plan = plan
        self.done = done.map(Step.init)
        self.lost = lost
        self.merges = merges
        self.caveats = caveats
        steps = plan.entries.map { Step($0.step) }
        needs = plan.needs.map(Need.init)
        waits = plan.waits.map(\.text)
    }

    /// Zero if nothing is left, 1 if a step has failed, and 3 if something waits for a person.
    package var exitCode: Int32 {
        if plan.isEmpty { return 0 }
        return plan.needs.contains { if case .refusal = $0 { true } else { false } } ? 1 : 3
    }

    package var text: String {
        var parts: [String] = []
        if !lost.isEmpty {
            parts.append("lost writes that no source at hand has:\n" + LostChange.briefTable(lost.map(\.change)))
            parts.append("wipe no disk that may have them: a node that is started with '--salvage OLD' reads it")
        }
        parts += caveats
        let end = done.isEmpty ? "nothing to recover" : "recovered: make a backup, and run 'claviger doctor'"
        return (parts + [plan.isEmpty ? end : plan.text]).joined(separator: "\n")
    }
}

extension DisasterPlan {
    var stepsText: String {
        Self.section("plan:", entries.enumerated().map { "\($0.offset + 1). \($0.element.step.text)" })
    }

    /// The steps, and what they wait for.
    var text: String {
        let sections = [
            stepsText, Self.section("under way:", waits.map { "- \($0.text)" }),
            Self.section("waiting for you; then run the command again:", needs.map { "- \($0.text)" }),
        ]
        return (sections + shortcuts).filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// How to serve without the nodes that a restore waits for.
    private var shortcuts: [String] {
        guard needs.contains(where: { if case .startNode = $0 { true } else { false } }) else { return [] }
        return entries.compactMap { entry in
            guard case .restore(let name, _, replaces: true) = entry.step, !entry.isReady else { return nil }
            return "the restore of \(name) waits for all of its holders: to go on without them, and merge the backup "
                + "instead, add '\(name) --from serving' to the command"
        }
    }

    private static func section(_ heading: String, _ lines: [String]) -> String {
        lines.isEmpty ? "" : ([heading] + lines).joined(separator: "\n  ")
    }
}

extension PlanStep {
    /// Whether the other step does all that this one does. The directory's recovery fences nodes for placements too.
    func isCovered(by other: PlanStep) -> Bool {
        if case .revoke = self { return self == other }
        return kind == other.kind && placement == other.placement && node == other.node && source == other.source
            && fencedNodes.allSatisfy(other.fencedNodes.contains)
    }
}
