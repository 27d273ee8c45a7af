import Audit
import KeyModel
import Testing

@Suite("The effects of audit records")
struct AuditEffectTests {
    /// Words and separators of the sentences, as a caller may put them into a name or a reason.
    private static let awkwardTexts = [
        "a; b", "a, b", "a: b", "a=b", "a]", "[a", "\"", "\\", "a\"; policy b deleted; c", " ", "; ", "removed",
        "a removed", "a is under b", "reason: a", "dry run", "a refused", "]; subscription removed; tags [",
        "a; delete token -/x at generation 9", "resource change: a", "\u{301}", "e\u{301}; \u{301}", "🔑",
    ]
    /// Words of the sentences that are valid names.
    private static let awkwardNames = ["deleted", "removed", "refused", "policy", "list", "off", "to", "version", "1"]

    private func expectRoundTrip(_ effect: AuditEffect, action: String) {
        #expect(AuditEffect(parsing: effect.text, action: action) == effect, "\(effect.text)")
    }

    @Test(arguments: PinnedEffects.all) func `a stored sentence keeps its bytes and its meaning`(pin: PinnedEffects.Pin)
    {
        #expect(Array(pin.effect.text.utf8) == Array(pin.sentence.utf8))
        #expect(AuditEffect(parsing: pin.sentence, action: pin.action) == pin.effect)
    }

    @Test func `every listed word is pinned`() {
        var effects = ReadEffect.Listing.allCases.map { AuditEffect.read(.listed($0)) }
        effects += ReadEffect.Subject.allCases.map { AuditEffect.read(.shown($0)) }
        effects += ResourceSummary.Event.allCases.map { AuditEffect.resource(.changed(.event($0))) }
        effects += ResourceSummary.NamedEvent.allCases.map { AuditEffect.resource(.changed(.named($0, "a"))) }
        #expect(Set(effects).subtracting(PinnedEffects.all.map(\.effect)).isEmpty)
    }

    @Test func `the destruction of a secret keeps its sentence`() throws {
        let id = try #require(ResourceID(kind: .secret, path: "acme/secret/db"))
        let digits = String(repeating: "1f", count: 16)
        let secret = try #require(SecretID(hexadecimal: digits))
        let effect = AuditEffect.secret(.destroyed(id, secret, VersionSet([1, 2, 3, 7]), writtenIn: 5...9))
        #expect(effect.text == "destroy-secret acme/secret/db \(digits) 1-3+7 5 9")
        expectRoundTrip(effect, action: "destroySecret")
    }

    @Test(arguments: awkwardTexts) func `a caller's text comes back, and passes for no clause`(text: String) {
        let entry = EffectEntry(text, value: text)
        let approved = AuditEffect.call(.approved(request: [1], by: ["a"]))
        let quoted: [AuditEffect] = [
            .key(.tags([entry, entry])), .key(.tagsRemoved([text, text])), .key(.named(spelling: text)),
            .key(.attributes([entry, EffectEntry(text)], ofPublicHalf: true)),
            .access(.grantContext([entry], isExact: true)), .access(.grantLabel(name: text, retiringPrincipal: text)),
            .access(.fingerprint(of: text, digest: "1f")),
        ]
        for effect in quoted { expectRoundTrip(AuditEffect([effect, effect, approved]), action: "setApprovers") }
        expectRoundTrip(AuditEffect([.key(.evenIfUsed), approved, .call(.reason(text))]), action: "destroyKey")
        expectRoundTrip(.access(.vote(approves: true, request: [1], signer: "a", summary: text)), action: "approve")
        expectRoundTrip(.access(.limitRemoved(.principal, subject: text)), action: "setLimit")
        expectRoundTrip(.backup(.destinationRemoved(location: text)), action: "manageBackups")
        expectRoundTrip(.backup(.destinationSet(location: text, jurisdictions: ["EU"])), action: "manageBackups")
        expectRoundTrip(.node(.detail(label: "effect", part: 1, of: 1, text: text)), action: AuditDetail.action)
    }

