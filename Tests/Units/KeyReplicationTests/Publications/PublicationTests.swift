import KeyModel
import KeyReplication
import Testing

@Suite("What an owner lets leave")
struct PublicationTests {
    private let source = PartnerFixture.source
    private let second = KeyVersionNumber(2)
    private let revocation = KeyCommand.Body.publication(.revoke(PartnerFixture.source, partner: "bank"))

    @Test func `a publication requires approvers, who read where the key goes`() throws {
        let pair = try PartnerFixture(isPublished: false)
        #expect(try pair.owner.refusal(of: PartnerFixture.publication()) == .publicationWithoutApprovers)
        let text = try pair.owner.approve(PartnerFixture.publication(actions: [.decrypt]))
        let change = """
            change: publish eu/acme/orders to partner bank
              all present and future versions leave for placement eu of "bank.example"
              partner's cluster: 01010101010101010101010101010101
              jurisdictions: [EU], operated under: [EU]
              actions: [decrypt]
              lease: 1h
            """
        #expect(text.contains(change))
        #expect(pair.owner.view.publishedKeys.map(\.name) == [source])
    }

    @Test func `nobody is asked to approve what may not leave`() throws {
        let pair = try PartnerFixture(isPublished: false)
        let confined = try KeyName(parsing: "eu/acme/confined")
        try pair.owner.accept([PartnerFixture.creation(of: confined, id: 2, isExportable: false)])
        let cases: [(Partner, KeyCommand.Body, Refusal.Reason)] = try [
            (
                PartnerFixture.partner("bank", allowing: ["EU", "US"]), PartnerFixture.publication(),
                .partnerOutsidePlacement
            ),
            (
                PartnerFixture.partner("bank", operatedUnder: "US"), PartnerFixture.publication(),
                .partnerOutsidePlacement
            ),
            (PartnerFixture.partner("bank"), PartnerFixture.publication(of: confined), .keyNotPublishable),
            (PartnerFixture.partner("bank"), PartnerFixture.publication(actions: [.exportKey]), .unpublishableActions),
            (PartnerFixture.partner("bank"), PartnerFixture.publication(actions: []), .unpublishableActions),
            (PartnerFixture.partner("bank"), PartnerFixture.publication(lease: 59_999), .leaseOutOfRange),
            (PartnerFixture.partner("bank"), PartnerFixture.publication(lease: .max), .leaseOutOfRange),
        ]
        for (partner, command, reason) in cases {
            try pair.owner.add(partner)
            #expect(try pair.owner.apply([command]) == [reason])
        }
        try pair.owner.accept([ResourceApprovalTests.setApprovers])
        #expect(try pair.owner.refusal(of: PartnerFixture.publication(of: confined)) == .keyNotPublishable)
        #expect(pair.owner.view.approvalRequests.isEmpty)
    }

    @Test func `a group below the feature level refuses every command`() throws {
        let old = try RestoreFixture(level: FeatureLevel.keyLifecycle)
        let commands: [KeyCommand.Body] = [
            PartnerFixture.publication(), revocation, .maintenance(.endLeases(KeyID(high: 0, low: 1))),
            .publication(.subscribe(source, partner: "shop", source: source)),
        ]
        #expect(try old.apply(commands) == commands.map { _ in .upgradeNotFinished })
    }

    @Test func `neither a version nor a lease leaves without its committed record`() throws {
        let pair = try PartnerFixture()
        let responder = try pair.responder(to: pair.ticket())
        #expect(responder.delivery?.versions == [.first])
        let refused = CommandOutcome.rejected(.coded(Refusal(.pullOvertaken)))
        for outcome in [nil, refused] {
            let response = responder.response(after: outcome, in: pair.owner.view, now: pair.owner.time)
            #expect(response.versions.isEmpty && !response.answer.grantsLease && response.answer.status == .published)
        }
    }

