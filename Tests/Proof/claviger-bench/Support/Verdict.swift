/// What a benchmark with bounds says of its own figures.
struct Verdict: Encodable {
    /// What makes the figures worthless, such as failed calls.
    var failures: [String] = []
    /// The bounds that sound figures do not keep.
    var missedBounds: [String] = []
    /// The main figures in one line, if the benchmark has such a line.
    var summary: String?

    /// Throws if there is a failure or a missed bound.
    func check() throws(BenchFailure) {
        let problems = failures + missedBounds
        if !problems.isEmpty { throw BenchFailure(problems.joined(separator: "; ")) }
    }
}
