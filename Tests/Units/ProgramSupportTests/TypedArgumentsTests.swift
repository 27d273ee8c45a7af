import ArgumentParser
import ProgramSupport
import Testing

private struct Tool: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tool", version: "1.0", subcommands: [Check.self, Stop.self])
}

private struct Stop: ParsableCommand {
    @Argument var name: String
}

private struct Check: ParsableCommand {
    @Option var signature: String
    @Option var hash: String?
    @Option var version: Int?
    @Option var tag: [String] = []
    @Option(parsing: .unconditional, help: ArgumentHelp(valueName: "text")) var without: String?
    @Option(name: [.customShort("n"), .long]) var lines = 1
    @Flag(name: .shortAndLong) var follow = false
    @Argument var names: [String] = []
}

@Suite("Typed arguments")
struct TypedArgumentsTests {
    private func typed(_ line: String) -> TypedArguments {
        TypedArguments(line.split(separator: " ").map { $0 == "''" ? "" : String($0) })
    }

    private func misspelling(in line: String) -> String? {
        do {
            _ = try typed(line).command(of: Tool.self)
            return nil
        } catch {
            return (error as? MisspelledOption)?.message
        }
    }

    @Test(arguments: [
        ("check --signature s -hash sha256", "hash"), ("check -hash sha256", "hash"), ("-hash x check", "hash"),
        ("check --signature s -hash=sha256", "hash"), ("check -signature s", "signature"),
        ("check --signature s -follow", "follow"), ("check --signature s -lines 5", "lines"),
        ("check --signature s --version 2 -hash x", "hash"), ("check -tag a --version", "tag"), ("-version", "version"),
    ])
    func `an option with one dash is refused with its spelling`(line: String, name: String) {
        #expect(misspelling(in: line) == "'-\(name)' needs two dashes: write '--\(name)'")
    }

    @Test(arguments: ["check --signature s -hsah x", "check --signature s -2h", "-hash", "-help-hidden"])
    func `no other word with the letter h is a call for help`(line: String) {
        #expect(misspelling(in: line)?.contains("is not an option of this command") == true)
    }

    @Test func `the command for help takes no such word either`() throws {
        let ending = try #require(throws: (any Error).self) { try typed("help -hash").command(of: Tool.self) }

        #expect(Tool.exitCode(for: ending) == .validationFailure)
    }

    @Test(arguments: ["-h", "-help", "check -h", "check -help", "check --help", "check -hash x --help", "help check"])
    func `help is given to whoever asks for it`(line: String) throws {
        var command = try typed(line).command(of: Tool.self)
        let request = try #require(throws: (any Error).self) { try command.run() }

        #expect(Tool.exitCode(for: request) == .success)
        #expect(Tool.fullMessage(for: request).contains("USAGE: tool"))
    }

    @Test(arguments: [("--version", true), ("stop --version", true), ("stop a --version", false)])
    func `the program's version is no answer to a command with a subject`(line: String, isAnswered: Bool) throws {
        let ending = try #require(throws: (any Error).self) { try typed(line).command(of: Tool.self) }

        #expect(Tool.exitCode(for: ending) == (isAnswered ? .success : .validationFailure))
    }

    @Test func `short options and values keep their one dash`() throws {
        let command = try typed("check --signature=-hash --without -hx -fn 5 -- -hash").command(of: Tool.self)
        let check = try #require(command as? Check)

        #expect(check.signature == "-hash" && check.without == "-hx" && check.names == ["-hash"])
        #expect(check.follow && check.lines == 5)
    }

    @Test(arguments: ["\u{2014}hash=x", "\u{2013}hash x", "\u{2013}\u{2013}hash=x", "\u{2014}-hash=x", "\u{2212}hash"])
    func `an option with a pasted dash is refused with its spelling`(words: String) {
        let message = "the option 'hash' begins with a typographic dash: write '--hash'"

        #expect(misspelling(in: "check --signature s a \(words)") == message)
    }

    @Test(arguments: ["--tag \u{2014}hash", "-- \u{2014}hash=x", "\u{2014}other=x", "a=\u{2014}hash", "\u{2014}"])
    func `a value keeps its pasted dash`(words: String) throws {
        #expect(try typed("check --signature s \(words)").command(of: Tool.self) is Check)
    }

    @Test func `a value with a dash is not blamed for another mistake`() {
        #expect(throws: (any Error).self) { try typed("check --without -abc").command(of: Tool.self) }
        #expect(misspelling(in: "check --without -abc") == nil)
    }

    @Test(arguments: [
        ("--hash a --hash=b", ["--hash takes one value, so only the last one counts"]),
        ("--hash ''", ["the value of --hash is empty"]), ("--tag a --tag=", ["the value of --tag is empty"]),
        ("--hash a --hash a", []), ("--tag a --tag b", []), ("--without ''", []), ("--follow a --follow b", []),
        ("--hash a -- --hash b", []),
    ])
    func `a value that is dropped or empty gets a warning`(line: String, warnings: [String]) {
        #expect(typed("check --signature s \(line)").warnings(for: Check.self) == warnings)
    }
}