    @Test func `an answer grants no longer lease than the owner has recorded`() throws {
        let pair = try PartnerFixture()
        let responder = try pair.responder(to: pair.ticket())
        try pair.owner.accept([try #require(responder.command)])
        let recorded = CommandOutcome.updated(try pair.key)
        try pair.publish(PartnerFixture.publication(lease: 2 * PartnerFixture.lease))
        let response = responder.response(after: recorded, in: pair.owner.view, now: pair.owner.time)
        #expect(response.versions.isEmpty && !response.answer.grantsLease)
    }

    @Test func `a report that a full answer has no room for is not taken for a diverged copy`() throws {
        let pair = try PartnerFixture()
        try pair.pull(times: 2)
        try pair.rotate()
        let responder = try pair.responder(to: pair.ticket(), grants: false)
        #expect(responder.command == nil && responder.delivery?.versions == [])
    }

    @Test func `a lost answer counts as a delivery, and is repeated`() throws {
        let pair = try PartnerFixture()
        _ = try pair.send(pair.ticket())
        #expect(try pair.key.versions[0].delivery(to: "bank")?.deliveredAt == PartnerFixture.start)
        try pair.pull()
        #expect(try pair.obstacle() == nil && pair.state == .live)
    }

    @Test func `other pulls write nothing on either side`() throws {
        let pair = try PartnerFixture()
        try pair.pull(times: 2)
        try pair.pass(Milliseconds.minute)
        let ticket = try pair.ticket()
        #expect(try pair.responder(to: ticket).command == nil)
        #expect(try pair.command(of: pair.send(ticket)) == nil)
    }

    @Test func `apply refuses a delivery that a revocation, a disabling or a new law has overtaken`() throws {
        let changes: [(RestoreFixture) throws -> Void] = [
            { try $0.accept([revocation]) }, { try $0.accept([.disableKey(source)]) },
            { try $0.add(PartnerFixture.partner("bank", operatedUnder: "US")) },
        ]
        for change in changes {
            let pair = try PartnerFixture()
            let command = try #require(try pair.responder(to: pair.ticket()).command)
            try change(pair.owner)
            #expect(try pair.owner.refusal(of: command) == .pullOvertaken)
            #expect(try pair.key.versions[0].deliveries.isEmpty)
        }
    }

    @Test func `a partner that comes under another law gets nothing, and its copy stops meanwhile`() throws {
        let pair = try PartnerFixture()
        try pair.pull()
        let widened = try pair.responder(to: pair.ticket(), plaintextAt: ["EU", "US"])
        #expect(widened.response(after: nil, in: pair.owner.view, now: pair.owner.time).answer.status == .withheld)
        try pair.owner.add(PartnerFixture.partner("bank", operatedUnder: "US"))
        try pair.rotate()
        try pair.pull()
        #expect(try pair.state == .withheld && pair.obstacle() == .versionOfDisabledKey)
        #expect(try pair.copy.heldVersions == [.first])
        try pair.owner.add(PartnerFixture.partner("bank"))
        try pair.pull()
        #expect(try pair.obstacle() == nil && pair.obstacle(2) == nil)
    }

    @Test(arguments: [(2, "bank.example"), (1, "other.example")])
    func `another party under the partner's name learns nothing, and closes no line`(
        cluster: Int, domain: String
    ) throws {
        let pair = try PartnerFixture()
        try pair.pull()
        try pair.owner.add(PartnerFixture.partner("bank", cluster: UInt8(cluster), trustDomain: domain))
        #expect(try pair.send(pair.ticket()).response.answer.key == nil)
        try pair.owner.accept([ResourceApprovalTests.setApprovers])
        #expect(try pair.owner.refusal(of: PartnerFixture.publication()) == .partnerPlacementChanged)
    }

    @Test func `a version that does not open stays here until it does`() throws {
        let pair = try PartnerFixture()
        try pair.rotate()
        try pair.owner.accept([.activateVersion(source, second), .lifecycle(.setFloor(source, second))])
        try pair.pull(times: 2)
        #expect(try pair.copy.heldVersions == [second] && pair.key.versions[0].deliveries.isEmpty)
        try pair.owner.accept([.lifecycle(.setFloor(source, .first))])
        try pair.pull()
        #expect(try pair.obstacle() == nil)
    }

    @Test(arguments: [true, false])
    func `many versions come in several answers, the primary one first`(isPrimaryNewest: Bool) throws {
        let pair = try PartnerFixture()
        let count = PublishedKey.maximumDelivered(of: .aes256) + 2
        var key = try RestoreFixture.key(versions: UInt32(count))
        key.specification.isExportable = true
        key.versions[count - 1].state = .deactivated
        key.primary = isPrimaryNewest ? key.primary : .first
        key.versions[isPrimaryNewest ? count - 1 : 0].state = .active
        pair.owner = try RestoreFixture()
        try pair.owner.restore([.key(key)])
        try pair.owner.add(PartnerFixture.partner("bank"))
        try pair.publish()
        try pair.pull()
        #expect(try pair.obstacle(key.primary.rawValue) == nil && pair.obstacle(2) == .versionInState)
        try pair.pull()
        #expect(try pair.copy.heldVersions.count == count)
    }

    // MARK: Rotation

    @Test func `a version stays pending until all holders of the subscriber have it`() throws {
        let pair = try PartnerFixture()
        try pair.pull(times: 2)
        try pair.rotate()
        try pair.pull()
        _ = try pair.send(pair.ticket(isSettled: false))
        #expect(try pair.key.awaitedPartners == ["bank"] && pair.copy.pendingVersion == nil)
        #expect(try pair.owner.refusal(of: .activateVersion(source, second)) == .versionAwaitsPartners)
        try pair.pull()
        try pair.owner.accept([.activateVersion(source, second)])
        try pair.pull()
        #expect(try pair.copy.permits(.protect, version: second))
    }

    @Test func `a silent partner holds a rotation up until both clocks have ended its lease`() throws {
        let pair = try PartnerFixture()
        try pair.pull()
        try pair.rotate()
        pair.owner.time += 100 * PartnerFixture.lease
        try pair.owner.expire()
        #expect(try pair.key.awaitedPartners == ["bank"] && pair.owner.view.hasDeadlines)
        try pair.pass(PartnerFixture.lease + Deadline.longestTick)
        try pair.owner.accept([.activateVersion(source, second)])
    }

    @Test func `a waiver holds for one version`() throws {
        let pair = try PartnerFixture()
        try pair.pull()
        try pair.rotate()
        try pair.owner.accept([.publication(.waivePartners(source, second)), .activateVersion(source, second)])
        try pair.rotate()
        #expect(try pair.key.awaitedPartners == ["bank"])
    }

    @Test func `the rotation after a revocation makes a version that the partner never had`() throws {
        let pair = try PartnerFixture()
        try pair.rotate()
        try pair.pull()
        try pair.owner.accept([revocation])
        #expect(try pair.key.protectsWithRevokedVersion && pair.key.pendingVersion == nil)
        try pair.rotate()
        try pair.owner.accept([.activateVersion(source, KeyVersionNumber(3))])
        let pull = try pair.send(pair.ticket())
        #expect(pull.response.versions.isEmpty && pull.response.answer.key?.versions == [])
        #expect(try !pair.key.protectsWithRevokedVersion)
        #expect(try pair.apply(pull) == nil)
        #expect(try pair.state == .revoked && pair.copy.isDestroyed)
    }
}
