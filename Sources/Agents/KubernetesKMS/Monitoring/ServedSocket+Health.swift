import Synchronization
import Telemetry
import Transport

extension ServedSocket {
    /// What an API server would find at the socket now.
    enum Health: String, CaseIterable {
        case ok, troubled, unusable, closed

        /// Nil if there is none. The reasons of nodes can name the tenant and the key, so they stay in the log.
        var problem: String? {
            switch self {
            case .ok: nil
            case .troubled: "the key cannot be checked, or the plugin's certificate is not valid"
            case .unusable: "the key must not be used"
            case .closed: "the socket does not exist: its key has not passed a check yet, or its file was removed"
            }
        }
    }

    /// Follows the answer to Status, so that probes and the API server never disagree.
    var health: Health {
        guard server.isFound(at: configuration.socket.path) else { return .closed }
        guard let status = try? plugin.status() else { return .unusable }
        return status.healthz == "ok" ? .ok : .troubled
    }

    /// Adds the metrics that are read at each scrape.
    func registerReadings(in registry: MetricsRegistry) {
        let labels: MetricLabels = ["socket": name]
        registry.observe(MetricName.pluginHealth, help: "1 for the state that the socket is in, otherwise 0.") {
            let current = health
            return Health.allCases.map { MetricSample($0 == current ? 1 : 0, ["socket": name, "state": $0.rawValue]) }
        }
        registry.observe(MetricName.pluginKeyVersion, help: "The key version that wraps new seeds.") {
            condition.key.map { [MetricSample(Double($0.version), labels)] } ?? []
        }
        registry.observe(MetricName.pluginKeyInfo, help: "The key_id in use, as API servers show it; always 1.") {
            let identifier = condition.identifier
            guard !identifier.isEmpty else { return [] }
            return [MetricSample(1, ["socket": name, "key_id_hash": KMSPlugin.hash(of: identifier)])]
        }
        registry.observe(MetricName.pluginProofAge, help: "Time since the key last encrypted and decrypted.") {
            condition.verifiedAt.map { [MetricSample((ContinuousClock.now - $0) / .seconds(1), labels)] } ?? []
        }
        registry.observe(MetricName.pluginCertificateStart, help: "When the certificate in use became valid.") {
            [MetricSample(Double(access.upstream.term.begins), labels)]
        }
        registry.observe(MetricName.pluginCertificateExpiry, help: "When the certificate in use expires.") {
            [MetricSample(Double(access.upstream.term.ends), labels)]
        }
    }

    private var condition: PluginCondition { plugin.condition.withLock { $0 } }
}
