import Administration
import KubernetesRewrite
import ProgramSupport

/// Tells on standard error how far a rewrite is. It writes whole lines, so that the log of a job shows them too.
struct RewriteProgress {
    private let interval = Duration.seconds(Console.isWatched ? 1 : 10)
    private var shownAt = ContinuousClock.now

    mutating func show(_ event: RewriteEvent) {
        switch event {
        case .notice(let text):
            Console.complain(TerminalText.line(text))
        case .waiting(let obstacles):
            for obstacle in obstacles { Console.complain("waiting: \(TerminalText.line(obstacle))") }
        case .progress(let resource, let done, let total):
            guard done == 1 || done == total || ContinuousClock.now - shownAt >= interval else { return }
            shownAt = .now
            Console.complain("\(TerminalText.line(resource)): \(done)" + (total.map { " of \($0)" } ?? ""))
        }
    }
}

extension RewriteReport {
    /// The report for people. The cluster has chosen the names and messages, so none of them may begin a line.
    var text: String {
        let columns: [Column<Counts>] = [
            Column("resource") { $0.resource }, Column("objects") { "\($0.total)" },
            Column("rewritten") { "\($0.rewritten)" }, Column("already current") { "\($0.alreadyCurrent)" },
            Column("deleted") { "\($0.deleted)" }, Column("failed") { "\($0.failed)" },
        ]
        let unnamed = resources.filter { $0.failed > Self.namedFailures }.map {
            "Failed: \($0.failed - Self.namedFailures) more of \($0.resource)"
        }
        let findings = skipped.map { "Skipped: \($0.text)" } + problems.map { "Failed: \($0.text)" } + unnamed
        let paragraphs = [
            resources.isEmpty ? "" : Output.table(columns, of: resources),
            findings.map(TerminalText.line).joined(separator: "\n"), TerminalText.line(verdict),
        ]
        return paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private var verdict: String {
        guard complete else {
            return problems.isEmpty
                ? "The key encrypts no resource that has objects. Make its provider the first in the "
                    + "EncryptionConfiguration."
                : "The rewrite is incomplete. Remove the causes, and run the command again."
        }
        let versions = keys.map { "version \($0.version) of \($0.name)" }.joined(separator: " and ")
        let servers = "The API servers on \(apiServers.joined(separator: ", ")) use \(versions)."
        return providersChecked
            ? "\(servers) So do all objects of these resources."
            : "\(servers) They do not tell which provider encrypts a resource, so run 'claviger kubernetes inspect'."
    }
}

extension RewriteReport.Finding {
    fileprivate var text: String { resource + (object.map { " \($0)" } ?? "") + ": \(message)" }
}
