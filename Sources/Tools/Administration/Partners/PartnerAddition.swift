package import ClientAPI
import Files
import FoundationEssentials
import Identity
import ProgramSupport

/// A partner that was added to a placement, or whose authorities were replaced.
package struct PartnerAddition {
    package let row: PartnerRow
    package let isChanged: Bool
    private let name: String
    private let placement: String
    private let isNew: Bool
    private let areRevocationsKnown: Bool
    private let authorityWarnings: [String]

    /// Makes the change, and warns of what may still serve if it drops an authority.
    package init(_ request: Claviger_V1_AddPartnerRequest, by client: FailoverClient) async throws {
        let former = try? await client.partners(in: request.placement).first { $0.name == request.name }
        let reply = try await client.addPartner(request)
        let revoked = try? await client.revocations().entries.map(\.subject)
        let kept = reply.partner.authorities.map(\.keyFingerprint)
        if former?.authorities.contains(where: { !kept.contains($0.keyFingerprint) }) == true {
            await client.remainders(after: .partner, of: request.placement, partner: request.name).warn()
        }
        row = PartnerRow(reply.partner, revoked: revoked)
        isChanged = reply.changed
        name = request.name
        placement = request.placement
        isNew = former == nil
        areRevocationsKnown = revoked != nil
        authorityWarnings = Self.warnings(about: request.declaration, replacing: former, revoked: revoked ?? [])
    }

    /// Warns of authorities that admit nobody, and of keys that the partner can pull at once.
    package func warn(asking federation: some FederationConnector) async {
        for warning in authorityWarnings { Console.complain("WARNING: \(warning)") }
        if !areRevocationsKnown {
            Invocation.notify("the revocation list could not be read, so an authority may be revoked")
        }
        await warnOfEarlierPublications(asking: federation)
    }

    /// Warns if the partner is new and can pull keys at once, because publications outlast the removal of a partner.
    private func warnOfEarlierPublications(asking federation: some FederationConnector) async {
        guard isNew, isChanged else { return }
        let all = await PartialNotice.lookUp("publications", of: placement) {
            try await federation.use { try await $0.publications(in: placement) }
        }
        let resumed = all.count { $0.partner == name && $0.state == "active" }
        guard resumed > 0 else { return }
        Console.complain(
            "WARNING: earlier publications let \(name) pull \(resumed.counted("key")) again: see "
                + "`claviger publication list \(placement)`")
    }

    /// Names the authorities whose callers are refused. They are no error, because a file can have others that
    /// work, and a subscriber needs the owner's authorities only to recognize its nodes.
    private static func warnings(
        about declaration: Claviger_V1_PartnerDeclaration, replacing former: Claviger_V1_Partner?, revoked: [String]
    ) -> [String] {
        guard let bundle = try? TrustBundle(der: declaration.authorities.map(Array.init)) else { return [] }
        let unusable = bundle.anchors.compactMap { anchor in
            let obstacle = revoked.contains(anchor.key) ? "it is revoked" : anchor.obstacleToClients
            return obstacle.map { "the authority \(anchor.key) admits no caller: \($0); ask for another one" }
        }
        let now = Int64(Date().timeIntervalSince1970) * 1000
        let dropped = former?.authorities.filter { $0.expires > now && !bundle.contains(key: $0.keyFingerprint) }
        return unusable
            + (dropped ?? []).map {
                "the authority \($0.keyFingerprint) no longer counts: if callers still need it, add a file that "
                    + "has it too"
            }
    }
}

extension Claviger_V1_PartnerDeclaration {
    /// Reads a partner's file or bundle. `trustDomain` is needed if that names none, and must agree with it otherwise.
    package init(file: String, trustDomain: String?) throws {
        let content = try TrustFile(path: file)
        try content.checkTrustDomain(path: file)
        var declaration = content.declaration
        let named = declaration.trustDomain.unlessEmpty
        if let named, let trustDomain, named != trustDomain {
            throw LocatedError(file, "the file is for the trust domain \(named), not for \(trustDomain)")
        }
        guard let domain = named ?? trustDomain else {
            throw LocatedError(file, "the authorities do not name one trust domain: specify --trust-domain")
        }
        declaration.trustDomain = domain
        self = declaration
    }
}
