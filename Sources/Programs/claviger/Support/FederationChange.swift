import Administration
import ArgumentParser
import ClientAPI
import NIOCore
import ProgramSupport

/// How long a change of the federation is waited for, and for whom not.
struct ChangeOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("How long all steps together may take. (default: 600)", valueName: "seconds"),
        transform: DurationParser.seconds)
    var wait = 600

    @Option(
        help: ArgumentHelp("A node that is permanently lost. It is removed without wiping its keys.", valueName: "node")
    )
    var abandon: [String] = []

    func validate() throws {
        guard (0...86_400).contains(wait) else {
            throw ValidationError("--wait: \(wait) is not in the range 0 to 86400")
        }
    }
}

/// A change that takes steps: shows them, and asks for the next ones until none is left.
struct FederationChange: Encodable {
    typealias Answer = Claviger_V1_ApplyTopologyResponse

    /// One call may need several rounds of consensus between continents.
    static let attemptTimeout = TimeAmount.seconds(3)
    /// A step that lasts is named again after this time, so that a person can tell a wait from a hang.
    private static let reminderInterval = Duration.seconds(30)

    /// The topology; nil for a change without one.
    let file: String?
    let diff: [String]
    /// What of it cannot be made so, with the reasons.
    let obstacles: [String]
    /// In order. Empty where all is done at once.
    let steps: [String]
    /// What of it cannot be undone.
    let removals: [String]
    private(set) var applied = false
    /// The steps that are not known to be done, and that nothing waits for.
    private(set) var notDone: [String]
    /// What the file says and the federation does not do, although no step would change that.
    var notInForce: [String]
    /// What the file says and a placement has not shown, so that it may be in force or not.
    var notChecked: [String]
    /// Whether no quorum has confirmed the directory from which the node has planned.
    private(set) var unconfirmed: Bool

    init(_ plan: Answer, file: String? = nil, policies: InitialPolicies.Plan = .init()) {
        self.file = file
        diff = plan.diff + policies.lines
        notDone = plan.unawaitedSteps
        notInForce = policies.notInForce
        notChecked = policies.notChecked
        unconfirmed = plan.unconfirmed
        obstacles = plan.obstacles
        steps = obstacles.isEmpty && plan.steps.contains(where: \.waits) ? plan.steps.map(\.text) : []
        removals = plan.removals.isEmpty ? Self.removals(inLinesOf: plan) : plan.removals
    }

    /// Nodes of 0.2 name no removals, but their lines have them.
    private static func removals(inLinesOf plan: Answer) -> [String] {
        let removed = plan.diff.filter { $0.hasPrefix("- ") }.map { "remove \($0.dropFirst(2))" }
        let abandoned = plan.steps.map(\.text).filter { $0.hasPrefix("abandon node ") }
        return removed + abandoned.map { text in String(text.prefix { $0 != ":" }) }
    }

    /// Throws if the change has a removal.
    func refuseRemovals() throws(CommandFailure) {
        guard !removals.isEmpty else { return }
        throw CommandFailure(
            "nothing was changed: \(file ?? "the topology") would \(removals.joined(separator: ", ")), which cannot be "
                + "undone. Check that the file is the current one; if it is, omit --refuse-removals")
    }

    /// Whether there is nothing to apply.
    var isEmpty: Bool { diff.isEmpty && steps.isEmpty }

    /// A line for each part of the file that applying it leaves open.
    var shortfalls: [String] { notDone.map(Self.line(ofNotDone:)) + doubts }

    /// Those of the lines that are about no step.
    private var doubts: [String] { notInForce.map { "NOT IN FORCE: \($0)" } + notChecked.map { "NOT CHECKED: \($0)" } }

    private var text: String {
        guard !isEmpty else {
            guard let file else { return "nothing is left to do" }
            if shortfalls.isEmpty {
                return unconfirmed ? "one node knows of no difference from \(file)" : "the federation matches \(file)"
            }
            let verb = notDone.isEmpty && notInForce.isEmpty ? "may differ" : "differs"
            return (["there is nothing to apply, but the federation \(verb) from \(file):"] + shortfalls)
                .joined(separator: "\n")
        }
        let numbered = steps.enumerated().map { "  \($0.offset + 1). \($0.element)" }
        return (diff + (steps.isEmpty ? [] : ["steps:"] + numbered) + shortfalls).joined(separator: "\n")
    }

