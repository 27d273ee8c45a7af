import FederationHarness

/// The figures of a run. A measure that the run says nothing about is absent.
struct RunFigures {
    let record: RunRecord
    /// The length of the load in nanoseconds.
    let length: Int64
    var values: [Measure: Double] = [:]

    private let staleness: StalenessBounds
    private let disabled: [String: DisabledTimes]
    /// The beginning of the first fault, or of the load if there is none.
    private let firstFault: Int64

    init(_ record: RunRecord, staleness: StalenessBounds, disabled: [String: DisabledTimes]) {
        self.record = record
        self.staleness = staleness
        self.disabled = disabled
        length = RunTime.nanoseconds(record.scenario.length)
        firstFault = record.events.filter { $0.kind == .fault }.map(\.at).min() ?? 0
        addWrites()
        addCrypto()
        addKubernetes()
        addLeaders()
        addStarts()
        addFaults()
        addOverload()
        addAuditExport()
        addDrills()
    }

    /// Measures writes of the loads `writes`, `lifecycle` and `registers`, by placement. Refusals for the key's state
    /// are answers, not errors.
    private mutating func addWrites() {
        let answers = ["alreadyExists", "keyNotFound", "generationConflict", "invalidKeyState", "quotaExceeded"]
        let calls = record.calls.filter { [.writes, .lifecycle, .registers].contains($0.load) && $0.isWrite }
        guard let gaps = AnswerGaps(calls, length: length, byRegion: false, isAnswered: \.isDone) else { return }
        values[.writesBack] = RunTime.seconds(gaps.longest(after: firstFault))
        values[.secondsWithWrites] = gaps.shareOfSeconds
        values[.writeErrors] = Double(calls.count { !$0.isDone && !answers.contains($0.refusal ?? "") })
    }

    /// Measures the load `crypto`, by region. A gap or a failure is an affected one if it overlaps a fault of the
    /// region's clients, or the time shortly after.
    private mutating func addCrypto() {
        let isLong = { (call: RecordedCall) in call.isCrypto && (call.load == .crypto || call.load == .kubernetes) }
        // A call without an end lasts to the end of the load.
        values[.longestCrypto] = record.calls.filter(isLong)
            .map { RunTime.seconds(($0.end ?? max(length, $0.start)) - $0.start) }.max()
        let calls = record.calls.filter { $0.load == .crypto && $0.isCrypto }
        values[.secondsWithCrypto] =
            AnswerGaps(calls, length: length, byRegion: false, isAnswered: \.isServed)?.shareOfSeconds

        // The refusal of a disabled key is an answer.
        let isAnswered = { [disabled, staleness] (call: RecordedCall) in
            call.isServed || call.refusal == "invalidKeyState" && disabled.mayHaveRefused(call, staleness)
        }
        let affected = AffectedTimes.ofRegions(in: record)
        let gaps = AnswerGaps(calls, length: length, byRegion: true, isAnswered: isAnswered)
        let kinds: [(Measure, Measure, Bool)] = [
            (.cryptoGap, .cryptoErrors, false), (.affectedCryptoGap, .affectedCryptoErrors, true),
        ]
        for (gap, errors, isAffected) in kinds {
            values[gap] = gaps?.longest(after: firstFault) { stream, from, until in
                affected.overlap(stream.region, from: from, until: until) == isAffected
            }.map(RunTime.seconds)
            let own = calls.filter { call in
                let end = call.end ?? max(length, call.start)
                return affected.overlap(call.region, from: call.start, until: end) == isAffected
            }
            if !own.isEmpty { values[errors] = Double(own.count { !isAnswered($0) }) }
        }
    }

    /// Measures calls at plugins, by region. A status that is not healthy is a failure, too.
    private mutating func addKubernetes() {
        let calls = record.calls.filter { $0.load == .kubernetes }
        guard
            let gaps = AnswerGaps(calls.filter(\.isCrypto), length: length, byRegion: true, isAnswered: \.isServed)
        else { return }
        values[.kubernetesGap] = RunTime.seconds(gaps.longest(after: firstFault))
        let failed = calls.count { call in
            if case .done(.status(isHealthy: false, _)) = call.outcome { true } else { !call.isServed }
        }
        values[.kubernetesErrors] = Double(failed)
    }
}
