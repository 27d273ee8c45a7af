/// The calls of one operation, without and with other work beside them.
struct Disturbance: Encodable {
    struct Phase: Encodable {
        let calls: Int
        let p99Milliseconds: Double
        let longestMilliseconds: Double
        let errors: [String: Int]

        init(_ counts: Tally.Counts) {
            calls = counts.calls
            errors = counts.errors
            p99Milliseconds = (counts.microseconds(at: 99) / 1000).rounded(to: 1)
            longestMilliseconds = (counts.microseconds(at: 100) / 1000).rounded(to: 1)
        }

        var cells: [String] {
            ["\(calls)", "\(p99Milliseconds)", "\(longestMilliseconds)", "\(errors.values.reduce(0, +))"]
        }
    }

    let name: String
    let without: Phase
    let with: Phase

    var addedMilliseconds: Double { (with.longestMilliseconds - without.longestMilliseconds).rounded(to: 1) }

    static func titles(of cause: String) -> [String] {
        ["operation", cause, "calls", "p99 ms", "longest", "failed", "longer by"]
    }

    var rows: [[String]] {
        [[name, "without"] + without.cells + ["-"], [name, "with"] + with.cells + ["\(addedMilliseconds)"]]
    }

    /// No call may fail, and the other work may add 100 ms to the longest one.
    func judge(cause: String, into verdict: inout Verdict) {
        if let (error, count) = with.errors.first ?? without.errors.first {
            verdict.failures.append("\(count) calls of \(name) failed with \(error)")
        }
        if addedMilliseconds > 100 {
            verdict.missedBounds.append("the \(cause) adds \(addedMilliseconds) ms to a call of \(name)")
        }
    }
}
