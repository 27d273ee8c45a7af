import Administration
import AuditExport
import Files
import ProgramSupport
import TestSupport
import Testing

@Suite("An export to a file")
struct FileDestinationTests {
    private static let delivered = String(decoding: AuditFormat.json.lines(records(1...2)), as: UTF8.self)

    private let folder: TemporaryFolder
    private let path: String

    init() throws {
        folder = try TemporaryFolder()
        path = folder.path + "/export"
    }

    private func content() throws -> String { try TextFile.read(path, limit: 1 << 20) }

    /// The file is replaced between two runs. `kept` is what it has after the second has opened it, or nil if that
    /// run must refuse the file and leave it alone.
    @Test(
        arguments: [
            (delivered, delivered), (delivered + #"{"log":"we"#, delivered), ("", ""),
            (String(delivered.dropLast()), nil), (delivered.replacing("west", with: "east"), nil),
            ("notes\n" + delivered, nil),
        ] as [(String, String?)])
    func onlyWhatFollowsTheCursorInTheSameContentIsCutOff(found: String, kept: String?) throws {
        let first = try FileDestination(path, format: .json, resuming: nil)
        try first.deliver(records(1...2))
        try PrivateFile.write(found, to: path, replacing: true)
        let second = try? FileDestination(path, format: .json, resuming: first.end)
        #expect((second == nil) == (kept == nil))
        #expect(try content() == kept ?? found)
    }

    /// Cursors of older releases have no digest, and neither has an empty file any content to compare.
    @Test(
        arguments: [
            (true, 2, "ab"), (true, 0, ""), (false, 4, "abcd"), (false, 2, nil), (false, 0, nil), (true, 5, nil),
        ]
            as [(Bool, Int64, String?)])
    func withoutADigestOnlyTheSameFileIsCut(isSameFile: Bool, length: Int64, kept: String?) throws {
        try PrivateFile.write("abcd", to: path)
        let inode = try #require(FileFacts(path: path)).inode
        let known = AuditCursor.FileEnd(inode: isSameFile ? inode : inode + 1, length: length)
        let destination = try? FileDestination(path, format: .json, resuming: known)
        #expect((destination == nil) == (kept == nil))
        #expect(try content() == kept ?? "abcd")
    }

    @Test func withoutACursorAFileWithContentIsLeftAlone() throws {
        try PrivateFile.write("abcd", to: path)
        #expect(throws: LocatedError.self) { try FileDestination(path, format: .json, resuming: nil) }
        #expect(try content() == "abcd")
    }
}

@Suite("The metrics of an export")
struct ExportMetricsTests {
    @Test func aRunContinuesTheValuesOfItsOwnLogsButNoDateInTheFuture() throws {
        let folder = try TemporaryFolder()
        let path = folder.path + "/metrics"
        let other = AuditSource(node: "west", placement: "us")
        let first = try ExportMetrics(path: path, asked: AuditSource(node: "", placement: ""))
        first.report(on: [west, north, other])
        for source in [west, other] { first[source].missed = 4 }
        first[west].caughtUp = 77
        first[north].caughtUp = .max
        try first.write()

        let second = try ExportMetrics(path: folder.path + "/metrics", asked: AuditSource(node: "", placement: "eu"))
        #expect([second[west].missed, second[west].caughtUp] == [4, 77])
        #expect([second[other].missed, second[north].caughtUp] == [0, 0])
        #expect(second[west].lag == nil)
    }
}
