import FederationHarness
import YAMLGuard

/// Reads bounds by the names of measures, with ` middle` behind those for the median of all runs.
struct ExpectationReader {
    private static let middle = " middle"

    let subject: Scenario.Subject
    let loads: [Load]
    let schedule: [ScheduleItem]
    let exports: [String]
    let partner: Partnership?

    func expectations(_ value: YAMLValue) throws(DocumentError) -> [Expectation] {
        // Files cannot relax what must always hold.
        let always = subject == .claviger ? Measure.always.map(\.measure) : []
        let measures = Measure.allCases.filter { !always.contains($0) }
        return try value.members().map { (key, value) throws(DocumentError) in
            let isForMiddle = key.hasSuffix(Self.middle)
            let name = isForMiddle ? String(key.dropLast(Self.middle.count)) : key
            guard let measure = Measure(rawValue: name) else {
                throw value.error(
                    "there is no measure '\(name)'; \(KnownWords.help(for: name, among: measures.map(\.rawValue)))")
            }
            guard measures.contains(measure) else {
                throw value.error("'\(name)' is 0 in every run whatever a file says; leave it away")
            }
            if let problem = problem(with: measure) { throw value.error(problem) }
            return Expectation(measure, try bound(measure, value), isForMiddle: isForMiddle)
        }
    }

    private func bound(_ measure: Measure, _ value: YAMLValue) throws(DocumentError) -> Double {
        switch measure.unit {
        case .seconds: try value.time() / .seconds(1)
        case .count: Double(try value.integer(in: 0...1_000_000_000))
        case .share: try value.share()
        case .perMinute: try value.number(in: 0...6000)
        }
    }

    // MARK: - What figures are made from

    /// The reason why no run of the scenario can have the figure: a bound for it is a mistake.
    private func problem(with measure: Measure) -> String? {
        switch measure {
        case .writesBack, .writeErrors, .secondsWithWrites: withoutLoad([.writes, .lifecycle, .registers])
        case .cryptoGap, .cryptoErrors, .secondsWithCrypto: withoutLoad([.crypto])
        case .longestCrypto: withoutLoad([.crypto, .kubernetes])
        case .affectedCryptoGap, .affectedCryptoErrors: withoutLoad([.crypto]) ?? withoutAffectedRegion
        case .kubernetesGap, .kubernetesErrors: withoutLoad([.kubernetes])
        case .minorityServes:
            withoutLoad([.probe, .crypto])
                ?? withoutFault([.cut, .cutOneWay, .split, .flap, .kill, .end, .pause, .lose])
        case .revocationLag:
            withoutLoad([.revocation]).flatMap { load in withoutFault([.disableKey]).map { "\(load), or \($0)" } }
        case .firstCrypto: withoutLoad([.crypto, .probe, .kubernetes]) ?? withoutStart
        case .refusalAfterFull: withoutLoad([.writes, .lifecycle]) ?? withoutFault([.fillDisk])
        case .stormTime, .stormLongestCall, .stormErrors: withoutFault([.storm])
        case .turnovers, .waitingEpochs: withoutLoad([.turnover, .destruction])
        case .auditLag: withoutExport
        case .auditLoss, .auditLostRecords: withoutExport ?? withoutFault([.lose, .pause])
        case .pausedRTO, .drillRTO, .killedDrillRTO, .drillAgreement:
            withoutLoad([.writes, .lifecycle]) ?? withoutFault([.drill]) ?? withoutFault([.pause])
        case .partnerServes:
            schedule.contains(where: \.step.fault.partsFederations) ? nil : "needs 'cut: all, from: partner'"
        case .partnerLag: partner?.activity == .destruction ? nil : "needs a 'partner' with 'owner: destruction'"
        case .goodput: withoutFault([.overload])
        case .ordinaryShare: withoutLoad([.crypto]) ?? withoutFault([.overload])
        case .writers, .termsPerMinute, .nodeReady, .nodesEnded, .leaks, .lostWrites, .violations, .unknownHistories,
            .auditMismatches:
            nil
        }
    }

    private func withoutLoad(_ kinds: [Load.Kind]) -> String? {
        loads.contains { kinds.contains($0.kind) } ? nil : "needs a load of \(Load.Kind.words(kinds))"
    }

    private func withoutFault(_ verbs: [FaultVerb]) -> String? {
        schedule.contains { verbs.contains($0.verb) } ? nil : "needs one of \(FaultVerb.words(verbs)) in the schedule"
    }

    private var withoutExport: String? { exports.isEmpty ? "needs a placement in 'export'" : nil }

    private var withoutStart: String? {
        let starts = schedule.contains { item in
            [.start, .roll].contains(item.verb)
                || [.kill, .end, .drain, .lose, .losePower].contains(item.verb) && item.step.lasting != nil
        }
        return starts ? nil : "needs a node that starts again: 'start', 'roll', or a 'kill' with 'for'"
    }

    private var withoutAffectedRegion: String? {
        let isAffected = schedule.contains { item in
            [.lose, .split].contains(item.verb)
                || [.cut, .cutOneWay, .flap].contains(item.verb)
                    && item.step.fault.targets.contains { if case .clients = $0 { true } else { false } }
        }
        return isAffected ? nil : "needs a fault that is about a region's clients: 'lose', 'split', or clients cut off"
    }
}
