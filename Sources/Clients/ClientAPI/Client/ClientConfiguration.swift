package import Files
package import NIOCore
package import TraceContext
package import Transport
package import UnaryGRPC

/// How `FailoverClient` reaches a federation.
package struct ClientConfiguration: Sendable {
    /// At least one node that answers; the rest is learned from it.
    package var endpoints: [ClientEndpoint]
    /// Whether nodes are asked that `endpoints` does not name.
    package var asksOthers = true
    /// The jurisdictions that this machine is under. If there are any, calls about a placement are refused unless the
    /// placement allows all of them.
    package var jurisdictions: [String] = []
    package var credentials: TLSCredentials
    /// Nearest first. Regions that are not named come last.
    package var preferredRegions: [String]
    /// Over which holders the uses of keys are spread. Rate limits count at each node, so spreading multiplies them.
    package var balance = Balance.first
    /// The trace of calls whose task has no `TraceParent.current`.
    package var traceParent: TraceParent?
    package var trustDomain = "claviger.local"
    /// Longest time for the first attempt at a node, so that there is time left for another one. Later ones grow.
    package var attemptTimeout = TimeAmount.milliseconds(800)
    /// How long one node may take before a second one is asked as well, for calls that change nothing.
    package var hedgeDelay = TimeAmount.milliseconds(200)
    /// How many calls may ask a second node at once: enough for those that are under way when a node falls silent.
    package var hedgeReserve = 256
    /// How long a node that failed is avoided at first. Doubles up to eight times that.
    package var avoidance = TimeAmount.milliseconds(500)
    package var refreshInterval = TimeAmount.seconds(10)
    /// Between two looks at the files that the credentials follow.
    package var lookInterval = TimeAmount(FileWatch.interval)
    package var connection = UnaryClientConfiguration()
    /// Called on the client's loop whenever the calls about a placement move to a holder that is not the preferred one.
    /// Calls that are spread count only when they leave the holders over which they should be spread.
    package var onFailover: (@Sendable () -> Void)?
    /// Called in the caller's task for each answer, good or bad, that a node gives from a replica beyond its staleness.
    package var onUnconfirmed: (@Sendable (UnconfirmedMark) -> Void)?

    package init(endpoints: [ClientEndpoint], credentials: TLSCredentials, preferredRegions: [String] = []) {
        self.endpoints = endpoints
        self.credentials = credentials
        self.preferredRegions = preferredRegions
        connection.connectTimeout = .milliseconds(800)
        connection.maximumBackoff = .seconds(1)
        connection.staysWarm = true
    }

    /// Reads the identity in `identityDirectory`. The client follows its files, and tells `report` what comes of that.
    package init(
        endpoints: [ClientEndpoint], identityDirectory: String, preferredRegions: [String] = [],
        report: @escaping FileNews.Report = { _ in }
    ) throws(TransportError) {
        let files = try TLSCredentials.follow(identityDirectory, report: report)
        self.init(
            endpoints: endpoints, credentials: TLSCredentials(following: files), preferredRegions: preferredRegions)
    }
}
