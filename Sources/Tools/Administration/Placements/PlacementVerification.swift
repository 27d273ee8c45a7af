import ClientAPI
package import Verification

/// Whether all key material is inside its placement, by what the nodes say that they hold.
package struct PlacementVerification {
    /// The survey on which the verdict rests.
    package let survey: FederationSurvey
    package let verdict: PlacementVerdict
    package let isClean: Bool

    /// - Parameter allowingGaps: whether the result can be clean although some nodes do not answer.
    package init(allowingGaps: Bool, takeSurvey: () async throws -> FederationSurvey) async throws {
        let first = try await takeSurvey()
        // One node may have answered before its wipe and another after it, so a violation must show again.
        let isSuspect = !PlacementVerdict(first.evidence(withWipesOf: first)).violations.isEmpty
        let last = isSuspect ? try await takeSurvey() : first
        // Without any answer, nothing was verified.
        let hasAnswer = last.federation.nodes.contains { last.answer(of: $0.name) != nil }
        survey = last
        verdict = PlacementVerdict(last.evidence(withWipesOf: first))
        isClean = verdict.isClean(allowingGaps: allowingGaps && hasAnswer)
    }
}