    @Test(arguments: awkwardNames) func `a name may be a word of the sentences`(name: String) {
        expectRoundTrip(.access(.policyStored(name: name)), action: "putPolicy")
        expectRoundTrip(.access(.policyDeleted(name: name)), action: "putPolicy")
        expectRoundTrip(.access(.limitSet(.tenant, subject: name, rate: 1, burst: 1)), action: "setLimit")
        expectRoundTrip(.access(.grantRevoked(id: name)), action: "revokeGrant")
        expectRoundTrip(.key(.alias(name)), action: "tagKey")
        expectRoundTrip(.call(.through(noun: "alias", name: name)), action: "encrypt")
        expectRoundTrip(.partner(.publication(toPartner: name)), action: "publishKey")
        expectRoundTrip(.partner(.pulledBy(partner: name)), action: "pullKeys")
        expectRoundTrip(.federation(.nodeRemoved(name)), action: "applyTopology")
        expectRoundTrip(.federation(.revoked(subject: name)), action: "manageNodes")
        expectRoundTrip(.federation(.alone(region: name)), action: "manageNodes")
        expectRoundTrip(.node(.seals([name], isIncomplete: false)), action: "addSeal")
        expectRoundTrip(.backup(.destinationSet(location: "/b", jurisdictions: [name])), action: "manageBackups")
        for event in ResourceSummary.NamedEvent.allCases {
            expectRoundTrip(.resource(.changed(.named(event, name))), action: "tagKey")
        }
    }

    @Test func `the part of a long text may end like a cut`() {
        let part = AuditEffect.node(.detail(label: "effect", part: 1, of: 2, text: "a [cut; 5 bytes in all]"))
        expectRoundTrip(part, action: AuditDetail.action)
    }

    @Test func `an unknown clause keeps its text, and hides no known one`() throws {
        let clauses = AuditEffect(parsing: "enabled -> disabled; even if used", action: "disableKey").clauses
        guard case .unparsed(let unknown)? = clauses.first else { throw UnexpectedClauses(clauses: clauses) }
        #expect(unknown.text == "enabled -> disabled")
        #expect(clauses.dropFirst() == [.key(.evenIfUsed)])
    }

    @Test func `nothing is read from a value that was cut`() {
        let text = "tags [a=\"b; subscription removed; c [continued in audit.detail]"
        #expect(!AuditEffect(parsing: text, action: "tagKey").clauses.contains(.partner(.subscriptionRemoved)))
        let deletions = "resource change: a; delete alias a/b at generation 17 [continued in audit.detail]"
        #expect(AuditEffect(parsing: deletions, action: "tagKey").deletions(kinds: .shipped).isEmpty)
    }

    @Test func `any start of any sentence keeps its bytes`() {
        for pin in PinnedEffects.all {
            let bytes = Array(pin.sentence.utf8)
            for length in stride(from: 0, through: bytes.count, by: 3) {
                let start = String(decoding: bytes.prefix(length), as: UTF8.self)
                for text in [start, start + "; ", start + " [continued in audit.detail]"] {
                    #expect(Array(AuditEffect(parsing: text, action: pin.action).text.utf8) == Array(text.utf8))
                }
            }
        }
    }

    // MARK: Resources

    @Test(arguments: awkwardTexts + ["a/b", "=", "-", String(repeating: " ", count: ResourceLimits.nameBytes)])
    func `a redo reads the deletion of any resource back`(name: String) throws {
        let kind = try #require(ResourceCatalog.shipped.kind(named: "alias"))
        for tenant in [nil, try TenantName(String(repeating: "t", count: 63))] {
            let id = ResourceID(kind: kind.number, tenant: tenant, name: name)
            let changes: [ResourceChange] = [
                .put(Resource(id), expectedGeneration: 1), .delete(id, expectedGeneration: .max),
                .delete(id, expectedGeneration: 0), .require(id, expectedGeneration: 1),
            ]
            let notes = changes.compactMap { change in ResourceEffect(change, kinds: .shipped) { $0 } }
            let written = AuditEffect(([.changed(.named(.aliasRemoved, name))] + notes).map(AuditEffect.resource))
            let read = AuditEffect(parsing: written.text, action: "tagKey")
            #expect(read.deletions(kinds: .shipped) == [.deleteResource(id, generation: .max)])
        }
    }

    @Test func `a deletion counts only in the record of a write to resources`() {
        let effect = AuditEffect(parsing: "version 1 destroyed; delete alias a/b at generation 9", action: "destroyKey")
        #expect(effect.deletions(kinds: .shipped).isEmpty)
    }
}

private struct UnexpectedClauses: Error {
    let clauses: [AuditEffect]
}
