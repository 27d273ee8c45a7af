import Foundation

/// The layers of checks that a seeded bug has to get past.
package enum CheckLayer: String, CaseIterable, Codable, Sendable {
    /// Federations in virtual time (`claviger-sim run`).
    case simulation
    /// Scenario files (`claviger-sim conformance`).
    case scenarios
    /// The store over a disk that forgets (`claviger-sim crash`).
    case crashes
    /// The store over damaged files (`claviger-sim bitrot`).
    case bitrot
    /// The unit tests of the modules that the bugs are in.
    case tests
    /// Thousands of groups of consensus cores under random faults (`SafetyTests`).
    case storms
    /// The tests of the five locks of sovereignty and of the bound of staleness, on whole nodes with threads and real
    /// time.
    case locks
    /// Real nodes and real faults (`claviger-chaos run`). It wants root, minutes, and a machine that does nothing else.
    case chaos

    /// What is asked unless layers are named.
    package static let standard: [CheckLayer] = allCases.filter { $0 != .chaos }

    /// For finding out as soon as possible whether a bug is noticed at all.
    package static let quickestFirst: [CheckLayer] = [
        .scenarios, .tests, .simulation, .crashes, .bitrot, .storms, .locks, .chaos,
    ]

    /// Whether the layer runs code that the bug is in.
    package func reaches(_ bug: SeededBug) -> Bool {
        switch self {
        case .simulation, .scenarios, .tests: true
        case .crashes, .bitrot: bug.modules.contains("Storage")
        case .storms: bug.modules.contains("Raft")
        case .locks:
            bug.modules.contains {
                ["Cluster", "KeyReplication", "ServiceCore"].contains($0) || $0.hasSuffix("Operations")
            }
        case .chaos: !bug.scenarios.isEmpty
        }
    }
}

/// What one layer made of one bug.
package struct CheckVerdict: Hashable, Codable, Sendable {
    /// How the layer ended.
    package enum End: String, Codable, Sendable {
        case passed
        case failed
        case died
        /// It was ended for taking too long, and had found nothing until then.
        case hung
        /// It could not say: what was to be tried did not happen. Of chaos only.
        case undecided
    }

    package var layer: CheckLayer
    package var end: End
    /// Seeds, cycles or trials until it was noticed, or files, tests or scenarios that noticed it.
    package var count: Int?
    package var reason: String?
    package var seconds: Double

    package init(layer: CheckLayer, end: End, count: Int? = nil, reason: String? = nil, seconds: Double) {
        self.layer = layer
        self.end = end
        self.count = count
        self.reason = reason
        self.seconds = seconds
    }

    /// Whether a check has said that something is wrong. A slow run says nothing, and a busy machine makes one too.
    package var isCatch: Bool { end == .failed || end == .died }

    package var cell: String {
        switch end {
        case .passed: "-"
        case .failed: count.map(String.init) ?? "yes"
        case .died: count.map { "\($0) (trap)" } ?? "trap"
        case .hung: "hung"
        case .undecided: "?"
        }
    }
}

