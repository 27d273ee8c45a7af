import Files
import Foundation
import Glibc
import TestSupport
import Testing

/// What all programs have in common: how they print, how they end, and what docs/reference/command-line.md says of
/// them.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(2)))
struct ProgramTests {
    @Test("A program says its version, and whether it is unoptimized", arguments: Programs.all)
    func version(program: String) async throws {
        let ending = try await Shell.run("\(program) --version")
        let line = try #require(ending.text.wholeMatch(of: /([\w-]+) \d+\.\d+\.\d+(.*)\n/), "\(ending)")
        #expect(ending.code == 0 && line.1 == program[...], "\(ending)")
        #expect(line.2 == (BuildFolder.isOptimized ? "" : " (unoptimized build)"))
    }

    @Test("A program whose output has no room says so and fails", arguments: Programs.all)
    func full(program: String) async throws {
        let ending = try await Shell.run("\(program) --help > /dev/full")
        let reason = "\(program): standard output cannot be written: No space left on device\n"
        #expect(ending.code == 1 && ending.text == reason, "\(ending)")
    }

    @Test("A program whose reader has enough ends by SIGPIPE, without a word", arguments: Programs.all)
    func closed(program: String) async throws {
        // The reader is gone long before anything is written.
        let ending = try await Shell.run("{ sleep 0.2; \(program) --help; } | true; exit ${PIPESTATUS[0]}")
        #expect(ending.code == 128 + SIGPIPE && ending.text.isEmpty, "\(ending)")
    }

    @Test("A program without standard output says so and fails", arguments: Programs.all)
    func missing(program: String) async throws {
        let ending = try await Shell.run("\(program) --help >&-")
        #expect(ending.code == 1 && ending.text.hasSuffix("cannot be written: Bad file descriptor\n"), "\(ending)")
    }

    @Test("A file that has no room for a result fails the command that makes it")
    func files() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let make = "claviger ca init --dir \(folder.path)/ca --trust-domain claviger.local"
        // A limit of the shell's stands for the disk that is full.
        let refused = try await Shell.run(
            "(trap '' XFSZ; ulimit -f 0; \(make) 2>&1) | cat; exit ${PIPESTATUS[0]}")
        #expect(refused.code == 1 && refused.text.contains("cannot be written: File too large"), "\(refused)")
        let again = try await Shell.run(make)
        #expect(again.code == 0, "\(again)")
    }

    @Test(
        "A policy command whose placement or key is empty is refused, and not about the federation's own policies",
        arguments: ["get ''", "put '' all /dev/null", "delete '' all", "explain '' --principal a --action use"])
    func emptyOwner(arguments: String) async throws {
        let ending = try await Shell.run("claviger policy \(arguments)")
        #expect(ending.code == 2 && ending.text.contains("The value '' is invalid"), "\(ending)")
    }

    // MARK: The page

    @Test("A wrong flag ends a program with the code that the page gives", arguments: Programs.all)
    func usage(program: String) async throws {
        let ending = try await Shell.run("\(program) --no-such-flag")
        let codes = try CommandLinePage().codes(of: program)
        #expect(codes.contains { $0.code == ending.code && $0.meaning.contains("wrong usage") }, "\(ending); \(codes)")
    }

    @Test("The page lists the commands of a program, all and no others", arguments: Programs.all)
    func commands(program: String) async throws {
        let help = try JSONDecoder().decode(Help.self, from: Data(try await dump(program).utf8))
        let page = try CommandLinePage()
        #expect(
            page.commands.filter { $0 == program || $0.hasPrefix(program + " ") }.sorted() == help.commands.sorted())
    }

    @Test("The page lists the variables that stand for options, and those that developers set")
    func variables() async throws {
        let help = try await dump("claviger")
        let named = help.matches(of: /CLAVIGER_[A-Z0-9_]+|TRACEPARENT/).map { String($0.output) }
        #expect(named.count >= 3)
        let others = [
            "CLAVIGER_ANOMALY_LEARNING", "CLAVIGER_BACKUPS_CREDENTIALS", "CLAVIGER_BENCH_PROGRESS",
            "CLAVIGER_SHARES_CREDENTIALS",
        ]
        #expect(try CommandLinePage().variables == Set(named).union(others))
    }

    private func dump(_ program: String) async throws -> String {
        let ending = try await Shell.run("\(program) --experimental-dump-help")
        try #require(ending.code == 0, "\(ending)")
        return ending.text
    }

    /// What a program says of itself to other programs.
    private struct Help: Decodable {
        struct Command: Decodable {
            let commandName: String
            let shouldDisplay: Bool
            let subcommands: [Command]?

            /// What can be run, without the command that only prints help.
            var leaves: [String] {
                let inner = (subcommands ?? []).filter { $0.shouldDisplay && $0.commandName != "help" }
                return inner.isEmpty ? [commandName] : inner.flatMap { $0.leaves.map { "\(commandName) \($0)" } }
            }
        }

        let command: Command
        var commands: [String] { command.leaves }
    }
}

/// The tables of docs/reference/command-line.md, by the headings above them.
private struct CommandLinePage {
    private var rows: [String: [[String]]] = [:]

    init() throws {
        var heading = ""
        let page = try TextFile.read("\(Programs.root)/docs/reference/command-line.md", limit: 1 << 20)
        for line in page.split(separator: "\n") {
            if line.hasPrefix("## ") { heading = String(line.dropFirst(3)) }
            guard line.hasPrefix("| `") else { continue }
            let cells = line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            rows[heading, default: []].append(cells)
        }
    }

    private func names(below heading: String) -> [String] {
        (rows[heading] ?? []).map { $0[0].trimmingCharacters(in: ["`"]) }
    }

    var commands: [String] { names(below: "Commands") + names(below: "Other programs") }
    var variables: Set<String> { Set(names(below: "Variables")) }

    /// `0 done; 1 failed` as numbers with their meanings.
    func codes(of program: String) throws -> [(code: Int32, meaning: String)] {
        guard let row = rows["Exit codes"]?.first(where: { $0[0] == "`\(program)`" }) else {
            throw TestFailure("docs/reference/command-line.md has no exit codes of \(program)")
        }
        return row[1].split(separator: ";").compactMap { part in
            part.firstMatch(of: /(\d+) (.+)/).flatMap { match in Int32(match.1).map { ($0, String(match.2)) } }
        }
    }
}
