import ArgumentParser
import FoundationEssentials
import ProgramSupport

/// How results are printed.
enum OutputFormat: String, CaseIterable, ExpressibleByArgument { case table, json }

/// What a command prints: the same frame around each command's own results.
struct Report<Results: Encodable>: Encodable {
    let command: String
    let arguments: [String]
    let started: String
    let machine: Machine
    let results: Results
    /// Nil if the exit code says all: the benchmark has no bound that sound figures can miss.
    let verdict: Verdict?

    init(_ command: String, started: Date, machine: Machine, _ results: Results, verdict: Verdict? = nil) {
        self.command = command
        self.arguments = Array(CommandLine.arguments.dropFirst())
        self.started = started.formatted(.iso8601)
        self.machine = machine
        self.results = results
        self.verdict = verdict
    }

    /// Prints JSON, or the table's rows under its titles.
    func emit(_ format: OutputFormat, titles: [String], rows: [[String]]) throws {
        guard format == .table else {
            let encoder = JSONEncoder()
            encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
            return try Console.say(String(decoding: try encoder.encode(self), as: UTF8.self))
        }
        try say(titles, rows)
    }

    /// Prints a further table, if there are rows and the format has tables.
    func append(_ format: OutputFormat, titles: [String], rows: [[String]]) throws {
        guard format == .table, !rows.isEmpty else { return }
        try Console.say("")
        try say(titles, rows)
    }

    private func say(_ titles: [String], _ rows: [[String]]) throws {
        let lines = [titles.map { $0.uppercased() }] + rows
        let widths = titles.indices.map { column in lines.map { $0[column].count }.max() ?? 0 }
        for line in lines {
            let cells = zip(line, widths).map { $0 + String(repeating: " ", count: $1 - $0.count) }
            try Console.say(cells.joined(separator: "  "))
        }
    }
}

extension Double {
    /// Rounded to so many digits behind the point, for people and for short JSON.
    func rounded(to digits: Int) -> Double {
        let factor = [1.0, 10, 100, 1000][min(3, max(0, digits))]
        return (self * factor).rounded() / factor
    }
}
