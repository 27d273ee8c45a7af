package import Verification

/// What the doctor has found, as far as a restart depends on it.
package struct FederationView: Equatable, Sendable {
    /// For every node of the directory, by its name.
    package var verdicts: [String: RestartVerdict]
    /// From the first question to the last answer, as time since 1970 by a clock that all clusters share.
    package var period: ClosedRange<Duration>

    package init(verdicts: [String: RestartVerdict], period: ClosedRange<Duration>) {
        self.verdicts = verdicts
        self.period = period
    }
}

/// Why the federation could not be asked. It may be down, or may not exist yet.
package struct NoFederation: Error, Equatable, Sendable {
    let reason: String

    package init(_ reason: String) { self.reason = reason }
}
