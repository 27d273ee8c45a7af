import FederationHarness
import KeyModel

/// Checks the record of a run, and collects what must not be in it.
struct RunChecker {
    let record: RunRecord
    let staleness: StalenessBounds
    /// By key.
    let disabled: [String: DisabledTimes]
    private(set) var findings: [Finding] = []

    init(_ record: RunRecord, staleness: StalenessBounds, disabled: [String: DisabledTimes]) {
        self.record = record
        self.staleness = staleness
        self.disabled = disabled
    }

    /// - Parameter calls: numbers of the calls concerned.
    mutating func report(_ kind: Finding.Kind, _ text: String, _ calls: Int...) {
        findings.append(Finding(kind: kind, text: text, calls: calls.sorted()))
    }

    /// Reports that the run did less than its scenario asks for, as it may on a busy machine.
    mutating func reportShortfall(_ text: String) {
        findings.append(Finding(kind: .unanswered, text: text, needsIdleMachine: true))
    }

    /// Calls of these loads, grouped by subject and sorted by start.
    private func calls(of loads: [Load.Kind]) -> [(subject: String, calls: [RecordedCall])] {
        Dictionary(grouping: record.calls.filter { loads.contains($0.load) }, by: \.subject)
            .sorted { $0.key < $1.key }.map { ($0.key, $0.value.begun) }
    }

    // MARK: - Writes and leaders

    /// Checks that every acknowledged creation is there after all faults were undone.
    mutating func checkWrites() {
        let reads = Dictionary(record.finalReads.map { ($0.key, $0.exists) }, uniquingKeysWith: { $1 })
        var known: Set<String> = []
        for call in record.calls where call.isDone && Self.makes(call) && known.insert(call.subject).inserted {
            let words = "\(call.words) was acknowledged"
            let exists: Bool? = reads[call.subject] ?? nil
            switch exists {
            case true?: continue
            case false?: report(.lostWrite, "\(call.subject) is gone: \(words)", call.number)
            case nil: report(.unanswered, "nobody could say whether \(call.subject) is there: \(words)", call.number)
            }
        }
    }

    private static func makes(_ call: RecordedCall) -> Bool {
        switch (call.load, call.request) {
        case (.writes, .create), (.lifecycle, .create), (.writes, .put), (.registers, .put): true
        default: false
        }
    }

    /// Checks that a group has one leader in each term. Returns the most nodes that claimed one term; nil if no terms
    /// are known, as of etcd.
    mutating func checkLeaders() -> Int? {
        struct Term: Hashable {
            let group: String
            let number: UInt64
            /// A placement that is restored counts its terms anew.
            let restores: Int
        }
        let leaders = Dictionary(grouping: record.events.filter { $0.kind == .leader && $0.term > 0 }) { event in
            Term(
                group: event.group, number: event.term,
                restores: record.restores.count { $0.placement == event.group && $0.began < event.at })
        }
        let place = { (term: Term) in (term.group, term.restores, term.number) }
        for (term, events) in leaders.sorted(by: { place($0.key) < place($1.key) })
        where Set(events.flatMap(\.nodes)).count > 1 {
            let words = events.map { "\($0.nodes.joined(separator: ", ")) at \(RunTime.text($0.at))" }
                .joined(separator: "; ")
            report(.twoLeaders, "\(term.group) had more than one leader in term \(term.number): \(words)")
        }
        return leaders.values.map { Set($0.flatMap(\.nodes)).count }.max()
    }

    // MARK: - Orders

    /// Checks that one copy of each key, called by one client at a time, could have given all answers.
    ///
    /// An unconfirmed read may be as old as the placement's bound of staleness. That bound is one of crypto: a node
    /// that is or was just affected by a fault answers reads from what it has, however old. Reads after the load's end
    /// are the last calls of each key, so what was lost shows there.
    mutating func checkKeys(budget: Int) {
        guard record.scenario.subject == .claviger else { return }
        let affected = AffectedTimes.ofNodes(in: record)
        let staleness = staleness
        let age = { (call: RecordedCall) -> Int64 in
            let isAffected = affected.overlap(call.node, from: call.start, until: call.end ?? .max)
            return isAffected ? call.start : staleness[call.placement]
        }
        for (key, calls) in calls(of: [.lifecycle, .writes, .finalRead]) {
            if let conflict = KeyClaims(key, calls).conflict(staleness: age) {
                findings.append(conflict)
            } else if let name = try? KeyName(parsing: key) {
                findings += OrderSearch(name, calls, staleness: age)
                    .findings(.noOrder, about: key, "answers", count: calls.count, budget: budget)
            } else {
                findings.append(
                    Finding(kind: .undecided, text: "\(key) is not the name of a key", calls: calls.map(\.number)))
            }
        }
    }

    /// Checks that each read of a register of etcd returns the last write, in one order for all clients.
    mutating func checkRegisters(budget: Int) {
        guard record.scenario.subject == .etcd else { return }
        for (register, calls) in calls(of: [.registers, .writes, .finalRead]) {
            findings += OrderSearch(calls)
                .findings(.staleRead, about: register, "reads", count: calls.count, budget: budget)
        }
    }

    // MARK: - Policies

    /// Checks that policies' generations only grow, and that a write is read after the bound of staleness.
    mutating func checkPolicies() {
        let affected = AffectedTimes.ofNodes(in: record)
        for (policy, calls) in calls(of: [.policies]) {
            for (number, first, other) in calls.contradictions(\.policy) {
                report(
                    .policy, "\(policy) has two texts of generation \(number): \(first.words), \(other.words)",
                    first.number, other.number)
            }
            let puts = calls.filter(\.mayHaveHappened).compactMap { call -> (UInt64, Int64)? in
                if case .putPolicy(let digest) = call.request { (digest, call.start) } else { nil }
            }
            let firstPuts = Dictionary(puts, uniquingKeysWith: min)
            for call in calls.ended {
                guard let text = call.policy?.value, firstPuts[text] ?? .max > call.end ?? .max else { continue }
                report(.policy, "\(policy): \(call.words) was shown a text that nobody had put", call.number)
            }
            let newest = HighestShown(calls) { $0.policy?.number }
            // A write is newer than all that was shown before it began, a read at least as new as what was shown longer
            // ago than the bound. A node that a fault affects shows what it has.
            for call in calls
            where call.isWrite || !affected.overlap(call.node, from: call.start, until: call.end ?? .max) {
                let age = call.isWrite ? 0 : staleness[call.placement]
                guard let before = newest.before(call.start - age) else { continue }
                let words = "generation \(before.number) of \(before.call.words)"
                if call.request == .getPolicy, call.refusal == "keyNotFound" {
                    report(
                        .policy, "\(policy): \(call.words) was told that there is none, after \(words)",
                        before.call.number, call.number)
                }
                guard let own = call.policy?.number, own < before.number || call.isWrite && own == before.number
                else { continue }
                report(
                    .policy, "\(policy): \(call.words) was shown generation \(own), after \(words)",
                    before.call.number, call.number)
            }
        }
    }
}

extension RecordedCall {
    /// The generation of the policy in the answer, and the digest of its text.
    fileprivate var policy: (number: UInt64, value: UInt64)? {
        if case .done(.policy(let digest, let generation)) = outcome { (generation, digest) } else { nil }
    }
}
