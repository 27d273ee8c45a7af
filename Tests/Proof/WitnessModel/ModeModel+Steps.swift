import KeyModel
import Raft
import Sovereignty

/// One thing that can happen. A reign is named by its place in the state.
enum ModelStep {
    case ask(replica: Int, term: Int, directory: Int, lineage: Int)
    case stand(replica: Int, term: Int, isAlone: Bool)
    case vote(reign: Int, replica: Int)
    case propose(reign: Int, ModelLog.Entry)
    case append(reign: Int, replica: Int)
    case report(ModelState.Message, directory: Int)
    case recoverDirectory
}

/// A state that must never be reached.
struct ModelViolation: Error {
    var text: String
}

extension ModeModel {
    /// The first replica leads both regions in the first term, and the directory knows that.
    var start: ModelState {
        let log = ModelLog().appending(.opening, inTerm: 1)
        let founders = size.voters[0] + size.voters[1]
        return ModelState(
            replicas: places.indices.map { $0 < founders ? .init(term: 1, log: log) : .init() },
            reigns: [.init(term: 1, replica: 0, isAlone: false, log: log, isElected: true, commit: 1)],
            records: [WitnessRecord().entering(.both, in: 1, at: 0)], committed: log, writesLeft: size.writes)
    }

    /// Some of them are not possible, or change nothing.
    func steps(from state: ModelState) -> [ModelStep] {
        var steps: [ModelStep] = size.recovers && state.records.count == 1 ? [.recoverDirectory] : []
        for (replica, own) in state.replicas.enumerated() {
            let next = [own.term + 1] + state.records.map { Int($0.term) + 1 }
            for term in 2...size.terms {
                steps.append(.stand(replica: replica, term: term, isAlone: true))
                guard next.contains(term) else { continue }
                steps.append(.stand(replica: replica, term: term, isAlone: false))
                // A request may be from the time when the log still named the first directory.
                for lineage in 0...own.log.lineage {
                    steps += state.records.indices.map {
                        .ask(replica: replica, term: term, directory: $0, lineage: lineage)
                    }
                }
            }
        }
        for (place, reign) in state.reigns.enumerated() {
            steps += places.indices.map {
                reign.isElected ? .append(reign: place, replica: $0) : .vote(reign: place, replica: $0)
            }
            if reign.isElected { steps += [.write, .naming, .replacement].map { .propose(reign: place, $0) } }
        }
        for report in state.reports { steps += state.records.indices.map { .report(report, directory: $0) } }
        return steps
    }

    /// Returns whether the step was possible. If not, the state is as before.
    @discardableResult
    func take(_ step: ModelStep, in state: inout ModelState) throws(ModelViolation) -> Bool {
        switch step {
        case .ask(let replica, let term, let directory, let lineage):
            return ask(directory, for: .init(term: term, replica: replica, lineage: lineage), in: &state)
        case .stand(let replica, let term, let isAlone): return try stand(replica, term, isAlone: isAlone, in: &state)
        case .vote(let reign, let replica): return try vote(for: reign, by: replica, in: &state)
        case .propose(let reign, let entry): return propose(entry, by: reign, in: &state)
        case .append(let reign, let replica): return try append(from: reign, to: replica, in: &state)
        case .report(let report, let directory): return accept(report, at: directory, in: &state)
        case .recoverDirectory:
            // Nobody has to use the copy soon, so it stands for every later recovery from this state.
            let copy = state.records[0]
            state.records.append(mistake == .survivingRecord ? copy : copy.withoutFailover(at: 0))
            return true
        }
    }

    // MARK: The directories

    private func ask(_ directory: Int, for grant: ModelState.Message, in state: inout ModelState) -> Bool {
        let (region, term) = (places[grant.replica], UInt64(grant.term))
        var record = state.records[directory]
        if mistake == .anyRegion, record.mode.region != nil {
            record = WitnessRecord(mode: .both, term: record.term, bothTerm: record.bothTerm, since: 0)
        }
        let lastLogTerm = mistake == .oldDisk ? UInt64.max : UInt64(state.replicas[grant.replica].log.lastTerm)
        guard grant.lineage == directory || mistake == .anyLineage,
            record.objection(toAlone: region, in: term, lastLogTerm: lastLogTerm) == nil
        else { return false }
        state.records[directory] = record.entering(.alone(region), in: term, at: 0)
        state.grants.insertOnce(grant)
        return true
    }

    private func accept(_ report: ModelState.Message, at directory: Int, in state: inout ModelState) -> Bool {
        let (record, term) = (state.records[directory], UInt64(report.term))
        guard report.lineage == directory || mistake == .anyLineage,
            record.objection(toBothIn: term) == nil || mistake == .lateBoth
        else { return false }
        state.records[directory] = record.entering(.both, in: term, at: 0)
        return true
    }

    // MARK: Raft

