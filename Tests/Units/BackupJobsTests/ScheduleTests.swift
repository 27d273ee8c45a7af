import Administration
import BackupJobs
import ClientAPI
import ObjectStorage
import Testing

@Suite("Schedules")
struct ScheduleTests {
    private struct UsageMistake: LastingError {}

    private static let outage = ClientError(.unreachable, "no node answers")

    @Test(
        "A run counts towards its interval, and a failed one is repeated within a minute",
        arguments: [(0, false, 3600), (600, false, 3000), (4000, false, 0), (0, true, 60), (3590, true, 10)])
    func pauses(length: Int, hasFailed: Bool, pause: Int) throws {
        var pace = Schedule.Pace(period: .seconds(3600), endsIfMisconfigured: true)
        let found = try pace.pause(afterRunOf: .seconds(length), failure: hasFailed ? Self.outage : nil)
        #expect(found == .seconds(pause))
    }

    @Test(
        "Only a failure that no retry mends ends a schedule, and only before its first success",
        arguments: [
            (outage, false), (ClientError(.deadlineExceeded, ""), false), (ClientError(.stale, ""), false),
            (ObjectStoreError("s3://b", "is busy", code: "SlowDown"), false),
            (ObjectStoreError("/b", "cannot be written: No space left on device"), false),
            (ClientError(.permissionDenied, ""), true), (ClientError(.sovereigntyViolation, ""), true),
            (ObjectStoreError("s3://b", "is unknown", code: "NoSuchBucket"), true),
            (ObjectStoreError("/b", "cannot be written: Permission denied"), true),
            (ObjectStoreError("/b", "cannot be written: Read-only file system"), true),
            (CommandFailure("no local federation"), true), (UsageMistake(), true),
        ] as [(any Error, Bool)])
    func endings(failure: any Error, isLasting: Bool) {
        func ends(after earlier: [(any Error)?], endsIfMisconfigured: Bool = true) -> Bool {
            var pace = Schedule.Pace(period: .seconds(60), endsIfMisconfigured: endsIfMisconfigured)
            for outcome in earlier { _ = try? pace.pause(afterRunOf: .zero, failure: outcome) }
            return (try? pace.pause(afterRunOf: .zero, failure: failure)) == nil
        }
        #expect(ends(after: []) == isLasting)
        #expect(ends(after: [Self.outage]) == isLasting)
        #expect(!ends(after: [nil, Self.outage]))
        #expect(!ends(after: [], endsIfMisconfigured: false))
    }
}
