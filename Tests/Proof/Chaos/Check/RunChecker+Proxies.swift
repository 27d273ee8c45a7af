import FederationHarness

extension RunChecker {
    /// Checks that no call through a proxy has failed, and that each such load has counted its writes.
    mutating func checkProxies() {
        let calls = record.calls.of(.proxy)
        let censuses = Load.API.allCases.map(\.census)
        for call in calls {
            guard let failure = call.failure else { continue }
            report(
                censuses.contains(call.subject) ? .writeCount : .proxyCall,
                "\(call.subject) through the proxy failed in \(call.words): \(failure)", call.number)
        }
        let counts = calls.count { censuses.contains($0.subject) }
        if counts < record.scenario.loads.count(where: { $0.kind == .proxy }) {
            report(.unanswered, "the writes through a proxy were not counted")
        }
    }
}
