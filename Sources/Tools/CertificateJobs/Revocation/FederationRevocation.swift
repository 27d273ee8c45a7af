package import Administration
package import ClientAPI
import Identity
import KeyModel
import ProgramSupport
package import Topology

/// A change of the list of revocations that every node stores.
package struct FederationRevocation {
    private let isRevoked: Bool
    private let reason: String
    /// A key's fingerprint or a SPIFFE ID.
    private let subject: String
    /// The name of the certificates, if it is known.
    private let identity: SPIFFEID?
    private let isByKey: Bool
    /// Whether the fingerprint was typed, and so may be that of something else.
    private let isKeyTyped: Bool

    /// Takes one of a certificate's file, a key's fingerprint and a name. It warns if that may select too little.
    package init(_ isRevoked: Bool, certificatePath: String?, key: String?, name: SPIFFEID?, reason: String) throws {
        let certificates = try certificatePath.map { try CertificateFile.summaries(inPEMOrDER: $0) } ?? []
        let certificate = certificates.first
        Self.warnOfFurtherKeys(in: certificates)
        if let name { PrincipalNames.warnUnlessCaller(name.uri) }
        self.isRevoked = isRevoked
        self.reason = reason
        subject = certificate?.key ?? key?.lowercased() ?? name?.uri ?? ""
        identity = name ?? certificate?.identity
        isByKey = name == nil
        isKeyTyped = key != nil
    }

    /// Changes the list, and looks for the grants that the subject may have made.
    package func run(by client: FailoverClient) async throws -> RevocationOutcome {
        let isChanged: Bool
        do throws(ClientError) {
            isChanged = try await client.setRevoked(isRevoked, subject: subject, reason: reason)
        } catch {
            guard error.code == .unsupported else { throw error }
            throw CommandFailure(
                "a node runs an older release: upgrade all nodes, then run 'claviger federation upgrade'")
        }
        // Taking a key off the list changes nothing about grants.
        let concernsGrants = isRevoked || !isByKey
        let grants = concernsGrants ? await IssuedGrants(by: identity?.uri, client: client) : nil
        return RevocationOutcome(
            subject: subject, isRevoked: isRevoked, isChanged: isChanged, isByKey: isByKey, placement: nil,
            grants: grants)
    }

    /// Says on standard error what the change has spread, what may still serve, and whether it may match nobody.
    package func warn(
        after outcome: RevocationOutcome, by client: FailoverClient, asking federation: some FederationConnector
    ) async {
        outcome.grants?.warn()
        Self.warnOfTenant(in: subject, isRevoked: isRevoked)
        if !PrincipalPattern.namesTenant(subject) { Self.warnOfTenant(inReason: reason, of: identity?.uri) }
        guard isRevoked else { return }
        let caller: Concerned = identity.map { .named($0.uri) } ?? .unnamed
        let isNode = identity?.nodeName != nil
        let remainders = await client.remaindersInFederation(
            ending: isNode ? nil : caller, mayHitNode: isNode || identity == nil)
        outcome.warn(of: remainders)
        await federation.warnOfCopies(afterRevoking: subject, named: identity, by: client)
        await federation.warnOfOtherTrustDomains(in: subject)
        if isKeyTyped { await federation.warnIfFingerprintOfPartner(subject) }
    }

    /// A caller's certificate is followed by its chain. After an authority come others, which may be meant as well.
    private static func warnOfFurtherKeys(in certificates: [CertificateSummary]) {
        guard let first = certificates.first, first.isAuthority else { return }
        let others = Set(certificates.map(\.key)).subtracting([first.key]).sorted()
        guard !others.isEmpty else { return }
        Console.complain(
            "WARNING: --cert selects only the file's first certificate. Repeat the command with --key for each of "
                + "the others: \(others.joined(separator: ", "))")
    }

    private static func warnOfTenant(in subject: String, isRevoked: Bool) {
        guard PrincipalPattern.namesTenant(subject) else { return }
        let fact =
            isRevoked
            ? "every node now stores it, in every jurisdiction, and every caller may list it"
            : "the directory's log and audit records now have it, and a revocation in a placement still holds"
        Console.complain("warning: this name has a tenant, and \(fact): use --placement for such names")
    }

    /// A revocation by key names nobody, unless its reason does.
    private static func warnOfTenant(inReason reason: String, of name: String?) {
        let words = reason.split(separator: " ").map(String.init)
        guard !reason.isEmpty, (words + [name ?? ""]).contains(where: PrincipalPattern.namesTenant) else { return }
        Console.complain(
            "warning: every node stores the reason, in every jurisdiction, and every caller may list it: keep the "
                + "names of tenants and their people out of reasons")
    }
}
