import FederationHarness

/// Checks of recoveries, restores and the doctor.
extension RunChecker {
    /// Codes that a node can only return after it has looked at the placement's rows.
    private static let answersFromRows: Set<String> = [
        "ciphertextRejected", "keyNotFound", "alreadyExists", "invalidKeyState", "generationConflict", "quotaExceeded",
    ]

    /// Checks that a fenced node answers nothing while it has its old disk. All its rows are of the abandoned history,
    /// so an answer counts even if the survivor would have given the same one.
    mutating func checkFences() {
        for fence in record.operations.fences {
            for call in record.calls(at: fence) where call.isDone || Self.answersFromRows.contains(call.refusal ?? "") {
                let age = RunTime.text((call.end ?? call.start) - fence.from)
                report(
                    .abandonedHistory,
                    "\(fence.name) answered \(call.words) about \(call.subject) with \(call.refusal ?? "ok"), \(age) "
                        + "after it was fenced", call.number)
            }
        }
    }

    /// Checks that at most one of several simultaneous restores succeeds, and that replicas have equal rows.
    mutating func checkRestores() {
        for race in record.operations.races where race.winners.count > 1 {
            report(.twoRestores, "\(race.placement) was restored at \(race.winners.joined(separator: " and ")) at once")
        }
        for replica in record.replicas {
            let first = record.replicas.first { $0.placement == replica.placement && $0.applied == replica.applied }
            guard let first, first.digest != replica.digest else { continue }
            report(
                .unequalReplicas,
                "\(first.node) and \(replica.node) have different rows of \(replica.placement) "
                    + "at entry \(replica.applied)")
        }
    }

    /// Checks that the doctor has failed where it must. A run that outlasted its fault is a mishap instead.
    mutating func checkDoctor() {
        for run in record.operations.doctorRuns where !run.isAsExpected && !record.isOvertaken(run) {
            report(
                .falseAllClear,
                "at \(RunTime.text(run.from)) the doctor \(run.verdict); it must exit with 1, failures: "
                    + run.expected.joined(separator: ", "))
        }
    }
}
