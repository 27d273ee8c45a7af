import KeyModel
import KeyReplication
import Testing

@Suite("Copies of a partner's key")
struct CopyTests {
    private let source = PartnerFixture.source
    private let lease = PartnerFixture.lease
    private let pair: PartnerFixture

    init() throws { pair = try PartnerFixture() }

    private func removal(evenIfUsed: Bool = false, reportsWipe: Bool = true) -> KeyCommand.Body {
        .publication(.unsubscribe(pair.copyName, evenIfUsed: evenIfUsed, reportsWipe: reportsWipe))
    }

    @Test func `a copy has the owner's id and origin, also after a restart and a turnover`() throws {
        try pair.pull()
        try pair.subscriber.accept([.lifecycle(.requestTurnover(tenantKeys: true))])
        try pair.subscriber.completeTurnover()
        pair.subscriber.expectViewOfRows()
        pair.subscriber.restart()
        let copy = try pair.copy
        #expect(copy.name == pair.copyName && copy.origin?.source == source && !copy.isExportable)
        #expect(try copy.versions[0].tenantKey == TenantKeyNumber(2) && pair.obstacle() == nil)
    }

    @Test func `only published actions and their equivalents are allowed`() throws {
        try pair.publish(PartnerFixture.publication(actions: [.decrypt]))
        try pair.pull()
        let copy = try pair.copy
        let allowed = ActionGroup.use.actions.filter { copy.obstacle(toAction: $0) == nil }
        #expect(allowed == [.decrypt, .getPublicKey, .generateRandom, .reEncryptFrom, .asymmetricDecrypt])
    }

    @Test func `the subscriber cannot change its versions or pass it on`() throws {
        try pair.pull()
        let name = pair.copyName
        let wrapped = ReplicaFixture.wrap(.tenantKey(.first))
        let id = try pair.copy.id
        let commands: [KeyCommand.Body] = [
            .rotateKey(name, expected: try pair.copy.generation, wrapped: wrapped), .activateVersion(name, .first),
            .importVersion(.init(name: name, expected: 1, wrapped: wrapped, fingerprint: [])),
            .lifecycle(.changeState(name, version: nil, .scheduleDestruction(wait: 1, evenIfUsed: true))),
            .lifecycle(.changeState(name, version: nil, .cancelDestruction)), .lifecycle(.cancelAndDisable(name)),
            .lifecycle(.setFloor(name, .first)), .lifecycle(.setRotation(name, nil)), .object(.activate(name)),
            .access(.export(name, .first, recipient: [])), PartnerFixture.publication(of: name),
            .transit(TransitCommand(.delete(wait: 1), of: id)),
            .transit(TransitCommand(.rotate(KeyVersionNumber(2), wrapped), of: id)),
        ]
        #expect(try pair.subscriber.apply(commands) == commands.map { _ in .keyIsCopy })
        try pair.subscriber.accept([.lifecycle(.setTenantRotation(name.tenant, RotationPolicy(uses: 1)))])
        #expect(try RotationPolicy(of: pair.copy, tenant: pair.subscriber.view.tenant(name.tenant)) == RotationPolicy())
    }

    @Test func `a copy serves only while neither side has disabled it`() throws {
        try pair.pull()
        try pair.subscriber.accept([.disableKey(pair.copyName)])
        try pair.rotateWithPartner()
        #expect(try pair.obstacle() == .versionOfDisabledKey)
        try pair.owner.accept([.disableKey(source)])
        try pair.pull()
        #expect(try pair.subscriber.refusal(of: .enableKey(pair.copyName)) == .copyDisabledByOwner)
        try pair.owner.accept([.enableKey(source)])
        try pair.pull()
        #expect(try pair.obstacle() == .versionOfDisabledKey)
        try pair.subscriber.accept([.enableKey(pair.copyName)])
        #expect(try pair.obstacle() == nil)
    }

    @Test func `a late answer undoes nothing`() throws {
        let late = try pair.send(pair.ticket())
        try pair.pull()
        try pair.owner.accept([.disableKey(source)])
        try pair.pull()
        #expect(try pair.apply(late) == .pullOvertaken)
        #expect(try pair.obstacle() == .versionOfDisabledKey)
    }

