import ClientAPI
import Identity
import ProgramSupport
import Topology

extension FederationOptions {
    /// Warns of each trust domain in a text that is neither the caller's nor a partner's. A misspelled one matches
    /// nobody, so a forbid or a revocation with it protects nothing. Without `placements`, the partners of all count.
    func warnOfOtherTrustDomains(in text: String, placements: [String]? = nil) async {
        guard let own = try? identity().summary().identity?.trustDomain else { return }
        let scheme = "spiffe://"
        let lines = text.split(whereSeparator: \.isNewline).map { $0.prefix { $0 != "#" } }
        let words = lines.flatMap { $0.split { $0.isWhitespace || "\"',[]".contains($0) } }
        let domains = words.filter { $0.hasPrefix(scheme) }.map { $0.dropFirst(scheme.count).prefix { $0 != "/" } }
        let others = Set(domains.map(String.init)).subtracting([own])
        guard !others.isEmpty else { return }
        for domain in others.subtracting(await trustDomainsOfPartners(in: placements)).sorted() {
            Console.complain(
                "warning: the trust domain of this federation is \(own), not \(domain): check the spelling")
        }
    }

    /// Leaves out the placements whose partners the caller cannot list.
    private func trustDomainsOfPartners(in placements: [String]?) async -> [String] {
        let found = try? await use { client in
            var names = placements ?? []
            if placements == nil { names = try await client.describeFederation().placements.map(\.name) }
            var domains: [String] = []
            for name in names { domains += ((try? await client.partners(in: name)) ?? []).map(\.trustDomain) }
            return domains
        }
        return found ?? []
    }
}
