package import KeyModel
import ServiceCore
import Telemetry

/// An operation of a protocol, with its metrics. Those count by operation and error code, never by key or tenant.
package final class ServedOperation: Sendable {
    /// The states of a node in which an operation is served although others are refused.
    package struct Exemptions: OptionSet, Sendable {
        /// The node is out of service for a drill. Operators must be able to watch and end that.
        package static let drill = Exemptions(rawValue: 1)
        /// The node is fenced. Operators must be able to see it, and to go on from its stores.
        package static let fence = Exemptions(rawValue: 2)

        package let rawValue: UInt8

        package init(rawValue: UInt8) { self.rawValue = rawValue }
    }

    package let name: String
    let exemptions: Exemptions
    private let calls: Counter
    private let duration: Histogram
    /// In the order of `KMSError.Code.allCases`.
    private let errors: [Counter]

    init(named name: String, exemptions: Exemptions, in registry: MetricsRegistry) {
        self.name = name
        self.exemptions = exemptions
        let labels: MetricLabels = ["operation": name]
        calls = registry.counter(MetricName.operations, help: "Calls by operation.", labels: labels)
        duration = registry.histogram(
            MetricName.operationDuration, help: "Time from arrival to the decision, in seconds.", labels: labels)
        errors = KMSError.Code.allCases.map { code in
            registry.counter(
                MetricName.errors, help: "Refused and failed calls by operation and code.",
                labels: ["operation": name, "code": code.rawValue])
        }
    }

    /// Counts a call that has ended. `start` is in monotonic nanoseconds.
    package func count(_ error: KMSError?, since start: UInt64) {
        calls.add()
        duration.observe(nanoseconds: Int64(clamping: monotonicNow() &- start))
        guard let error, let place = KMSError.Code.allCases.firstIndex(of: error.code) else { return }
        errors[place].add()
    }
}