    /// Prints the plan, and throws if it cannot be carried out.
    func show(on output: Output) throws {
        try output.item(self, text: text)
        if unconfirmed {
            Console.complain("warning: the directory has no quorum, so the plan may be outdated: see `claviger doctor`")
        }
        try checkObstacles()
    }

    /// Prints the plan first, so that a person knows what was under way if the change fails; then each step.
    /// `consent` runs in between, and throws to change nothing. `finally` can add to the result, which is returned.
    @discardableResult
    func carryOut(
        within seconds: Int, on output: Output, consent: () throws -> Void, call: () async throws -> Answer,
        finally: (inout FederationChange) async throws -> Void
    ) async throws -> FederationChange {
        let say = { (line: String) in if output.format == .table { try Console.say(line) } }
        try say(text)
        try checkObstacles()
        try consent()
        var done = self
        done.notDone = try await follow(within: .seconds(seconds), call: call, progress: say)
        try await finally(&done)
        done.applied = true
        done.unconfirmed = false
        // The plan and the steps have named the rest.
        let found = done.doubts.filter { !doubts.contains($0) }
        if output.format == .json || !isEmpty {
            try output.item(done, text: (found + ["applied"]).joined(separator: "\n"))
        }
        return done
    }

    /// As above, for a change that the command names itself.
    func carryOut(within seconds: Int, on output: Output, call: () async throws -> Answer) async throws {
        try await carryOut(within: seconds, on: output, consent: {}, call: call, finally: { _ in })
    }

    /// Repeats the call until no step is left to wait for. Returns the steps that are not done all the same.
    func follow(within time: Duration, call: () async throws -> Answer, progress: (String) throws -> Void) async throws
        -> [String]
    {
        let began = ContinuousClock.now
        var left = steps
        var awaited: String?
        var awaitedSince = began
        var lastLine = began
        while true {
            var trouble = ""
            do {
                let answer = try await call()
                for line in Self.endings(of: left, in: answer) { try progress(line) }
                left = answer.steps.map(\.text)
                guard let next = left.first else { return answer.unawaitedSteps }
                if next != awaited {
                    try progress("now:  \(next)")
                    awaited = next
                    awaitedSince = .now
                    lastLine = .now
                }
            } catch let error as ClientError where !left.isEmpty && Self.isTemporary(error.code) {
                trouble = " (\(error))"
            }
            guard .now < began + time else {
                throw CommandFailure(
                    "not finished after \(time.components.seconds) s, at the step: \(left.first ?? "")\(trouble). "
                        + "Moves that have started continue; run the command again for the remaining steps")
            }
            let waited = awaitedSince.duration(to: .now)
            if .now >= lastLine + Self.reminderInterval {
                try progress("waiting for \(waited.components.seconds) s: \(left.first ?? "")\(trouble)")
                lastLine = .now
            }
            // Every call leaves an audit record, so a step that lasts is asked about less and less often.
            let pause = min(Self.reminderInterval, .milliseconds(200) + waited / 10)
            try await Task.sleep(until: min(.now + pause, began + time))
        }
    }

    /// A line for each of the steps that the answer no longer lists.
    private static func endings(of steps: [String], in answer: Answer) -> [String] {
        let rest = answer.steps.map { withoutHint($0.text) }
        return steps.map(withoutHint).filter { !rest.contains($0) }.map { step in
            answer.unawaitedSteps.contains(step) ? line(ofNotDone: step) : "done: \(step)"
        }
    }

    /// What is said of a step that nothing waits for.
    static func line(ofNotDone step: String) -> String {
        "NOT DONE: \(step). It goes on when the node answers: see `claviger doctor`"
    }

    /// A hint in parentheses comes and goes while its step lasts.
    private static func withoutHint(_ step: String) -> String {
        guard step.hasSuffix(")"), let start = step.lastIndex(of: "(") else { return step }
        return String(step[..<start].dropLast())
    }

    /// Whether an error can come of leaders and nodes that change.
    private static func isTemporary(_ code: ClientError.Code) -> Bool {
        [.noLeader, .outcomeUnknown, .stale, .unreachable, .deadlineExceeded, .overloaded, .generationConflict]
            .contains(code)
    }

    private func checkObstacles() throws(CommandFailure) {
        guard !obstacles.isEmpty else { return }
        let many = obstacles.count == 1 ? "one difference" : "\(obstacles.count) differences"
        throw CommandFailure(
            "\(file ?? "the change") cannot be applied: \(many) above cannot be carried out, and nothing was changed")
    }
}
