import FederationHarness

/// Checks that the partner opens the owner's ciphertexts exactly as long as it may.
extension RunChecker {
    private typealias Call = RunRecord.PartnerCall

    /// After a cut, the partner gives up the pull that hangs, connects again, and pulls.
    private static let reconnection: Int64 = 15_000_000_000
    /// A cut is noted a moment before it takes effect.
    private static let cutDelay: Int64 = 1_000_000_000

    /// Returns the figures about the partner.
    mutating func checkPartner() -> [Measure: Double] {
        guard let run = record.partner, let partnership = record.scenario.partner else { return [:] }
        let lease = RunTime.nanoseconds(partnership.lease)
        let cuts = record.cutsBetweenFederations
        for problem in run.openReceipts { report(.turnover, problem) }
        checkLeases(of: run, cuts: cuts, lease: lease)
        checkFailures(of: run, cuts: cuts)
        var figures: [Measure: Double] = [:]
        figures[.partnerServes] = cuts.compactMap { cut in
            let refusals = run.calls.filter { $0.isRefused && cut.contains($0.end) && !run.isRevoked(before: $0) }
            return refusals.map { Double($0.end - cut.lowerBound) / Double(lease) }.min()
        }.min()
        figures[.partnerLag] = run.revocations.map { revocation in
            let last = run.calls.filter { $0.key == revocation.key && $0.outcome == .opened }.map(\.start).max()
            return RunTime.seconds(max(0, (last ?? 0) - revocation.acknowledged))
        }.max()
        return figures
    }

    private mutating func checkLeases(of run: RunRecord.PartnerRun, cuts: [Range<Int64>], lease: Int64) {
        let late = run.calls.filter { call in
            guard call.outcome == .opened else { return false }
            let outlastsCut = cuts.contains { cut in
                call.start > cut.lowerBound + lease + Self.cutDelay && call.end < cut.upperBound
            }
            // The owner records a lease before it gives it out, so every later reading covers the call.
            let reading = run.leases.first { $0.key == call.key && $0.asked > call.end }
            return outlastsCut || call.start > reading?.leaseEnd ?? .max
        }
        reportEachNode(.servedAfterLease, late) { _ in "after the end of the lease" }
    }

    private mutating func checkFailures(of run: RunRecord.PartnerRun, cuts: [Range<Int64>]) {
        let opened = run.calls.filter { $0.outcome == .opened }
        let failed = run.calls.filter { call in
            switch call.outcome {
            case .opened: return false
            case .wrongPlaintext: return true
            case .unanswered: return !record.isRestarting(call.node, from: call.start, until: call.end)
            case .refused:
                if run.isRevoked(before: call) { return false }
                return !cuts.contains { cut in
                    // A holder that opens again during the cut had a live lease when it refused.
                    let hasEnded = !opened.contains {
                        $0.node == call.node && $0.key == call.key && $0.start > call.end && $0.end < cut.upperBound
                    }
                    return call.end >= cut.lowerBound && call.start - Self.reconnection < cut.upperBound && hasEnded
                }
            }
        }
        reportEachNode(.unopened, failed) { "with the outcome \($0.outcome)" }
    }

    /// A fault of this kind hits hundreds of calls, so each node gets one finding.
    private mutating func reportEachNode(_ kind: Finding.Kind, _ calls: [Call], _ problem: (Call) -> String) {
        for (node, calls) in Dictionary(grouping: calls, by: \.node).sorted(by: { $0.key < $1.key }) {
            let first = calls[0]
            report(
                kind,
                "\(node) of the partner was asked for \(first.key) at \(RunTime.text(first.start)), and ended the call "
                    + "\(problem(first)); \(calls.count) such calls in all")
        }
    }
}

extension RunRecord.PartnerCall {
    fileprivate var isRefused: Bool { if case .refused = outcome { true } else { false } }
}

extension RunRecord.PartnerRun {
    fileprivate func isRevoked(before call: RunRecord.PartnerCall) -> Bool {
        revocations.contains { $0.key == call.key && $0.asked <= call.end }
    }
}

extension RunRecord {
    /// A cut that the schedule does not undo ends with the load.
    fileprivate var cutsBetweenFederations: [Range<Int64>] {
        events.filter { $0.kind == .fault && $0.fault?.partsFederations == true }.map { cut in
            let end = events.first { event in
                event.at >= cut.at && (event.fault == .mend || event.kind == .undone && event.fault == cut.fault)
            }
            return cut.at..<max(cut.at, end?.at ?? RunTime.nanoseconds(scenario.length))
        }
    }

    /// Whether the node was down at some moment between the two, or its clients had not reconnected yet.
    fileprivate func isRestarting(_ node: String, from: Int64, until: Int64) -> Bool {
        let own = events.filter { $0.nodes.contains(node) }
        return own.contains { stop in
            guard stop.kind == .fault, stop.fault?.stopsNodes == true, stop.at <= until else { return false }
            let ready = own.first { $0.kind == .nodeReady && $0.at >= stop.at }
            return ready.map { from < $0.at + AffectedTimes.clientsGrace } ?? true
        }
    }
}
