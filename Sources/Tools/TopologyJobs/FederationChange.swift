package import Administration
package import ClientAPI
package import NIOCore

/// A change that takes steps. It describes them, and asks for the next ones until none is left.
package struct FederationChange: Encodable {
    package typealias Answer = Claviger_V1_ApplyTopologyResponse

    /// One call may need several rounds of consensus between continents.
    package static let attemptTimeout = TimeAmount.seconds(3)
    /// A step that lasts is named again after this time, so that a person can tell a wait from a hang.
    private static let reminderInterval = Duration.seconds(30)

    /// The topology; nil for a change without one.
    let file: String?
    package let diff: [String]
    /// The differences that cannot be carried out, with the reasons.
    let obstacles: [String]
    /// In order. Empty where all is done at once.
    package let steps: [String]
    /// The parts of the change that cannot be undone.
    package let removals: [String]
    private(set) var applied = false
    /// The steps that are not known to be done, and that nothing waits for.
    private(set) var notDone: [String]
    /// What the file says and the federation does not do, although no step would change that.
    var notInForce: [String]
    /// What the file says and a placement has not shown, so that it may be in force or not.
    var notChecked: [String]
    /// Whether no quorum has confirmed the directory from which the node has planned.
    package private(set) var unconfirmed: Bool

    package init(_ plan: Answer) { self.init(plan, file: nil, policies: .init()) }

    init(_ plan: Answer, file: String?, policies: InitialPolicies.Plan) {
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
    package func refuseRemovals() throws(CommandFailure) {
        guard !removals.isEmpty else { return }
        throw CommandFailure(
            "nothing was changed: \(file ?? "the topology") would \(removals.joined(separator: ", ")), which cannot be "
                + "undone. Check that the file is the current one; if it is, omit --refuse-removals")
    }

    /// Whether there is nothing to apply.
    package var isEmpty: Bool { diff.isEmpty && steps.isEmpty }

    /// A line for each part of the file that applying it leaves open.
    var shortfalls: [String] { notDone.map(Self.line(ofNotDone:)) + doubts }

    /// Those of the lines that are about no step.
    private var doubts: [String] { notInForce.map { "NOT IN FORCE: \($0)" } + notChecked.map { "NOT CHECKED: \($0)" } }

    /// The plan for people.
    package var text: String {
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

    /// Gives `progress` the plan first, so that a person knows what was under way if the change fails; then each step.
    /// `consent` runs in between, and throws to change nothing. `finally` can add to the result, which is returned.
    func carryOut(
        within seconds: Int, progress: (String) throws -> Void, consent: () throws -> Void = {},
        call: () async throws -> Answer, finally: (inout FederationChange) async throws -> Void = { _ in }
    ) async throws -> FederationChange {
        try progress(text)
        try checkObstacles()
        try consent()
        var done = self
        done.notDone = try await follow(within: .seconds(seconds), call: call, progress: progress)
        try await finally(&done)
        done.applied = true
        done.unconfirmed = false
        return done
    }

    /// The lines about what is not in force or not checked, without those that the plan has shown already.
    package func doubts(beyond plan: FederationChange) -> [String] { doubts.filter { !plan.doubts.contains($0) } }

    /// Throws if the topology in `path` may be in force only in part.
    package func requireAll(of path: String) throws {
        let open = shortfalls
        guard !open.isEmpty else { return }
        let lines = ["\(path) may be in force only in part, so run the command again when this is settled:"] + open
        throw CommandFailure(lines.joined(separator: "\n  "))
    }

    /// Repeats the call until no step is left to wait for. Returns the steps that are not done all the same.
    package func follow(within time: Duration, call: () async throws -> Answer, progress: (String) throws -> Void)
        async throws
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
    package static func endings(of steps: [String], in answer: Answer) -> [String] {
        let rest = answer.steps.map { withoutHint($0.text) }
        return steps.map(withoutHint).filter { !rest.contains($0) }.map { step in
            answer.unawaitedSteps.contains(step) ? line(ofNotDone: step) : "done: \(step)"
        }
    }

    /// What is said of a step that nothing waits for.
    package static func line(ofNotDone step: String) -> String {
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

    /// Throws if the plan cannot be carried out.
    package func checkObstacles() throws(CommandFailure) {
        guard !obstacles.isEmpty else { return }
        let many = obstacles.count == 1 ? "one difference" : "\(obstacles.count) differences"
        throw CommandFailure(
            "\(file ?? "the change") cannot be applied: \(many) above cannot be carried out, and nothing was changed")
    }
}
