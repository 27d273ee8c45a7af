import Administration
import AuditExport
import AuditFormats
import ClientAPI
import TestSupport
import Testing

/// Logs that answer with pages of three records.
private struct Logs: AuditLogs {
    var ranges: [AuditSource: ClosedRange<Int64>]
    var log: UInt8 = 1
    var isPartial = false
    /// What a read at the end of a log gets.
    var failureAtEnd: ClientError?

    func page(
        of source: AuditSource, _ request: AuditSource.Request, notingGaps: Bool
    ) throws -> (page: AuditSource.Page, records: [ExportedRecord]) {
        guard let range = ranges[source] else { throw ClientError(.unreachable, "the node is away") }
        let sequences = range.filter { $0 > request.after }.prefix(3)
        if sequences.isEmpty, let failureAtEnd { throw failureAtEnd }
        let page = makePage(next: sequences.last ?? request.after, of: range, log: log, isPartial: isPartial)
        return (page, records(sequences, of: source))
    }

    func end(of source: AuditSource) -> AuditCursor.Place { place(ranges[source]?.upperBound ?? 0, log: log) }
    func sources(of placement: String?, at nodes: [String]) -> [AuditSource] { Array(ranges.keys) }
}

private final class Collector: AuditDestination {
    /// False for a collector that is asked for its confirmation only at the end, as with syslog.
    var isConfirmationDue = true
    /// The first record that is refused, and whether those before it in its delivery have a receipt.
    var refused: (sequence: Int64, acknowledgesEarlier: Bool)?
    var refusesConfirmation = false
    private(set) var received: [Int64] = []

    func deliver(_ records: [ExportedRecord]) throws {
        let taken = records.map(\.sequence).prefix { $0 != refused?.sequence }
        received += taken
        guard taken.count < records.count else { return }
        let receipt = refused?.acknowledgesEarlier == true ? taken.last : nil
        throw DeliveryFailure(description: "refused", receivedThrough: receipt)
    }

    func confirm() throws { if refusesConfirmation { throw DeliveryFailure(description: "closed") } }
}

@Suite("A follower")
struct FollowerTests {
    private let folder: TemporaryFolder
    private let collector = Collector()
    private let metrics: ExportMetrics

    init() throws {
        folder = try TemporaryFolder()
        metrics = try ExportMetrics(path: nil, asked: west)
    }

    private var cursorPath: String { folder.path + "/cursor" }

    /// What the file says, which is all that the next run knows.
    private func stored() throws -> AuditCursor { try AuditCursor(reading: cursorPath) }

    private func follower(of logs: Logs) throws -> AuditFollower {
        var follower = AuditFollower(logs: logs, request: AuditSource.Request(), destination: collector)
        follower.cursor = try stored()
        follower.cursorPath = cursorPath
        follower.metrics = metrics
        return follower
    }

    /// Runs one export, and returns whether it has succeeded.
    private func export(_ logs: Logs, of sources: [AuditSource] = [west]) async throws -> Bool {
        var follower = try follower(of: logs)
        return (try? await follower.catchUp(with: sources).finish()) != nil
    }