/// Which layer noticed which bug.
package struct SeededBugMatrix: Codable, Sendable {
    /// One bug's row.
    package struct Row: Codable, Sendable {
        package var number: Int
        package var title: String
        package var verdicts: [CheckVerdict]

        package init(_ bug: SeededBug, _ verdicts: [CheckVerdict]) {
            number = bug.number
            title = bug.title
            self.verdicts = verdicts
        }

        package var isCaught: Bool { verdicts.contains(where: \.isCatch) }
        /// Whether no check caught the bug, and it made a layer slow.
        package var isOnlySlow: Bool { !isCaught && verdicts.contains { $0.end == .hung } }
        package var isMissed: Bool { !isCaught && !isOnlySlow }
    }

    /// The numbers of the bugs, by what became of them.
    package struct Summary: Codable, Hashable, Sendable {
        package var caught: [Int]
        package var slow: [Int]
        package var missed: [Int]
    }

    package var rows: [Row] = []

    package init() {}

    package var isComplete: Bool { !rows.contains(where: \.isMissed) }

    package var summary: Summary {
        Summary(
            caught: rows.filter(\.isCaught).map(\.number), slow: rows.filter(\.isOnlySlow).map(\.number),
            missed: rows.filter(\.isMissed).map(\.number))
    }

    /// A table of the layers that were asked: the first seed, cycle or trial that failed, or how many files, tests or
    /// scenarios did; `-` is nothing noticed, `?` undecided, an empty cell not asked. The bugs that only
    /// made a layer slow stand in a part of their own.
    package var lines: [String] {
        let asked = Set(rows.flatMap(\.verdicts).map(\.layer))
        let layers = CheckLayer.allCases.filter(asked.contains)
        var table = [["no.", "bug"] + layers.map(\.rawValue)]
        let slow = rows.filter(\.isOnlySlow)
        for row in rows.filter({ !$0.isOnlySlow }) + slow {
            let cells = layers.map { layer in row.verdicts.first { $0.layer == layer }?.cell ?? "" }
            table.append(["\(row.number)", row.title] + cells)
        }
        let widths = table[0].indices.map { column in table.map { $0[column].count }.max() ?? 0 }
        var lines = table.map { cells in zip(cells, widths).map { $0.padded(to: $1 + 2) }.joined().trimmedAtEnd }
        if !slow.isEmpty { lines.insert(contentsOf: ["", "only slow:"], at: lines.count - slow.count) }
        lines.append("")
        lines.append("\(rows.count(where: \.isCaught)) of \(rows.count) bugs caught")
        if !slow.isEmpty { lines.append("\(slow.count) of \(rows.count) bugs only made a run slow") }
        for row in slow { lines.append("only slow: \(row.number) \(row.title)") }
        for row in rows where row.isMissed { lines.append("caught by nothing: \(row.number) \(row.title)") }
        for row in rows {
            for verdict in row.verdicts where verdict.end == .undecided {
                lines.append("\(row.number): \(verdict.layer.rawValue) could not say: \(verdict.reason ?? "no reason")")
            }
        }
        return lines
    }
}

extension CheckVerdict {
    /// Reads what a layer printed; of chaos its `report.json`, empty when there is none. `isTrap`: a signal ended it.
    package init(layer: CheckLayer, output: String, succeeded: Bool, isTrap: Bool, isHung: Bool, seconds: Double) {
        if layer == .chaos {
            self = Self.chaos(report: output, succeeded: succeeded, isHung: isHung, seconds: seconds)
            return
        }
        let lines = output.split(separator: "\n")
        let found = succeeded ? nil : Self.firstComplaint(in: lines, of: layer)
        if isHung {
            // One test may have failed before another one hung.
            self.init(
                layer: layer, end: found == nil ? .hung : .failed, count: found?.count, reason: found?.reason,
                seconds: seconds)
            return
        }
        var count = found?.count
        if count == nil, !succeeded, layer == .simulation {
            // The seed that trapped follows those that were told of.
            count = lines.count { $0.contains(" steps  ") } + 1
        }
        let trap = lines.first { $0.contains("Fatal error") || $0.contains("Assertion") }
        self.init(
            layer: layer, end: isTrap ? .died : succeeded ? .passed : .failed, count: count,
            reason: isTrap ? trap.map(String.init) : found?.reason, seconds: seconds)
    }

    private static func firstComplaint(in lines: [Substring], of layer: CheckLayer) -> (count: Int, reason: String)? {
        switch layer {
        // Seeds are counted from 1, cycles and trials from 0.
        case .simulation: return numbered("seed ", in: lines, from: 1)
        case .crashes: return numbered("cycle ", in: lines, from: 0)
        case .bitrot: return numbered("trial ", in: lines, from: 0)
        case .scenarios:
            let wrong = lines.filter { line in
                let words = line.split(separator: " ")
                return words.count == 4 && words[0].hasSuffix(":") && words[2] == "of" && words[1] != words[3]
            }
            return wrong.first.map { (wrong.count, String($0)) }
        case .tests, .storms, .locks:
            let wrong = lines.filter {
                $0.contains(" Test ") && $0.contains(" failed after ") && !$0.contains(" Test run ")
            }
            return wrong.first.map { (wrong.count, String($0.drop { !$0.isASCII || $0 == " " })) }
        // Its report is read, and nothing that it prints.
        case .chaos: return nil
        }
    }

