extension ModeModel {
    /// What a search came to.
    package struct Result: Sendable {
        package var states: Int
        package var violation: String?
        /// A shortest way to the violation.
        package var trace: [String] = []
    }

    /// Visits every state, breadth first.
    package func search() -> Result {
        var states = [start]
        var known = Set(states)
        var origins: [(state: Int, step: Int)] = [(0, 0)]
        var withProgress: Set<ModelState> = []
        var place = 0
        while place < states.count {
            for (number, step) in steps(from: states[place]).enumerated() {
                var next = states[place]
                do {
                    guard try take(step, in: &next) else { continue }
                    simplify(&next)
                    guard known.insert(next).inserted else { continue }
                    states.append(next)
                    origins.append((place, number))
                    try checkReads(in: next)
                    (next.reigns, next.grants, next.reports, next.writesLeft) = ([], [], [], 0)
                    if withProgress.insert(next).inserted { try checkProgress(from: next) }
                } catch {
                    let way = sequence(first: (state: place, step: number)) { $0.state == 0 ? nil : origins[$0.state] }
                    let trace = way.reversed().map {
                        words(for: steps(from: states[$0.state])[$0.step], in: states[$0.state])
                    }
                    return Result(states: states.count, violation: error.text, trace: trace)
                }
            }
            place += 1
        }
        return Result(states: states.count)
    }

    private func words(for step: ModelStep, in state: ModelState) -> String {
        let leader = { (place: Int) in "\(name(state.reigns[place].replica)) of term \(state.reigns[place].term)" }
        let witness = { (directory: Int) in directory == 0 ? "the first directory" : "the recovered directory" }
        return switch step {
        case .ask(let replica, let term, let directory, _):
            "\(witness(directory)) grants term \(term) to \(name(replica))"
        case .stand(let replica, let term, let isAlone):
            "\(name(replica)) stands in term \(term), \(isAlone ? "alone" : "for both regions")"
        case .vote(let reign, let replica): "\(name(replica)) votes for \(leader(reign))"
        case .propose(let reign, let entry): "\(leader(reign)) proposes a \(entry)"
        case .append(let reign, let replica): "\(name(replica)) stores the log of \(leader(reign))"
        case .report(let report, let directory): "\(witness(directory)) records both regions for term \(report.term)"
        case .recoverDirectory: "the directory is recovered from its present state"
        }
    }
}