    @Test func eachRecordIsDeliveredOnceOverSeveralRuns() async throws {
        for last: Int64 in [7, 7, 8] { #expect(try await export(Logs(ranges: [west: 1...last]))) }
        #expect(collector.received == Array(1...8))
        #expect(try stored()[west] == place(8))
        #expect(metrics[west].isUp)
        #expect(metrics[west].lag == 0)
    }

    @Test(
        "After a refusal the cursor stands behind the last record that has a receipt",
        arguments: [(1, true, nil), (2, true, 1), (4, true, 3), (6, true, 5), (6, false, 3)] as [(Int64, Bool, Int64?)])
    func refusals(sequence: Int64, acknowledgesEarlier: Bool, cursor: Int64?) async throws {
        let logs = Logs(ranges: [west: 1...7])
        collector.refused = (sequence, acknowledgesEarlier)
        #expect(try await !export(logs))
        #expect(try stored()[west]?.sequence == cursor)
        #expect(!metrics[west].isUp)
        #expect(metrics[west].caughtUp == 0)

        collector.refused = nil
        #expect(try await export(logs))
        #expect(collector.received == Array(1..<sequence) + Array(((cursor ?? 0) + 1)...7))
    }

    @Test(arguments: [true, false])
    func recordsWithoutAConfirmationMoveNoCursor(isConfirmed: Bool) async throws {
        collector.isConfirmationDue = false
        collector.refusesConfirmation = !isConfirmed
        let hasSucceeded = try await export(Logs(ranges: [west: 1...4, north: 1...2]), of: [west, north])
        #expect(hasSucceeded == isConfirmed)
        #expect(collector.received == [1, 2, 3, 4, 1, 2])
        let cursor = try stored()
        #expect([cursor[west], cursor[north]] == (isConfirmed ? [place(4), place(2)] : [nil, nil]))
    }

    @Test func aRefusalOfOneLogVoidsWhatIsUnconfirmedOfAnother() async throws {
        collector.isConfirmationDue = false
        collector.refused = (11, false)
        #expect(try await !export(Logs(ranges: [west: 1...2, north: 10...12]), of: [west, north]))
        #expect(try stored() == AuditCursor())
    }

    @Test func aNodeThatIsAwayFailsTheRunAndHoldsUpNoOther() async throws {
        #expect(try await !export(Logs(ranges: [north: 1...2]), of: [west, north]))
        #expect(try stored()[north] == place(2))
        #expect([metrics[west].isUp, metrics[north].isUp] == [false, true])
    }

    @Test(arguments: [2, 9] as [Int64])
    func aNewLogIsReadFromItsBeginning(last: Int64) async throws {
        #expect(try await export(Logs(ranges: [west: 1...5])))
        #expect(try await export(Logs(ranges: [west: 1...last], log: 2)))
        #expect(collector.received == Array(1...5) + Array(1...last))
        #expect(try stored()[west] == place(last, log: 2))
    }

    @Test func aLogThatHasShrunkFailsAndKeepsItsCursor() async throws {
        #expect(try await export(Logs(ranges: [west: 1...5])))
        #expect(try await !export(Logs(ranges: [west: 1...4])))
        #expect(try stored()[west] == place(5))
    }

    @Test(arguments: [true, false])
    func prunedRecordsCountOnceThoughTheDeliveryIsRepeated(acknowledgesEarlier: Bool) async throws {
        #expect(try await export(Logs(ranges: [west: 1...2])))
        collector.refused = (8, acknowledgesEarlier)
        #expect(try await !export(Logs(ranges: [west: 7...12])))
        collector.refused = nil
        #expect(try await export(Logs(ranges: [west: 7...12])))
        #expect(metrics[west].missed == 4)
    }

    @Test func anExportThatWasPartialOnceStaysSo() async throws {
        #expect(try await export(Logs(ranges: [west: 1...2], isPartial: true)))
        #expect(try await export(Logs(ranges: [west: 1...4])))
        #expect(try stored().hasPassedHiddenRecords(of: west))
        #expect(metrics[west].isPartial)
    }

    @Test(arguments: [ClientError.Code.permissionDenied, .unauthenticated, .invalidRequest, .sovereigntyViolation])
    func aRefusalThatNoWaitingMendsEndsTheFollowerAfterALastConfirmation(code: ClientError.Code) async throws {
        collector.isConfirmationDue = false
        var follower = try follower(of: Logs(ranges: [west: 1...4], failureAtEnd: ClientError(code, "no")))
        await #expect(throws: CommandFailure.self) { try await follower.follow([west], of: "eu", at: []) }
        #expect(try stored()[west] == place(4))
    }
}
