import FederationHarness

extension RunChecker {
    /// Checks that no call through a proxy has failed, and that each such load has counted its keys.
    mutating func checkProxies() {
        let calls = record.calls.of(.proxy)
        for call in calls {
            guard let failure = call.failure else { continue }
            report(
                call.subject == ProxyLoad.census ? .keyCount : .proxyCall,
                "\(call.subject) through the proxy failed in \(call.words): \(failure)", call.number)
        }
        let counts = calls.count { $0.subject == ProxyLoad.census }
        if counts < record.scenario.loads.count(where: { $0.kind == .proxy }) {
            report(.unanswered, "the keys that were created through a proxy were not counted")
        }
    }
}