    private func stand(_ replica: Int, _ term: Int, isAlone: Bool, in state: inout ModelState) throws(ModelViolation)
        -> Bool
    {
        let own = state.replicas[replica]
        let isGranted = state.grants.contains { grant in
            grant.replica == replica && (grant.term == term || mistake == .keptGrant)
                && (grant.lineage == own.log.lineage || mistake == .grantOutlivesLineage)
        }
        guard term > own.term, own.log.count > 0, members(of: own.log).voters.contains(Self.id(replica)),
            isGranted || !isAlone
        else { return false }
        state.reigns.append(.init(term: term, replica: replica, isAlone: isAlone, log: own.log))
        return try vote(for: state.reigns.count - 1, by: replica, in: &state)
    }

    private func vote(for place: Int, by voter: Int, in state: inout ModelState) throws(ModelViolation) -> Bool {
        var reign = state.reigns[place]
        guard !reign.isElected, state.replicas[voter].term < reign.term, !reign.log.isBehind(state.replicas[voter].log)
        else { return false }
        state.replicas[voter].term = reign.term
        reign[voter] = 1
        if state.isRunning(reign), quorum(of: reign).outcome({ reign[Self.replica($0)] == 1 }) == .won {
            if state.reigns.contains(where: { $0.isElected && $0.term == reign.term }) {
                throw ModelViolation(text: "a term has two leaders")
            }
            (reign.isElected, reign.answers) = (true, 0)
            reign.log = reign.log.appending(.opening, inTerm: reign.term)
            if mistake == .earlyBoth { sendReport(of: reign, naming: reign.log.lineage, in: &state) }
        }
        state.reigns[place] = reign
        return true
    }

    private func propose(_ entry: ModelLog.Entry, by place: Int, in state: inout ModelState) -> Bool {
        let reign = state.reigns[place]
        let isNew = reign.commit > 0 && !reign.log.contains(entry)
        let isPossible =
            switch entry {
            case .opening: false
            case .write: state.writesLeft > 0
            case .naming: isNew && !reign.isAlone && state.records.count > 1
            case .replacement: isNew && size.replaces && reign.isAlone && places[reign.replica] == Self.regions[0]
            }
        guard isPossible, state.isRunning(reign) else { return false }
        if entry == .write { state.writesLeft -= 1 }
        state.reigns[place].log = reign.log.appending(entry, inTerm: reign.term)
        return true
    }

    /// The leader commits at once, since a later commit would promise less. Its own disk is a replica like the others.
    private func append(from place: Int, to replica: Int, in state: inout ModelState) throws(ModelViolation) -> Bool {
        var reign = state.reigns[place]
        guard reign.isElected, state.replicas[replica].term <= reign.term,
            members(of: reign.log).contains(Self.id(replica))
        else { return false }
        state.replicas[replica] = .init(term: reign.term, log: reign.log)
        guard state.isRunning(reign) else { return true }
        reign[replica] = reign.log.count
        let agreed = Int(quorum(of: reign, shortcut: .ownRegionCommit).agreed { UInt64(reign[Self.replica($0)]) })
        if agreed > reign.commit {
            reign.commit = agreed
            let history = reign.log.prefix(agreed)
            if history.starts(with: state.committed) { state.committed = history }
            guard state.committed.starts(with: history) else { throw ModelViolation(text: "a committed entry is lost") }
            sendReport(of: reign, naming: history.lineage, in: &state)
        }
        state.reigns[place] = reign
        return true
    }

    private func sendReport(of reign: ModelState.Reign, naming lineage: Int, in state: inout ModelState) {
        if !reign.isAlone { state.reports.insertOnce(.init(term: reign.term, replica: 0, lineage: lineage)) }
    }

    // MARK: Equal futures

    /// Forgets what can have no effect any more, so that states with the same future are one.
    func simplify(_ state: inout ModelState) {
        let known = state
        if mistake != .keptGrant { state.grants.removeAll { $0.term <= known.replicas[$0.replica].term } }
        if mistake != .lateBoth, mistake != .anyLineage {
            state.reports.removeAll { $0.term <= known.records[$0.lineage].term }
        }
        state.reigns = known.reigns.compactMap { simplified($0, in: known) }
        state.reigns.sort { ($0.term, $0.replica) < ($1.term, $1.replica) }
    }

    private func simplified(_ reign: ModelState.Reign, in state: ModelState) -> ModelState.Reign? {
        var reign = reign
        guard reign.isElected else {
            // The votes that a hopeless candidate would still get only raise terms, which its voters can do themselves.
            let outcome = quorum(of: reign).outcome { voter in
                reign[Self.replica(voter)] == 1 || state.replicas[Self.replica(voter)].term < reign.term
            }
            return state.isRunning(reign) && outcome == .won ? reign : nil
        }
        guard state.isRunning(reign) else {
            (reign.answers, reign.commit, reign.isAlone) = (0, 0, false)
            return state.replicas.contains { $0.term <= reign.term } ? reign : nil
        }
        for replica in places.indices where reign[replica] <= reign.commit { reign[replica] = 0 }
        return reign
    }
}

extension [ModelState.Message] {
    fileprivate mutating func insertOnce(_ message: Element) {
        if !contains(message) { insert(message, at: firstIndex { $0 > message } ?? count) }
    }
}
