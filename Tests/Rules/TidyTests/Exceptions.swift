/// A line that may write without a look at whether it did, and why.
struct Exception: Sendable {
    var path: String
    var text: String
    var reason: String

    static let table = [
        Exception(path: "Sources/Support/ProgramSupport/Console.swift", text: "_ = write(", reason: unheard),
        Exception(
            path: "Sources/Consensus/Storage/RocksDB/RocksDBStoreOptions.swift", text: "write(STDERR_FILENO",
            reason: unheard),
        Exception(path: "Tests/Proof/Fuzzing/Run/FuzzWorker.swift", text: "Glibc.write(2", reason: unheard),
        Exception(
            path: "Sources/Consensus/Storage/RocksDB/DurableMark.swift", text: "_ = write(",
            reason: "the note is a hint; the mark is synced"),
        Exception(
            path: "Sources/Keys/Audit/File/AuditHeadFile.swift", text: "system.write(",
            reason: "an older note shows that records were there, too"),
        Exception(
            path: "Tests/Harness/FederationHarness/Run/MachineMonitor.swift", text: "pwrite(",
            reason: "the time that it takes is all that is wanted"),
    ]

    private static let unheard = "when standard error takes nothing, nobody is left who could be told"

    func covers(_ finding: Finding, line: String) -> Bool {
        finding.rule == .output && finding.path == path && line.contains(text)
    }
}
