import ClavigerClient
import Telemetry

extension MetricName {
    static let cacheMessages = "claviger_cache_messages_total"
    static let cacheHits = "claviger_cache_hits_total"
    static let cacheNodeCalls = "claviger_cache_node_calls_total"
    static let cacheEntries = "claviger_cache_entries"
}

/// What the sidecar counts. Every series exists from the start, and none names a key.
struct SidecarMetrics: Sendable {
    private let successes: [CacheMethod: Counter]
    private let failures: [CacheMethod: Counter]

    init(of cache: DataKeyCache, in registry: MetricsRegistry) {
        successes = Self.counters(result: "ok", in: registry)
        failures = Self.counters(result: "failed", in: registry)
        registry.observe(MetricName.cacheEntries, help: "Data keys in the cache.") {
            [MetricSample(Double(cache.statistics.entries))]
        }
        registry.observe(MetricName.cacheHits, help: "Messages whose data key was in the cache.", isCounter: true) {
            [MetricSample(Double(cache.statistics.hits))]
        }
        registry.observe(MetricName.cacheNodeCalls, help: "Calls of the federation for data keys.", isCounter: true) {
            let counts = cache.statistics
            let cached = counts.calls - counts.uncachedCalls - counts.failedCalls
            return [
                MetricSample(Double(cached), ["result": "cached"]),
                MetricSample(Double(counts.uncachedCalls), ["result": "uncached"]),
                MetricSample(Double(counts.failedCalls), ["result": "failed"]),
            ]
        }
    }

    func count(_ method: CacheMethod, hasSucceeded: Bool) {
        let counter = hasSucceeded ? successes[method] : failures[method]
        counter?.add()
    }

    private static func counters(result: String, in registry: MetricsRegistry) -> [CacheMethod: Counter] {
        var counters: [CacheMethod: Counter] = [:]
        for method in CacheMethod.allCases {
            counters[method] = registry.counter(
                MetricName.cacheMessages, help: "The application's calls.",
                labels: ["method": method.rawValue, "result": result])
        }
        return counters
    }
}
