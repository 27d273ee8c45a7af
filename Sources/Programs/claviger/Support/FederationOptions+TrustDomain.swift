import ClientAPI
import Files
import Identity
import NIOCore
import ProgramSupport
import Topology

/// Warns of names that match nobody. A forbid or a revocation with such a name protects nothing.
extension FederationOptions {
    /// Warns of each trust domain in a text that is neither the caller's nor a partner's. Without `placements`, the
    /// partners of all count.
    func warnOfOtherTrustDomains(in text: String, placements: [String]? = nil) async {
        guard let own = try? identity().summary().identity?.trustDomain else { return }
        let domains = Self.names(in: text).map { name in String(name.prefix { $0 != "/" }) }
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
    func warnOfUnknownPrincipal(_ principal: String, in scope: String) async {
        guard Self.warnUnlessCaller(principal) else { return }
        await warnOfOtherTrustDomains(in: principal, placements: scope.split(separator: "/").prefix(1).map(String.init))
    }

    /// As above, for a role in which a partner's principals cannot call. `consequence` says what follows for those.
    func warnOfOutsiders(among principals: [String], in placement: String, consequence: String) async {
        guard let own = try? identity().summary().identity?.trustDomain else { return }
        for principal in principals where Self.warnUnlessCaller(principal) {
            guard let domain = (try? SPIFFEID(principal))?.trustDomain, domain != own else { continue }
            let known = await partners(in: [placement]).map(\.partner)
            if let partner = known.first(where: { $0.trustDomain == domain }) {
                Console.complain("warning: \(principal) belongs to the partner \(partner.name): \(consequence)")
            } else {
                await warnOfOtherTrustDomains(in: principal, placements: [])
            }
        }
    }

    func warnOfOutsiders(amongCustodians custodians: [Claviger_V1_BackupCustodian], in placement: String) async {
        await warnOfOutsiders(
            among: custodians.map(\.principal), in: placement,
            consequence: "it cannot call as a custodian, but its key opens a share of each backup")
    }

    /// The fingerprint of a partner's file has the form of a key's, and `partner list` shows it.
    func warnIfFingerprintOfPartner(_ key: String) async {
        for (placement, partner) in await partners(in: nil) where partner.fingerprint == key {
            let keys = partner.authorities.map(\.keyFingerprint).joined(separator: ", ")
            Console.complain(
                "WARNING: this is the fingerprint of the file of the partner \(partner.name), and no key, so its "
                    + "callers are still served. Run `claviger partner remove \(placement) \(partner.name)`, or revoke "
                    + "the keys of its authorities: \(keys)")
        }
    }

    /// Returns whether the text is a SPIFFE ID with a path.
    @discardableResult
    static func warnUnlessCaller(_ principal: String) -> Bool {
        do throws(LocatedError) {
            let name = try SPIFFEID(principal)
            guard name.segments.isEmpty else { return true }
            Console.complain(
                "warning: \(principal) has no path, so it names a trust domain and no caller. To shut out all callers "
                    + "of a partner, run `claviger partner remove`")
        } catch {
            Console.complain("warning: no caller's certificate can have this name: \(error.problem)")
        }
        return false
    }

    /// Warns of patterns that seem to cover a whole trust domain.
    static func warnOfWildcardsForDomains(in text: String) {
        for name in Set(names(in: text)).sorted() where name.drop(while: { $0 != "/" }) == "/*" {
            Console.complain(
                "warning: a * matches one segment, so spiffe://\(name) does not match spiffe://\(name.dropLast())"
                    + "workload/NAME: write a pattern for each length of path")
        }
    }

    /// What follows each `spiffe://` in a document, outside of its comments.
    private static func names(in text: String) -> [String] {
        let scheme = "spiffe://"
        let lines = text.split(whereSeparator: \.isNewline).map { $0.prefix { $0 != "#" } }
        let words = lines.flatMap { $0.split { $0.isWhitespace || "\"',[]".contains($0) } }
        return words.filter { $0.hasPrefix(scheme) }.map { String($0.dropFirst(scheme.count)) }
    }

    private static func remark(on domain: String, among partners: [Claviger_V1_Partner]) -> String {
        if let meant = partners.first(where: { $0.name == domain }) {
            return ". The partner \(meant.name) has the trust domain \(meant.trustDomain)"
        }
        guard !partners.isEmpty else { return ", or add it with `claviger partner add`" }
        return ". Nor is it that of a partner (\(Set(partners.map(\.trustDomain)).sorted().joined(separator: ", ")))"
    }

    typealias KnownPartner = (placement: String, partner: Claviger_V1_Partner)

    /// Leaves out the placements whose partners the caller cannot list now.
    func partners(in placements: [String]?) async -> [KnownPartner] {
        let found = try? await client().use { client -> [KnownPartner] in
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
