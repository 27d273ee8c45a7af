import Administration
import ProgramSupport
import VaultMigration

/// Tells on standard error how far a migration is. It writes whole lines, so that the log of a job shows them too.
struct MigrationProgress {
    private let interval = Duration.seconds(Console.isWatched ? 1 : 10)
    private var shownAt = ContinuousClock.now

    mutating func show(mount: String, done: Int, of total: Int) {
        let now = ContinuousClock.now
        guard done == 0 || done == total || now - shownAt >= interval else { return }
        shownAt = now
        Console.complain("\(TerminalText.line(mount))/: \(done) of \(total)")
    }
}

extension MigrationReport {
    /// The report for people. The source has chosen the names, so none of them may begin a line.
    var text: String {
        let columns: [Column<Mount>] = [
            Column("source") { "\($0.source)/" }, Column("engine") { $0.engine },
            Column("target") { "\($0.target)/" + ($0.added ? " (new)" : "") }, Column("items") { "\($0.items)" },
            Column(dryRun ? "to move" : "moved") { "\($0.moved)" }, Column("versions") { "\($0.versions)" },
            Column("unchanged") { "\($0.unchanged)" }, Column("incomplete") { "\($0.incomplete)" },
        ]
        let sections =
            [Output.table(columns, of: mounts)] + Self.paragraphs("Problem", problems) + Self.paragraphs("Note", notes)
        return (sections + [verdict]).joined(separator: "\n\n")
    }

    private var verdict: String {
        let state = complete ? "complete" : "incomplete: \(problems.count.counted("problem"))"
        var sentence =
            dryRun ? "Nothing was changed. The move would be \(state)." : "The move into \(tenant) is \(state)."
        if notes.contains(where: { $0.reason == .mountNotAtSource }) {
            sentence += " Claviger may have items that the source has removed: check the notes."
        }
        guard complete, notes.contains(where: \.reason.isLostFeature) else { return sentence }
        return "\(sentence) Some features of its keys stay behind: check the notes before applications switch."
    }

    /// One paragraph for each reason, so that each remedy is printed once.
    private static func paragraphs(_ title: String, _ findings: [Finding]) -> [String] {
        Reason.allCases.compactMap { reason in
            let lines = findings.filter { $0.reason == reason }.map { TerminalText.line("  \($0.path): \($0.detail)") }
            guard !lines.isEmpty else { return nil }
            return (["\(title): \(reason.rawValue)"] + lines + ["  Remedy: \(reason.remedy)"]).joined(separator: "\n")
        }
    }
}