    /// The first line that begins with the word, a number, and a comma or colon.
    private static func numbered(
        _ word: String, in lines: [Substring], from first: Int
    ) -> (count: Int, reason: String)? {
        for line in lines where line.hasPrefix(word) {
            let digits = line.dropFirst(word.count).prefix { $0.isNumber }
            let rest = line.dropFirst(word.count + digits.count)
            guard let number = Int(digits), rest.hasPrefix(",") || rest.hasPrefix(":") else { continue }
            return (number - first + 1, String(line))
        }
        return nil
    }

    /// Reads `report.json` of `claviger-chaos run`. Only findings count: skipped scenarios, mishaps and missed bounds
    /// come from small or busy machines and would seem to notice every bug.
    static func chaos(report: String, succeeded: Bool, isHung: Bool, seconds: Double) -> CheckVerdict {
        guard let campaign = try? JSONDecoder().decode(Campaign.self, from: Data(report.utf8)) else {
            let reason = isHung ? "it took too long" : "there is no report; its log may say why"
            return CheckVerdict(layer: .chaos, end: .undecided, reason: reason, seconds: seconds)
        }
        let complaints = campaign.scenarios.compactMap(\.complaint)
        if let first = complaints.first {
            return CheckVerdict(layer: .chaos, end: .failed, count: complaints.count, reason: first, seconds: seconds)
        }
        let obstacle = campaign.obstacle(succeeded: succeeded, isHung: isHung)
        return CheckVerdict(
            layer: .chaos, end: obstacle == nil ? .passed : .undecided, reason: obstacle, seconds: seconds)
    }
}

private struct Campaign: Decodable {
    var scenarios: [CampaignScenario]
    var leftBehind: [String]

    /// Why it shows nothing, where no scenario has found anything; nil: all is as it should be.
    func obstacle(succeeded: Bool, isHung: Bool) -> String? {
        if let obstacle = scenarios.lazy.compactMap(\.obstacle).first { return obstacle }
        if isHung { return "it took too long" }
        if let left = leftBehind.first { return "left behind: \(left)" }
        if scenarios.isEmpty { return "nothing was run" }
        return succeeded ? nil : "it ended as one that failed, and its report does not say why"
    }
}

private struct CampaignScenario: Decodable {
    struct Run: Decodable {
        struct Finding: Decodable {
            var kind: String
            var text: String
        }

        var findings: [Finding]
        var mishaps: [String]
    }

    struct Row: Decodable {
        var measure: String
        var missing: Int
        var passed: Bool?
    }

    var name: String
    var skipped: String?
    var runs: [Run]
    var rows: [Row]

    /// Kinds of findings that say that nobody could decide.
    private static let open: Set<String> = ["unanswered", "undecided"]

    /// What it says first against the nodes.
    var complaint: String? {
        let findings = runs.lazy.flatMap(\.findings).filter { !Self.open.contains($0.kind) }
        return findings.first.map { "\(name): \($0.kind): \($0.text)" }
    }

    /// Why it does not pass, where it says nothing against the nodes.
    var obstacle: String? {
        if let skipped { return "\(name) was skipped: \(skipped)" }
        if runs.isEmpty { return "\(name) was not run" }
        if let mishap = runs.lazy.flatMap(\.mishaps).first { return "\(name): \(mishap)" }
        if let open = runs.lazy.flatMap(\.findings).first { return "\(name): \(open.kind): \(open.text)" }
        return rows.first { $0.passed == false }.map { row in
            row.missing > 0
                ? "\(name): there is no figure for the bound of \(row.measure)"
                : "\(name): \(row.measure) is not within its bound, and nothing else was found"
        }
    }
}
