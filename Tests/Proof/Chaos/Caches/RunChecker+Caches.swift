import FederationHarness

extension RunChecker {
    /// Dates in receipts are whole milliseconds, and the harness converts them to its own clock.
    private static let cacheTolerance: Int64 = 20_000_000

    /// Checks that the caches have stopped by the date in the receipt, and that the run has put this to the test.
    mutating func checkCaches() {
        guard let churn = record.scenario.caches else { return }
        guard let run = record.operations.caches else { return report(.unanswered, "the caches were not checked") }
        for failure in run.failures { report(.cacheCall, failure) }
        if !run.isReceiptComplete { report(.turnover, "the receipt of the cached key is not complete") }
        guard let scheduled = run.scheduled, let promised = run.promisedEnd else {
            return report(.servedFromCache, "the receipt does not say until when caches may serve")
        }
        let latest = scheduled + staleness[churn.placement] + RunTime.nanoseconds(churn.maxAge)
        if promised > latest + Self.cacheTolerance {
            report(.servedFromCache, "the receipt allows caches until \(RunTime.text(promised)), which is too late")
        }
        if let served = run.lastServed, served > promised + Self.cacheTolerance {
            report(
                .servedFromCache,
                "a cache has served at \(RunTime.text(served)), and the receipt says \(RunTime.text(promised))")
        }
        if run.lastServed ?? .min <= scheduled { report(.unanswered, "no cache has outlasted the destruction") }
        if run.lastRefused ?? .min <= promised { report(.unanswered, "no cache was asked after the receipt's date") }
        let isEachKilled = run.killed >= churn.sidecars - CacheChurn.fewest
        if isEachKilled, run.peak >= churn.sidecars { return }
        let counts = "\(run.peak) sidecars have served at a time, and \(run.killed) were killed"
        // On a busy machine the first sidecars are killed before the last ones serve.
        if isEachKilled, run.peak > CacheChurn.fewest { reportShortfall(counts) } else { report(.unanswered, counts) }
    }
}
