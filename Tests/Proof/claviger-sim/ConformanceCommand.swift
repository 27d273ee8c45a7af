import ArgumentParser
import Foundation
import ProgramSupport
import Simulation

struct ConformanceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "conformance", abstract: "Run consensus scenario files and compare the output.",
        discussion: "Prints a line per file and a total. Exits with 1 when any directive differs.")

    @Option(
        name: .customLong("dir"),
        help: "Folder with scenario files; subfolders are searched too. May be given several times.")
    var directories: [String]

    @Flag(help: "Print what differs.") var verbose = false
    @Flag(help: "Write what the commands print into the files. Read every block that this changes.") var rewrite = false

    func run() throws {
        var report = ConformanceReport()
        for directory in directories {
            do {
                let runner = ConformanceRunner(directory: directory)
                if rewrite { for file in try runner.rewrite() { try Console.say("rewritten: \(file)") } }
                let files = try runner.run().files
                guard !files.isEmpty else { throw ValidationError("no scenario files in \(directory)") }
                report.files += files
            } catch let error as ValidationError {
                throw error
            } catch let error as OutputError {
                throw error
            } catch {
                throw ValidationError("cannot read \(directory): \(error)")
            }
        }
        for line in report.lines(verbose: verbose) { try Console.say(line) }
        if !report.isComplete { throw ExitCode(1) }
    }
}

struct CheckHistoryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check-history", abstract: "Judge whether a history of requests about keys is linearizable.",
        discussion: """
            The file has a JSON object per request: Tests/Proof/Simulation/Linearizability/Keys/KeyHistoryFile.swift
            says which. Exits with 1 when no order of the requests explains every answer, and with 3 when the budget
            ends before that is known.
            """)

    @Option(help: "File with the history.") var file: String
    @Option(help: "How often the keys may be asked for each part of the history.") var budget = 1_000_000
    @Flag(help: "Creating and rotating may be refused for the tenant's key.") var materialMayBeRefused = false

    func run() throws {
        let text: String
        do {
            text = try String(contentsOfFile: file, encoding: .utf8)
        } catch {
            throw ValidationError("cannot read \(file)")
        }
        let history: ClientHistory<KeyRequest, KeyAnswer>
        do {
            history = try KeyHistoryFile.read(text)
        } catch {
            throw ValidationError("\(file): \(error)")
        }
        let specification = KeyCallSpecification(
            for: history.operations.map(\.request), materialMayBeRefused: materialMayBeRefused)
        switch LinearizabilityChecker(specification, budget: budget).check(history) {
        case .linearizable: try Console.say("linearizable: \(history.count) requests")
        case .violated(let violation):
            try Console.emit(Array(violation.diagram.utf8))
            throw ExitCode(1)
        case .unknown:
            try Console.say("unknown: the budget of \(budget) is spent")
            throw ExitCode(3)
        }
    }
}
