package import ClientAPI
import Identity
import NIOCore
import ProgramSupport
package import Topology

/// Warns of names that match nobody. A forbid or a revocation with such a name protects nothing.
extension FederationConnector {
    /// Warns of each trust domain in a text that is neither the caller's nor a partner's. Without `placements`, the
    /// partners of all count.
    package func warnOfOtherTrustDomains(in text: String, placements: [String]? = nil) async {
        guard let own = try? identity().summary().identity?.trustDomain else { return }
        let domains = PrincipalNames.names(in: text).map { name in String(name.prefix { $0 != "/" }) }
        let others = Set(domains).subtracting([own])
        guard !others.isEmpty else { return }
        let known = await partners(in: placements).map(\.partner)
        for domain in others.subtracting(known.map(\.trustDomain)).sorted() {
            let remark = placements == [] ? "" : Self.remark(on: domain, among: known)
            Console.complain(
                "warning: the trust domain of this federation is \(own), not \(domain): check the spelling\(remark)")
        }
    }

    /// Warns unless a caller can have this name. `scope` is a placement or a name in one, or empty for the federation.
    package func warnOfUnknownPrincipal(_ principal: String, in scope: String) async {
        guard PrincipalNames.warnUnlessCaller(principal) else { return }
        await warnOfOtherTrustDomains(in: principal, placements: scope.split(separator: "/").prefix(1).map(String.init))
    }

    /// As above, for a role in which a partner's principals cannot call. `consequence` says what follows for those.
    package func warnOfOutsiders(among principals: [String], in placement: String, consequence: String) async {
        guard let own = try? identity().summary().identity?.trustDomain else { return }
        for principal in principals where PrincipalNames.warnUnlessCaller(principal) {
            guard let domain = (try? SPIFFEID(principal))?.trustDomain, domain != own else { continue }
            let known = await partners(in: [placement]).map(\.partner)
            if let partner = known.first(where: { $0.trustDomain == domain }) {
                Console.complain("warning: \(principal) belongs to the partner \(partner.name): \(consequence)")
            } else {
                await warnOfOtherTrustDomains(in: principal, placements: [])
            }
        }
    }

    /// As above, for the custodians of a placement's backups.
    package func warnOfOutsiders(amongCustodians custodians: [Claviger_V1_BackupCustodian], in placement: String) async
    {
        await warnOfOutsiders(
            among: custodians.map(\.principal), in: placement,
            consequence: "it cannot call as a custodian, but its key opens a share of each backup")
    }

    /// The fingerprint of a partner's file has the form of a key's, and `partner list` shows it.
    package func warnIfFingerprintOfPartner(_ key: String) async {
        for (placement, partner) in await partners(in: nil) where partner.fingerprint == key {
            let keys = partner.authorities.map(\.keyFingerprint).joined(separator: ", ")
            Console.complain(
                "WARNING: this is the fingerprint of the file of the partner \(partner.name), and no key, so its "
                    + "callers are still served. Run `claviger partner remove \(placement) \(partner.name)`, or revoke "
                    + "the keys of its authorities: \(keys)")
        }
    }

    /// Names the copies that go on although a partner's authority or node is revoked. `name` is the certificate's, if
    /// it is known. Without `placements`, the partners of all count.
    package func warnOfCopies(
        afterRevoking subject: String, named name: SPIFFEID?, in placements: [String]? = nil, by client: FailoverClient
    ) async {
        let own = try? identity().summary().identity?.trustDomain
        guard name == nil || name?.trustDomain != own else { return }
        for (placement, partner) in await partners(in: placements) {
            let isItsNode = name?.trustDomain == partner.trustDomain && name?.nodeName != nil
            guard isItsNode || partner.authorities.contains(where: { $0.keyFingerprint == subject }) else { continue }
            await client.copies(sharedWith: partner.name, in: placement).warn()
        }
    }

    private static func remark(on domain: String, among partners: [Claviger_V1_Partner]) -> String {
        if let meant = partners.first(where: { $0.name == domain }) {
            return ". The partner \(meant.name) has the trust domain \(meant.trustDomain)"
        }
        guard !partners.isEmpty else { return ", or add it with `claviger partner add`" }
        return ". Nor is it that of a partner (\(Set(partners.map(\.trustDomain)).sorted().joined(separator: ", ")))"
    }

    /// Leaves out the placements whose partners the caller cannot list now.
    private func partners(in placements: [String]?) async -> [KnownPartner] {
        let found = try? await connect().use { client -> [KnownPartner] in
            var names = placements ?? []
            if placements == nil { names = try await client.describeFederation().placements.map(\.name) }
            var known: [KnownPartner] = []
            for name in names {
                let listed = (try? await client.partners(in: name, timeout: .seconds(3))) ?? []
                for partner in listed { known.append((placement: name, partner: partner)) }
            }
            return known
        }
        return found ?? []
    }
}

private typealias KnownPartner = (placement: String, partner: Claviger_V1_Partner)
