package import Administration
package import ClientAPI
import NIOCore
import ProgramSupport
package import Topology

/// A change of the names that one placement refuses. No call takes the name to a node outside the placement.
package struct PlacementRevocation {
    private let isRevoked: Bool
    private let name: SPIFFEID
    private let placement: String
    private let reason: String

    /// Warns if no caller can have the name.
    package init(_ isRevoked: Bool, name: SPIFFEID, in placement: String, reason: String) {
        PrincipalNames.warnUnlessCaller(name.uri)
        self.isRevoked = isRevoked
        self.name = name
        self.placement = placement
        self.reason = reason
    }

    /// Changes the list, and looks for the grants that the name has made in the placement.
    package func run(by client: FailoverClient) async throws -> RevocationOutcome {
        let reply = try await client.setRevoked(isRevoked, name: name.uri, reason: reason, in: placement)
        for warning in reply.warnings { Console.complain("warning: \(warning)") }
        let grants = await IssuedGrants(by: name.uri, only: placement, client: client)
        return RevocationOutcome(
            subject: name.uri, isRevoked: isRevoked, isChanged: reply.changed, isByKey: false, placement: placement,
            grants: grants)
    }

    /// Says on standard error what may still serve, or who still refuses the name.
    package func warn(
        after outcome: RevocationOutcome, by client: FailoverClient, asking federation: some FederationConnector
    ) async {
        let subject = name.uri
        outcome.grants?.warn()
        guard isRevoked else { return await Self.warnIfRevokedEverywhere(subject, by: client) }
        outcome.warn(of: await client.remainders(after: .caller, of: placement, about: .named(subject)))
        await federation.warnOfCopies(afterRevoking: subject, named: name, in: [placement], by: client)
        await federation.warnOfOtherTrustDomains(in: subject, placements: [placement])
    }

    /// The list of the federation is fetched whole, so that the question does not carry the name.
    private static func warnIfRevokedEverywhere(_ subject: String, by client: FailoverClient) async {
        let entries = try? await client.revocations(timeout: .seconds(3)).entries
        guard entries?.contains(where: { $0.subject == subject }) == true else { return }
        Console.complain("warning: all nodes still refuse this name: repeat the command without --placement")
    }
}