    @Test func `a subscription keeps its name, and there is one for each key`() throws {
        let other = try KeyName(parsing: "eu/acme/other")
        let commands: [KeyCommand.Body] = [
            PartnerFixture.creation(of: pair.copyName, id: 7),
            .publication(.subscribe(other, partner: "shop", source: source)),
            .publication(.subscribe(pair.copyName, partner: "shop", source: other)),
            .publication(.subscribe(other, partner: "nobody", source: other)),
            .publication(.subscribe(other, partner: "shop", source: try KeyName(parsing: "us/acme/orders"))),
        ]
        #expect(
            try pair.subscriber.apply(commands) == [
                .nameTakenByResource, .alreadySubscribed, .subscribedToOtherKey, .partnerUnknown,
                .sourceOutsidePartner,
            ])
    }

    @Test func `subscribing again changes nothing`() throws {
        try pair.pull()
        let before = pair.subscription
        try pair.subscribe()
        #expect(pair.subscription == before && pair.state == .live)
    }

    @Test func `a key whose id exists already stays as it is`() throws {
        try pair.subscriber.accept([PartnerFixture.creation(of: source, id: 1)])
        let own = try pair.copy
        try pair.pull()
        #expect(try pair.state == .keyExists && pair.copy == own)
    }

    @Test func `a placement that is being removed takes no copy`() throws {
        let pull = try pair.send(pair.ticket())
        try pair.subscriber.accept([.close])
        #expect(try pair.apply(pull) == .placementBeingRemoved)
        #expect(pair.subscriber.view.keyCount == 0)
    }

    @Test func `a malformed answer is refused`() throws {
        let pull = try pair.send(pair.ticket())
        let defects: [(inout PullAnswer) -> Void] = [
            { $0.key?.primary = KeyVersionNumber(2) }, { $0.key?.versions = [] }, { $0.key = nil },
            { $0.key?.versions[0].createdAt = -1 }, { $0.key?.versions[0].expiresAt = .max },
            { $0.key?.algorithm = .rawAES256 }, { $0.status = .interrupted },
            { $0.key?.terms = PublicationTerms(actions: [.decrypt], leaseLength: .max) },
        ]
        for defect in defects {
            var answer = pull.response.answer
            defect(&answer)
            let command = try #require(pull.ticket.command(for: answer, material: []))
            #expect(try pair.subscriber.refusal(of: command) == .malformedPull)
        }
    }

    // MARK: The lease

    @Test func `the lease counts from before the pull was sent`() throws {
        let slow = try pair.send(pair.ticket())
        pair.subscriber.time += lease - 1
        #expect(try pair.apply(slow) == nil)
        #expect(try pair.obstacle() == nil)
        pair.subscriber.time += 1
        #expect(try pair.obstacle() == .leaseEnded && pair.copy.status(at: pair.subscriber.time) == .expired)
    }

    @Test func `the lease is renewed by the last pull within its first tenth`() throws {
        try pair.pull()
        pair.subscriber.time += lease / 10 - PullRequest.interval - 1
        #expect(try !pair.ticket().report.wantsLease)
        pair.subscriber.time += 1
        let generation = try pair.copy.generation
        try pair.pull()
        #expect(try pair.copy.origin?.lease?.date == pair.subscriber.time + lease && pair.copy.generation == generation)
    }

    @Test func `counted time ends the lease while the date stands still`() throws {
        try pair.pull()
        try pair.subscriber.count(lease + Deadline.longestTick - 1)
        try pair.subscriber.expire()
        #expect(try pair.obstacle() == nil)
        try pair.subscriber.count(1)
        try pair.subscriber.expire()
        #expect(try pair.obstacle() == .leaseEnded && pair.state == .leaseEnded)
        try pair.pull()
        #expect(try pair.obstacle() == nil)
    }

    @Test func `silence wipes a copy when both clocks are seven days past the lease, and it can be pulled again`()
        throws
    {
        try pair.pull()
        let length = lease + KeyOrigin.wipeDelay + Deadline.longestTick
        pair.subscriber.time += 2 * length
        try pair.subscriber.count(length - 1)
        try pair.subscriber.expire()
        #expect(try pair.copy.heldVersions == [.first])
        try pair.subscriber.count(1)
        try pair.subscriber.expire()
        #expect(try pair.state == .wiped && pair.copy.isDestroyed && !pair.subscriber.view.hasDeadlines)
        #expect(pair.subscriber.tenantKeys.map(\.isOutgoing) == [true])
        try pair.subscribe()
        try pair.pull(times: 2)
        #expect(try pair.obstacle() == nil && pair.copy.versions[0].returned != nil)
    }

    @Test func `a scheduled destruction stops the copy, and only the owner carries it out`() throws {
        try pair.pull()
        #expect(try pair.change(.scheduleDestruction(wait: 1, evenIfUsed: false)) == nil)
        try pair.pull()
        pair.subscriber.time += Milliseconds.day
        try pair.subscriber.count(Milliseconds.hour)
        try pair.subscriber.expire()
        #expect(try pair.obstacle() == .versionInState && pair.copy.heldVersions == [.first])
        #expect(try pair.change(.cancelDestruction) == nil)
        try pair.pull()
        #expect(try pair.obstacle() == nil && pair.copy.versions[0].destruction == nil)
    }

    // MARK: Removal

    @Test func `a removal frees the name at once, and the row goes when the owner has both dates`() throws {
        try pair.pull()
        try pair.subscriber.approve(removal())
        #expect(try pair.copy.isDeleted && pair.copy.isDestroyed && pair.state == .removed)
        try pair.subscriber.accept([PartnerFixture.creation(of: pair.copyName, id: 7)])
        try pair.pull()
        #expect(try pair.key.publications[0].lease == nil && pair.subscription != nil)
        try pair.subscriber.completeTurnover()
        try pair.pull()
        #expect(try pair.key.versions[0].deliveries[0].wipe.isComplete && pair.subscription == nil)
    }

    @Test func `a removal respects recent uses and the records of clusters, which the owner sees as uses`() throws {
        try pair.pull()
        let caller = KeyUsage.Caller(version: .first, principal: "p", region: "r", lastUsed: pair.subscriber.time)
        try pair.subscriber.accept([.maintenance(.recordUsage([KeyUsage(key: pair.copy.id, callers: [caller])]))])
        #expect(try pair.subscriber.refusal(of: removal()) == .versionRecentlyUsed)

        pair.subscriber.time += 2 * Milliseconds.hour
        pair.owner.time = pair.subscriber.time
        var records = KubernetesRecords()
        records.put(KubernetesRecord(cluster: "blue", revision: 1, inspectedAt: 1, neededFrom: .first, counts: []))
        try pair.subscriber.put(Resource(KubernetesRecords.id(of: pair.copy), body: records.body))
        #expect(try pair.subscriber.refusal(of: removal(evenIfUsed: true)) == .versionNeededByCluster)
        try pair.pull()
        let callers = try pair.owner.view.usage(of: pair.key.id)?.callers
        #expect(callers?.map(\.principal) == ["partner/bank"] && callers?.first?.lastUsed == pair.owner.time)
        #expect(try pair.change(.scheduleDestruction(wait: 1, evenIfUsed: false)) == .versionRecentlyUsed)
    }

    @Test func `a new subscription may give the copy another name`() throws {
        try pair.pull()
        try pair.subscriber.accept([removal(reportsWipe: false)])
        #expect(pair.subscription == nil)
        let name = try KeyName(parsing: "eu/acme/another")
        try pair.subscribe(as: name)
        try pair.pull(of: name, times: 2)
        #expect(try pair.subscriber.view.key(named: name)?.key == pair.copy && pair.obstacle() == nil)
        pair.subscriber.expectViewOfRows()
    }

    @Test func `the stored form of a subscription is read back whole, and nothing else is`() throws {
        try pair.pull()
        try pair.subscriber.accept([removal()])
        let subscription = try #require(pair.subscription)
        let body = subscription.body
        #expect(Subscription(body: body) == subscription && Subscription(body: body + [0]) == nil)
        #expect(body.indices.compactMap { Subscription(body: Array(body[..<$0])) } == [])
    }
}
