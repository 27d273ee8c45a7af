package import FederationHarness

/// Findings and figures of a run. A pure function of its record: the same record gives the same judgement, word for
/// word.
package struct Judgement: Sendable, Equatable {
    /// In the order of the checks.
    package let findings: [Finding]
    /// The findings that the run is not held to. No figure counts them.
    package let unjudged: [Finding]
    /// In the measures' units; without those that the run says nothing about.
    package let figures: [Measure: Double]

    /// Judges a run.
    ///
    /// - Parameter staleness: how old the state may be that a placement's nodes serve from; 60 s, the default of
    /// placements, where it is absent.
    /// - Parameter budget: how many steps the search for an order of the calls about one object may take.
    package init(
        of record: RunRecord, staleness: [String: Duration] = [:], budget: Int = 1_500_000,
        strictness: Strictness = .withBounds
    ) {
        let bounds = StalenessBounds(staleness, schedule: record.scenario.schedule)
        let disabled = DisabledTimes.all(record)
        var checker = RunChecker(record.withoutDeclaredLoss, staleness: bounds, disabled: disabled)
        checker.checkWrites()
        checker.checkKeys(budget: budget)
        checker.checkRegisters(budget: budget)
        let revocationLags = checker.checkRevocations()
        checker.checkVersions()
        let longestIsolated = checker.checkIsolation()
        checker.checkStandstills()
        checker.checkCiphertexts()
        checker.checkPolicies()
        let mostLeaders = checker.checkLeaders()
        checker.checkFences()
        checker.checkRestores()
        checker.checkDoctor()
        checker.checkProxies()
        checker.checkCaches()
        let partnerFigures = checker.checkPartner()
        checker.checkAudit(of: record)
        for leak in record.leaks { checker.report(.leak, leak) }
        for problem in record.turnoverProblems { checker.report(.turnover, problem) }
        findings = checker.findings.filter { strictness.judges(needsIdleMachine: $0.needsIdleMachine) }
        unjudged = checker.findings.filter { !strictness.judges(needsIdleMachine: $0.needsIdleMachine) }

        var figures = RunFigures(record, staleness: bounds, disabled: disabled).values
        figures[.minorityServes] = longestIsolated.map(RunTime.seconds)
        figures[.revocationLag] = revocationLags.sorted().percentile(99).map(RunTime.seconds)
        figures[.writers] = mostLeaders.map(Double.init)
        figures[.turnovers] = record.turnovers.map(Double.init)
        figures[.waitingEpochs] = record.waitingEpochs.map(Double.init)
        figures.merge(partnerFigures) { _, new in new }
        let kinds = findings.map(\.kind)
        // Writes that could not be read may be lost, so the run does not show that none was.
        let lost = kinds.count { $0 == .lostWrite }
        if lost > 0 || !kinds.contains(.unanswered) { figures[.lostWrites] = Double(lost) }
        figures[.violations] = Double(kinds.count(where: \.isViolation))
        figures[.unknownHistories] = Double(kinds.count { $0 == .undecided })
        if record.scenario.subject == .claviger {
            figures[.auditMismatches] = Double(kinds.count(where: \.isAuditMismatch))
            figures[.leaks] = Double(record.leaks.count)
        }
        self.figures = figures
    }
}

extension [Int64] {
    /// The smallest value that `percent` of a hundred do not exceed, if the values are sorted.
    func percentile(_ percent: Int) -> Int64? { isEmpty ? nil : self[(count * percent + 99) / 100 - 1] }
}
