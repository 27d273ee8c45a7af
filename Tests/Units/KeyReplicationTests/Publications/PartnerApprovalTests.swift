import KeyModel
import KeyReplication
import Testing

@Suite("Approvals that an ending closes")
struct PartnerApprovalTests {
    private let pair: PartnerFixture
    private let bank: Partner
    private let otherKey: KeyName

    /// An operator has unused approvals to publish two keys to the bank, and to add a further partner.
    init() throws {
        pair = try PartnerFixture()
        bank = try PartnerFixture.partner("bank")
        otherKey = try KeyName(parsing: "eu/acme/orders-2")
        try pair.owner.accept([PartnerFixture.creation(of: otherKey, id: 2), ResourceApprovalTests.setApprovers])
        try approve(PartnerFixture.publication())
        try approve(PartnerFixture.publication(of: otherKey))
        try approve(put(PartnerFixture.partner("bank-2")))
    }

    private var summaries: Set<String> { Set(pair.owner.view.approvalRequests.map(\.summary)) }

    private func put(_ partner: Partner) -> KeyCommand.Body {
        let id = Partner.id(named: partner.name)
        let generation = pair.owner.view.resource(id)?.generation ?? 0
        return .resources([.put(Resource(id, body: partner.body), expectedGeneration: generation)])
    }

    private func approve(_ body: KeyCommand.Body) throws {
        let earlier = pair.owner.view.approvalRequests.map(\.id)
        let reason = try pair.owner.refusal(of: body)
        try #require(reason == .approvalPending)
        let opened = pair.owner.view.approvalRequests.first { !earlier.contains($0.id) }
        let request = try #require(opened)
        try pair.owner.accept([.access(.vote(request: request.id, try ResourceApprovalTests.approval(of: request)))])
    }

    @Test func `an approval from before a revocation does not publish the key again`() throws {
        try pair.owner.accept([.publication(.revoke(PartnerFixture.source, partner: "bank"))])
        #expect(summaries == ["publish eu/acme/orders-2 to partner bank", "create partner \"bank-2\""])
        #expect(try pair.owner.refusal(of: PartnerFixture.publication()) == .approvalPending)
        #expect(try pair.key.publications[0].state == .revoked)
    }

    @Test func `the removal of a partner closes the requests about it, and no others`() throws {
        try approve(put(bank))
        let row = try #require(pair.owner.view.resource(Partner.id(named: "bank")))
        try pair.owner.accept([.resources([.delete(row.id, expectedGeneration: row.generation)])])
        #expect(summaries == ["create partner \"bank-2\""])
    }

    @Test func `the removal of a partner closes the requests for its trust domain under any name`() throws {
        try approve(put(PartnerFixture.partner("twin", trustDomain: "bank.example")))
        try approve(put(PartnerFixture.partner("longer", trustDomain: "bank.example.org")))
        let row = try #require(pair.owner.view.resource(Partner.id(named: "bank")))
        try pair.owner.accept([.resources([.delete(row.id, expectedGeneration: row.generation)])])
        #expect(summaries == ["create partner \"bank-2\"", "create partner \"longer\""])
    }

    @Test func `a revocation closes the requests for a key that was never published`() throws {
        let revocation = KeyCommand.Body.publication(.revoke(otherKey, partner: "bank"))
        try pair.owner.accept([revocation])
        #expect(summaries == ["publish eu/acme/orders to partner bank", "create partner \"bank-2\""])
        #expect(try pair.owner.refusal(of: revocation) == .notPublished)
        #expect(try pair.owner.refusal(of: PartnerFixture.publication(of: otherKey)) == .approvalPending)
    }

    @Test func `a recovery closes the requests about all partners, and no others`() throws {
        try approve(.access(.setApprovers(ApproverSet(cluster: pair.owner.view.approvers.cluster, group: 2))))
        try pair.owner.take(.close(RestoreFixture.origin(""), Restoration.Opening()))
        #expect(summaries.count == 1)
        #expect(try pair.owner.refusal(of: PartnerFixture.publication()) == .approvalPending)
    }
}
