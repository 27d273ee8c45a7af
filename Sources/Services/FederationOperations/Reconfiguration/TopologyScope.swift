package import KeyModel

/// The differences that a caller's next request for the same topology or removal may act on.
///
/// A change takes many requests, and each compares the whole file with the federation. Without a scope, a command that
/// waits for a move would undo what other operators change meanwhile. The scope begins as the plan that the operator
/// saw, and loses each difference once it is gone.
package struct TopologyScope: Hashable, Sendable {
    /// What the caller has asked for.
    package enum Change: String, Sendable {
        case topology, removal

        fileprivate var advice: String {
            switch self {
            case .topology: "Get the current file, and review it with `claviger topology plan`"
            case .removal: "If the node is still to leave, run the command again"
            }
        }
    }

    /// The beginnings of the lines that are within the scope. They name what differs, but not its values.
    package let prefixes: [String]

    package init(prefixes: [String]) { self.prefixes = prefixes }

    /// The scope after a plan, which was made within `former` unless it is the first one.
    init(after plan: TopologySteps, within former: TopologyScope?) {
        // Founders still join and register while a federation's first topology is applied.
        guard !plan.state.groups.isEmpty else {
            prefixes = [""]
            return
        }
        let lasting = former?.prefixes.filter(Self.isLasting) ?? []
        prefixes = Set(lasting + plan.lines.flatMap(Self.prefixes)).sorted()
    }

    /// Throws `invalidKeyState` if the plan has a difference that somebody else must have made.
    func check(_ plan: TopologySteps, of change: Change) throws(KMSError) {
        let known = Set(prefixes)
        let lasting = prefixes.filter(Self.isLasting)
        let further = plan.lines.filter { line in
            guard let own = Self.prefixes(of: line).first else { return false }
            return !known.contains(own) && !lasting.contains(where: line.hasPrefix)
        }
        guard !further.isEmpty else { return }
        throw KMSError(
            reason: .topologyRefused,
            "stopped, because the federation was changed after the plan, and the \(change.rawValue) would undo that: "
                + "\(further.joined(separator: "; ")). \(change.advice)")
    }

    /// The line's own prefix comes first. What is added may differ from the file at first, so its fields follow.
    private static func prefixes(of line: String) -> [String] {
        let words = line.split(separator: " ").map(String.init)
        switch words.first {
        case "~":
            return [line.prefix { $0 != ":" } + ":"]
        case "-":
            return [line]
        case "+":
            // The kind and the name are the last two words of "+ node n1" and of "+ group of placement eu".
            let own = words.prefix(line.hasPrefix("+ group of ") ? 5 : 3)
            let path = "~ " + own.suffix(2).joined(separator: "s.")
            return [own.joined(separator: " "), path + " ", path + "."]
        default:
            return []
        }
    }

    /// Whether a prefix stays in the scope although no line has it.
    private static func isLasting(_ prefix: String) -> Bool {
        prefix.isEmpty || prefix.hasPrefix("~") && !prefix.hasSuffix(":")
    }
}

extension TopologySteps {
    /// Checks the plan against the scope of the request, if it has one, and notes the scope for the next request.
    package mutating func confine(
        to former: TopologyScope?, as change: TopologyScope.Change = .topology
    ) throws(KMSError) {
        try former?.check(self, of: change)
        scope = TopologyScope(after: self, within: former)
    }
}
