/// One load on Claviger and on another system, twice each. The order (ours, theirs, theirs, ours) cancels a steady
/// drift of the machine's speed.
struct Comparison {
    /// Claviger's figures over another system's, or the AWS KMS API's over gRPC's, each the mean of two measurements.
    struct Ratios: Encodable {
        let operation: String
        let shape: String
        let rateRatio: Double?
        let p50Ratio: Double?
        let p99Ratio: Double?
        /// Of the node that is asked.
        let cpuPerCallRatio: Double?

        init(_ comparison: Comparison) {
            operation = comparison.ours[0].operation
            shape = comparison.ours[0].shape
            rateRatio = comparison.ratio(\.callsPerSecond)
            p50Ratio = comparison.ratio(\.latencyMicroseconds.p50)
            p99Ratio = comparison.ratio(\.latencyMicroseconds.p99)
            cpuPerCallRatio = comparison.ratio(\.serverMicrosecondsPerCall)
        }
    }

    let measurements: [Measurement]
    var ours: [Measurement] { [measurements[0], measurements[3]] }
    var theirs: [Measurement] { [measurements[1], measurements[2]] }

    init(ours: () async throws -> Measurement, theirs: () async throws -> Measurement) async throws {
        measurements = [try await ours(), try await theirs(), try await theirs(), try await ours()]
    }

    /// Claviger's mean over the other's. Nil if a figure is absent, or the other's are zero.
    func ratio(_ figure: (Measurement) -> Double?) -> Double? {
        let (above, below) = (ours.compactMap(figure), theirs.compactMap(figure))
        guard above.count == 2, below.count == 2, below[0] + below[1] > 0 else { return nil }
        return ((above[0] + above[1]) / (below[0] + below[1])).rounded(to: 2)
    }

    /// The titles of `row`.
    static func titles(over other: String) -> [String] {
        ["over \(other)", "shape", "rate", "p50", "p99", "CPU of the asked", "CPU of all"]
    }

    var row: [String] {
        let ratios = [
            ratio(\.callsPerSecond), ratio(\.latencyMicroseconds.p50), ratio(\.latencyMicroseconds.p99),
            ratio(\.serverMicrosecondsPerCall), ratio(\.allServersMicrosecondsPerCall),
        ]
        return [measurements[0].operation, measurements[0].shape] + ratios.map { $0?.description ?? "-" }
    }
}
