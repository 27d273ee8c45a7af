import KeyModel
import Raft
import Sovereignty

/// What must hold in every state. Two leaders and a lost entry are noticed by the steps that bring them about.
extension ModeModel {
    /// A leader whose quorum has not left its term confirms reads, so it must have all that is committed.
    func checkReads(in state: ModelState) throws(ModelViolation) {
        for reign in state.reigns where reign.commit > 0 && !reign.log.starts(with: state.committed) {
            let outcome = quorum(of: reign, shortcut: .ownRegionRead).outcome {
                state.replicas[Self.replica($0)].term <= reign.term
            }
            if outcome == .won { throw ModelViolation(text: "a confirmed read misses a committed entry") }
        }
    }

    /// Any majority of a region that the newest record admits can go on, and all replicas together regain `both`.
    func checkProgress(from state: ModelState) throws(ModelViolation) {
        let directory = state.records.count - 1
        for region in members(of: state.committed).regions where state.records[directory].mode.admits(region.name) {
            let voters = region.voters.map(Self.replica)
            for choice in 0..<1 << voters.count where choice.nonzeroBitCount == voters.count / 2 + 1 {
                let alive = voters.indices.filter { choice >> $0 & 1 == 1 }.map { voters[$0] }
                try goOn(from: state, with: alive, isAlone: true)
            }
        }
        try goOn(from: state, with: Array(places.indices), isAlone: false)
    }

    /// Plays an election and its commits among these replicas and the newest directory, without any trouble.
    private func goOn(from state: ModelState, with alive: [Int], isAlone: Bool) throws(ModelViolation) {
        var state = state
        let directory = state.records.count - 1
        let who = "with \(alive.map(name).joined(separator: ", ")) left"
        let term = 1 + alive.reduce(Int(state.records[directory].term)) { max($0, state.replicas[$1].term) }
        let best = alive.reduce(alive[0]) { state.replicas[$0].log.isBehind(state.replicas[$1].log) ? $1 : $0 }
        let lineage = state.replicas[best].log.lineage
        if isAlone { try take(.ask(replica: best, term: term, directory: directory, lineage: lineage), in: &state) }
        guard try take(.stand(replica: best, term: term, isAlone: isAlone), in: &state) else {
            throw ModelViolation(text: "\(who), nobody can stand")
        }
        let appends = alive.map { ModelStep.append(reign: 0, replica: $0) }
        do {
            for step in alive.map({ .vote(reign: 0, replica: $0) }) + appends + [.propose(reign: 0, .naming)] + appends
            {
                try take(step, in: &state)
            }
        } catch {
            throw ModelViolation(text: "\(who), \(error.text)")
        }
        guard state.reigns[0].commit > 0 else { throw ModelViolation(text: "\(who), nothing is committed") }
        for report in state.reports { try take(.report(report, directory: directory), in: &state) }
        guard isAlone || state.records[directory].mode == .both else {
            throw ModelViolation(text: "\(who), the record does not come to say both")
        }
    }
}
