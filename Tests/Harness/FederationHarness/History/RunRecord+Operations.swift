extension RunRecord {
    /// What came of the operators' commands. Times are nanoseconds since the beginning of the load.
    package struct Operations: Sendable, Equatable {
        package var doctorRuns: [DoctorRun] = []
        /// For each node that a recovery gave up while it kept its disk: from the recovery until that disk is wiped,
        /// `.max` if it never was.
        package var fences: [Affected] = []
        package var races: [RestoreRace] = []
        package var drills: [DrillRun] = []
        package var exported: [ExportedRow] = []
        package var caches: CacheRun?

        package init() {}
    }

    /// The silence of one hard drill.
    package struct DrillRun: Sendable, Equatable {
        package var from: Int64
        package var until: Int64
        /// In seconds. Nil if the command was killed.
        package var reportedRTO: Double?

        package init(from: Int64, until: Int64) {
            self.from = from
            self.until = until
        }
    }

    /// The audit record of a call that a node served, and when it reached the exporter's destination.
    package struct ExportedRow: Sendable, Equatable {
        package var node: String
        package var written: Int64
        package var arrived: Int64

        package init(node: String, written: Int64, arrived: Int64) {
            self.node = node
            self.written = written
            self.arrived = arrived
        }
    }

    /// One run of `claviger doctor` at a moment at which it must fail.
    package struct DoctorRun: Sendable, Equatable {
        package var from: Int64
        package var until: Int64
        package var exitCode: Int32
        /// The checks that must report a failure.
        package var expected: [String]
        /// The checks that reported one.
        package var failures: [String]

        package init(from: Int64, until: Int64, exitCode: Int32, expected: [String], failures: [String]) {
            self.from = from
            self.until = until
            self.exitCode = exitCode
            self.expected = expected
            self.failures = failures
        }

        /// Whether the doctor has failed, and for the expected reasons.
        package var isAsExpected: Bool { exitCode == 1 && expected.allSatisfy(failures.contains) }
    }

    /// Restores of one placement that began at the same time.
    package struct RestoreRace: Sendable, Equatable {
        package var placement: String
        /// The holders at which the command reported success.
        package var winners: [String]

        package init(placement: String, winners: [String]) {
            self.placement = placement
            self.winners = winners
        }
    }

    /// The digest of all rows that one replica of a placement has after a log entry.
    package struct ReplicaDigest: Sendable, Equatable {
        package var placement: String
        package var node: String
        package var applied: UInt64
        package var digest: [UInt8]

        package init(placement: String, node: String, applied: UInt64, digest: [UInt8]) {
            self.placement = placement
            self.node = node
            self.applied = applied
            self.digest = digest
        }
    }

    /// Whether a fault was undone or a node started before the doctor had finished, so that it may have seen them well.
    package func isOvertaken(_ run: DoctorRun) -> Bool {
        events.contains { [.undone, .nodeStarted].contains($0.kind) && (run.from...run.until).contains($0.at) }
    }

    /// Runs of the doctor that show nothing, for a person.
    package var overtakenDoctorRuns: [String] {
        operations.doctorRuns.filter { !$0.isAsExpected && isOvertaken($0) }.map { run in
            "the doctor that was asked at \(run.from / 1_000_000) ms had not finished when the fault ended"
        }
    }

    /// Fenced nodes that no call reached while they had their old disks, for a person. Their silence shows nothing.
    package var untriedFences: [String] {
        operations.fences.filter { fence in
            !calls(at: fence).contains { call in call.isDone || call.refusals.contains { $0.code == "stale" } }
        }.map { "no call has reached \($0.name) while it was fenced" }
    }

    /// The calls that ended at a node while it was fenced.
    package func calls(at fence: Affected) -> [RecordedCall] {
        calls.filter { call in
            let askedNoOther = Set(call.attempts.map(\.node)) == [fence.name]
            guard call.node == fence.name || askedNoOther, let end = call.end else { return false }
            return fence.from <= end && end < fence.until
        }
    }
}
