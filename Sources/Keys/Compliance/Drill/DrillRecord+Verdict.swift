/// Judges the measurements of a drill. The command and the node that signs come to the same verdict.
extension DrillRecord {
    /// One figure against its limit.
    struct Objective {
        enum Verdict: String { case met, missed, notMeasured = "not measured" }

        let name: String
        let meaning: String
        let limit: Report.Value
        let measured: Report.Value
        let verdict: Verdict

        /// - Parameter isRequired: whether a figure that was not measured misses the objective.
        init(
            _ name: String, _ meaning: String, limit: UInt64, measured: UInt64?, isRequired: Bool = true,
            as value: (UInt64) -> Report.Value
        ) {
            self.name = name
            self.meaning = meaning
            self.limit = value(limit)
            self.measured = measured.map(value) ?? .absent
            verdict = measured.map { $0 <= limit ? .met : .missed } ?? (isRequired ? .missed : .notMeasured)
        }
    }

    /// Whether no objective is missed, and nothing else went wrong.
    package var isGood: Bool { problems.isEmpty && missedObjectives.isEmpty }

    /// The names of the objectives that are missed.
    package var missedObjectives: [String] { results.filter { $0.verdict == .missed }.map(\.name) }

    var results: [Objective] {
        let crypto = probes.filter { !$0.writes }
        let longestGap = { (probes: [Probe]) in probes.map { UInt64($0.longestGap) }.max() }
        var results = [
            Objective(
                "RTO", "The longest time without an acknowledged write", limit: UInt64(objectives.recoveryTime),
                measured: longestGap(probes.filter(\.writes)), as: Report.Value.seconds),
            Objective(
                "RPO", "How far back the remaining nodes lacked acknowledged writes", limit: 0,
                measured: recoveryPoint, isRequired: isHard, as: Report.Value.seconds),
            Objective(
                "Lost writes", "Acknowledged writes that were gone after the drill", limit: 0, measured: lostWrites,
                as: Report.Value.number),
            Objective(
                "Crypto gap", "The longest time without an answered Encrypt or Decrypt",
                limit: UInt64(objectives.cryptoGap), measured: longestGap(crypto), as: Report.Value.seconds),
        ]
        if let limit = objectives.failedCalls {
            results.append(
                Objective(
                    "Failed calls", "Encrypt and Decrypt calls that failed for clients of the remaining regions",
                    limit: UInt64(limit), measured: crypto.filter { !$0.isInside }.reduce(0) { $0 + $1.failed },
                    as: Report.Value.number))
        }
        if let limit = objectives.auditRecoveryPoint {
            results.append(
                Objective(
                    "Audit RPO", "The age of the oldest audit record that was not exported", limit: UInt64(limit),
                    measured: auditRecoveryPoint(limit: limit), isRequired: objectives.requiresExporter,
                    as: Report.Value.seconds))
        }
        return results
    }

    /// A missing write counts even if it was acknowledged in the very millisecond of the silence.
    private var recoveryPoint: UInt64? {
        let points = placements.compactMap(\.recoveryPoint).filter { $0.writes > 0 }
        guard points.count == placements.count else { return nil }
        return points.map { $0.missing == 0 ? 0 : UInt64(max(1, $0.age)) }.max()
    }

    private var lostWrites: UInt64? {
        let counts = placements.compactMap(\.lost)
        return counts.count == placements.count ? counts.reduce(0) { $0 + UInt64($1) } : nil
    }

    /// One slow exporter misses the objective. To meet it, all records need an exporter.
    private func auditRecoveryPoint(limit: UInt32) -> UInt64? {
        guard let worst = unexported.filter(\.hasExporter).map(\.age).max() else { return nil }
        return worst > limit || unexported.allSatisfy(\.hasExporter) ? UInt64(worst) : nil
    }

    /// What a reader must not conclude from this drill, one sentence each.
    var omissions: [String] {
        var omissions: [String] = []
        for placement in placements where isHard && !nodes.contains(placement.leaderBefore) {
            omissions.append(
                "An election in placement \(placement.name): none of the silent nodes was known as its leader.")
        }
        for placement in placements where isHard && placement.recoveryPoint == nil {
            omissions.append("The RPO of placement \(placement.name): no quorum answered during the silence.")
        }
        for part in unexported where !part.hasExporter {
            omissions.append(
                "The audit RPO of placement \(part.placement) at \(part.node): no exporter has read these records "
                    + "since the node started. A real loss would take along all that were never exported.")
        }
        let ofKind =
            isHard
            ? [
                "The loss of machines: the nodes kept their memory and disks, and their kernels still accepted TCP.",
                "Audit records that belong to no placement, and what a destination does with the records it receives.",
            ]
            : ["An election, the RPO and the audit RPO: the nodes handed over, and continued to replicate."]
        return omissions + ofKind + [
            "Your applications, Kubernetes plugins, proxies and load balancers: all probes were gRPC clients on the "
                + "machine that ran the command.",
            "Gaps below 0.1 s: each probe makes ten calls a second.",
        ]
    }
}
