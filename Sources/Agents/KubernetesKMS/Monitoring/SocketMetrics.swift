package import Telemetry

/// What one socket counts while it runs. Every series exists from the start, so that an alert sees its first increase.
package final class SocketMetrics: Sendable {
    /// In the order of `KMSService.methods`.
    enum Method: String, CaseIterable {
        case status = "Status"
        case encrypt = "Encrypt"
        case decrypt = "Decrypt"
    }

    private struct Outcome: Hashable {
        let method: Method
        let refusal: PluginRefusal.Kind?
    }

    let checkDuration: Histogram
    let failovers: Counter
    let lostVersions: Counter
    let holders: Gauge
    let reachableHolders: Gauge
    let identityRefused: Gauge
    private let calls: [Outcome: Counter]
    private let durations: [Method: Histogram]

    package init(socket: String = "", in registry: MetricsRegistry = MetricsRegistry()) {
        let labels: MetricLabels = ["socket": socket]
        checkDuration = registry.histogram(
            MetricName.pluginCheckDuration, help: "Time of the background checks of the key.", labels: labels)
        failovers = registry.counter(
            MetricName.pluginFailovers, help: "Changes to a holder that is not the preferred one.",
            labels: labels)
        lostVersions = registry.counter(
            MetricName.pluginLostVersions, help: "How often the federation has lost the key version in use.",
            labels: labels)
        holders = registry.gauge(MetricName.pluginHolders, help: "Nodes that hold the key.", labels: labels)
        reachableHolders = registry.gauge(
            MetricName.pluginReachableHolders, help: "Holders that the plugin can use.", labels: labels)
        identityRefused = registry.gauge(
            MetricName.pluginIdentityRefused, help: "1 while the identity on disk cannot use the key.", labels: labels
        )
        var calls: [Outcome: Counter] = [:]
        var durations: [Method: Histogram] = [:]
        for method in Method.allCases {
            durations[method] = registry.histogram(
                MetricName.pluginCallDuration, help: "Time of the API server's calls.",
                labels: ["socket": socket, "method": method.rawValue])
            for refusal in [nil] + PluginRefusal.Kind.allCases.map(Optional.some) {
                let result = refusal.map { "\($0)" } ?? "ok"
                calls[Outcome(method: method, refusal: refusal)] = registry.counter(
                    MetricName.pluginCalls, help: "The API server's calls.",
                    labels: ["socket": socket, "method": method.rawValue, "result": result])
            }
        }
        self.calls = calls
        self.durations = durations
    }

    /// Counts a call that has ended. `refusal` is nil for one that was served.
    func record(_ method: Method, refusal: PluginRefusal.Kind?, since started: ContinuousClock.Instant) {
        calls[Outcome(method: method, refusal: refusal)]?.add()
        durations[method]?.observe(.now - started)
    }
}
