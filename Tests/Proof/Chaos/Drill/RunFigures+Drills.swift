import FederationHarness

/// Figures of the audit export and of hard drills.
extension RunFigures {
    /// Measures what each lost or paused node had not exported, and how late the records of all other times arrived.
    mutating func addAuditExport() {
        let rows = record.operations.exported.filter { $0.written >= 0 }
        let affected = AffectedTimes.ofNodes(in: record)
        values[.auditLag] = rows.filter { row in
            row.written <= length && !affected.overlap(row.node, from: row.written, until: row.arrived)
        }.map { RunTime.seconds($0.arrived - $0.written) }.max()

        var losses: [(seconds: Double, records: Int)] = []
        for outage in outages(where: { [.loseRegion($0), .pause([$0])] }) {
            for node in outage.nodes {
                let own = rows.filter { $0.node == node }
                // A log is exported in order, so only a later record shows that all earlier ones are known.
                guard own.contains(where: { $0.written > outage.until }) else { return }
                let lost = own.filter { $0.written < outage.until && $0.arrived > outage.until }.map(\.written)
                losses.append((RunTime.seconds(max(0, outage.from - (lost.min() ?? outage.from))), lost.count))
            }
        }
        values[.auditLoss] = losses.map(\.seconds).max()
        values[.auditLostRecords] = losses.map { Double($0.records) }.max()
    }

    /// Compares the RTO of drills with the write gap of the pauses in the same run. Elections have a random timeout, so
    /// medians are compared.
    mutating func addDrills() {
        let drills = record.operations.drills
        let calls = record.calls.filter { [.writes, .lifecycle].contains($0.load) && $0.isWrite }
        guard !drills.isEmpty, let gaps = AnswerGaps(calls, length: length, byRegion: false, isAnswered: \.isDone)
        else { return }
        let gap = { (from: Int64, until: Int64) in
            gaps.longest(after: from) { _, start, _ in start < until }.map(RunTime.seconds)
        }
        let pauses = outages { [.pause([$0])] }
        let paused = Self.median(pauses.compactMap { gap($0.from, $0.until) })
        let reported = Self.median(drills.compactMap(\.reportedRTO))
        let killed = Self.median(drills.filter { $0.reportedRTO == nil }.compactMap { gap($0.from, $0.until) })
        values[.pausedRTO] = paused
        values[.drillRTO] = reported
        values[.killedDrillRTO] = killed
        guard let paused, paused > 0 else { return }
        values[.drillAgreement] = [reported, killed].compactMap(\.self).map { min($0, paused) / max($0, paused) }.min()
    }

    /// The faults that are one of those which `faults` makes of a target, each until it was undone.
    private func outages(where faults: (Target) -> [Fault]) -> [(nodes: [String], from: Int64, until: Int64)] {
        record.events.indices.compactMap { index in
            let event = record.events[index]
            guard event.kind == .fault, let fault = event.fault, fault.targets.flatMap(faults).contains(fault) else {
                return nil
            }
            let undone = record.events[index...].first { $0.kind == .undone && $0.fault == fault }
            return (event.nodes, event.at, undone?.at ?? length)
        }
    }

    private static func median(_ values: [Double]) -> Double? {
        let sorted = values.sorted()
        return sorted.isEmpty ? nil : (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
    }
}
