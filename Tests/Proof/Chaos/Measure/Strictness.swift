package import FederationHarness

/// Decides what a run is held to.
package enum Strictness: String, Sendable, Codable {
    /// Everything counts, so the run needs the machine to itself.
    case withBounds
    /// Only what needs no idle machine counts. The rest is measured and reported.
    case withoutBounds

    /// Whether a measure, a finding or a mishap with this property can fail a run.
    package func judges(needsIdleMachine: Bool) -> Bool { self == .withBounds || !needsIdleMachine }

    /// Whether a figure lets the run pass.
    ///
    /// A bound that is not judged still requires that the run has measured its figure. If the bound is a minimum, the
    /// figure must be above 0. Otherwise the run would pass without having done what the scenario is about.
    package func accepts(_ figure: Double?, under expectation: Expectation) -> Bool {
        guard let figure else { return false }
        if expectation.isMet(by: figure) { return true }
        if judges(needsIdleMachine: expectation.measure.needsIdleMachine) { return false }
        return expectation.measure.isMoreBetter ? figure > 0 : figure.isFinite
    }

    /// The mishaps of a run, those that are not judged included.
    package func mishaps(in record: RunRecord) -> [Mishap] {
        // With bounds, the gaps between answers fail a run in which no load got through.
        self == .withBounds ? record.mishaps : record.mishaps + record.silentLoads
    }
}

extension RunRecord {
    /// The loads that got no answer to any call which began after the last fault had begun.
    fileprivate var silentLoads: [Mishap] {
        let lastFault = events.filter { $0.kind == .fault }.map(\.at).max() ?? 0
        let answered = calls.filter { $0.isDone && $0.start >= lastFault }
        return scenario.loads.filter { $0.isSilent(among: answered) }.map { load in
            let name = "the load \(load.kind.rawValue) of \(load.placement)"
            return Mishap(.silentLoad, "\(name) got no answer after \(RunTime.text(lastFault))")
        }
    }
}

extension Load {
    fileprivate func isSilent(among answered: [RecordedCall]) -> Bool {
        switch kind {
        case .writes, .lifecycle, .crypto: !answered.contains { $0.load == kind && $0.placement == placement }
        // The subjects of these calls do not all name their placement.
        case .kubernetes, .probe, .policies, .listing, .revocation, .registers, .callers:
            !answered.contains { $0.load == kind }
        case .pinned: !answered.contains { $0.load == .probe }
        // The history has no calls of these, and the measure `turnovers` shows their work.
        case .turnover, .destruction: false
        // No scenario has these as a load.
        case .overload, .finalRead: false
        }
    }
}
