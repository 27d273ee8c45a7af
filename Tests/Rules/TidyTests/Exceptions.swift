/// A finding that has to stay, and why. Most are lines that write without a look at whether they did.
struct Exception: Sendable {
    var rule = Rule.output
    var path: String
    var text: String
    var reason: String

    static let table = [
        Exception(path: "Sources/Support/ProgramSupport/Console.swift", text: "_ = write(", reason: unheard),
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
        Exception(
            rule: .fileSize, path: "Sources/Keys/KeyModel/Refusals/Refusal+Reason.swift", text: "enum Reason",
            reason: "the file has only the cases of one enum, which Swift cannot split"),
        Exception(
            rule: .messages, path: "Sources/Tools/KubernetesStorage/Live/EtcdConnection.swift",
            text: "status.message.contains(", reason: "etcd tells these errors apart only in words"),
        Exception(
            rule: .messages, path: "Sources/Tools/KubernetesRewrite/Rewriting/ResourceRewriter.swift",
            text: "cannot patch resource", reason: "the API server tells a missing right from a webhook only in words"),
    ]

    private static let unheard = "when standard error takes nothing, nobody is left who could be told"

    func covers(_ finding: Finding, line: String) -> Bool {
        finding.rule == rule && finding.path == path && (rule == .fileSize || line.contains(text))
    }
}
