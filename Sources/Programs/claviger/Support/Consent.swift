import Administration
import ArgumentParser
import Glibc
import ProgramSupport

/// Whether something is to be done that cannot be taken back.
struct Consent: ParsableArguments {
    @Flag(help: "Shows what would be lost, and changes nothing.")
    var dryRun = false

    @Flag(help: "Proceeds without asking for confirmation.")
    var yes = false

    /// Tells the consequences on standard error. False for a dry run.
    func isGiven(to verb: String, after consequences: String) throws -> Bool {
        Console.complain(consequences)
        if !dryRun, !yes { try Self.ask("\(verb) now?", otherwise: "nothing was changed") }
        return !dryRun
    }

    /// Throws unless a person at a terminal says yes.
    static func ask(_ question: String, otherwise outcome: String) throws {
        guard isatty(STDIN_FILENO) == 1 else { throw CommandFailure("\(outcome): confirm with --yes") }
        Console.ask("\(question) [y/N] ")
        guard ["y", "yes"].contains(readLine()?.lowercased()) else { throw CommandFailure(outcome) }
    }
}
