package import ArgumentParser
import Glibc

/// Runs the commands of a program, and ends it with an exit code that says how they went.
package struct Program: Sendable {
    /// The exit code for a command line that is wrong.
    private let usageCode: Int32
    /// Errors of a command that are as good as a wrong command line.
    private let isUsage: @Sendable (any Error) -> Bool
    /// Undoes what must not outlive the program when a command fails.
    private let cleanUp: @Sendable () -> Void
    /// What may have been meant by arguments that cannot be parsed.
    private let suggestion: @Sendable ([String]) -> String?
    /// Takes the error with which the program ends.
    private let writeError: @Sendable (String) -> Void

    package init(
        usageCode: Int32 = 2, isUsage: @escaping @Sendable (any Error) -> Bool = { _ in false },
        cleanUp: @escaping @Sendable () -> Void = {},
        suggestion: @escaping @Sendable ([String]) -> String? = { _ in nil },
        writeError: @escaping @Sendable (String) -> Void = Console.explain
    ) {
        self.usageCode = usageCode
        self.isUsage = isUsage
        self.cleanUp = cleanUp
        self.suggestion = suggestion
        self.writeError = writeError
    }

    /// Does what the command line asks for.
    package func run<Root: ParsableCommand>(_ root: Root.Type) async -> Never {
        Signals.prepare(for: root)
        StandardStreams.reserve()
        // A closed pipe is an error of a write like any other, so that what must be undone is undone first.
        signal(SIGPIPE, SIG_IGN)
        var parsed: (any ParsableCommand.Type)?
        do {
            let typed = TypedArguments(Array(CommandLine.arguments.dropFirst()))
            var command = try typed.command(of: root)
            parsed = type(of: command)
            Signals.adapt(to: type(of: command))
            for warning in typed.warnings(for: type(of: command)) { complain("warning: \(warning)") }
            if var waiting = command as? any AsyncParsableCommand {
                try await waiting.run()
            } else {
                try command.run()
            }
            try StandardStreams.closeOutput()
            exit(0)
        } catch {
            cleanUp()
            end(root, error, in: parsed)
        }
    }

    /// - Parameter command: the one that has thrown the error; nil if the command line could not be parsed.
    private func end<Root: ParsableCommand>(
        _ root: Root.Type, _ error: any Error, in command: (any ParsableCommand.Type)?
    ) -> Never {
        if let error = error as? MisspelledOption { end(root, ValidationError(error.message), in: error.command) }
        let code = root.exitCode(for: error)
        if let error = error as? OutputError { Self.end(root, output: error) }
        if code == .success {
            // Help, the version or a completion script was asked for.
            do throws(OutputError) {
                let text = root.fullMessage(for: error)
                if !text.isEmpty { try Console.emit(Array((text + "\n").utf8)) }
                try StandardStreams.closeOutput()
            } catch {
                Self.end(root, output: error)
            }
            exit(0)
        }
        if code == .validationFailure {
            complain(usageMessage(root, error, in: command))
            exit(usageCode)
        }
        if let code = error as? ExitCode { exit(code.rawValue) }
        complain("\(root._commandName): \(error)")
        exit(isUsage(error) ? usageCode : 1)
    }

    private func complain(_ text: String) { writeError(TerminalText.message(text) + "\n") }

    /// The parser does not know which command has thrown an error while it ran, and would show the root's usage.
    private func usageMessage<Root: ParsableCommand>(
        _ root: Root.Type, _ error: any Error, in command: (any ParsableCommand.Type)?
    ) -> String {
        guard let command else {
            var lines = root.fullMessage(for: error).split(separator: "\n", omittingEmptySubsequences: false)
            if let meant = suggestion(Array(CommandLine.arguments.dropFirst())) { lines.insert(meant[...], at: 1) }
            return lines.joined(separator: "\n")
        }
        guard error is ValidationError, let path = TypedArguments.path(to: command, from: root) else {
            return root.fullMessage(for: error)
        }
        let words = path.map { $0._commandName }.joined(separator: " ")
        return """
            Error: \(root.message(for: error))
            Usage: \(root.usageString(for: command))
              See '\(words) --help' for more information.
            """
    }

    /// A reader that has enough ends a program as it ends any other: by SIGPIPE, without a word.
    private static func end<Root: ParsableCommand>(_ root: Root.Type, output error: OutputError) -> Never {
        if error == .closed {
            signal(SIGPIPE, SIG_DFL)
            var pipe = sigset_t()
            sigemptyset(&pipe)
            sigaddset(&pipe, SIGPIPE)
            pthread_sigmask(SIG_UNBLOCK, &pipe, nil)
            raise(SIGPIPE)
            exit(128 + SIGPIPE)
        }
        Console.complain("\(root._commandName): \(error)")
        exit(1)
    }
}
