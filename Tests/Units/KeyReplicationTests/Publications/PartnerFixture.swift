import KeyModel
import KeyReplication
import Testing

/// An owner and a subscriber, each a replica that is driven by hand. Both placements are called `eu`.
final class PartnerFixture {
    /// A pull whose answer has not been applied yet.
    struct Pull {
        let ticket: PullTicket
        let response: PullResponder.Response
    }

    static let source = RestoreFixture.name
    static let lease = Milliseconds.hour
    static let start = 100 * Milliseconds.day

    var owner: RestoreFixture
    var subscriber: RestoreFixture
    let copyName: KeyName

    /// The owner has an exportable key with one version. It is published and subscribed to unless `isPublished` is off.
    init(isPublished: Bool = true) throws {
        copyName = try KeyName(parsing: "eu/acme/copy")
        owner = try RestoreFixture.withTenant()
        subscriber = try RestoreFixture.withTenant()
        owner.time = Self.start
        subscriber.time = Self.start
        try owner.add(Self.partner("bank"))
        try subscriber.add(Self.partner("shop"))
        try owner.accept([Self.creation(of: Self.source, id: 1)])
        guard isPublished else { return }
        try publish()
        try subscribe()
    }

    static func creation(of name: KeyName, id: UInt64, isExportable: Bool = true) -> KeyCommand.Body {
        var creation = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: id), name: name, algorithm: .aes256,
            wrapped: ReplicaFixture.wrap(.tenantKey(.first)))
        creation.specification.isExportable = isExportable
        return .createKey(creation)
    }

    static func partner(
        _ name: String, cluster: UInt8 = 1, allowing: [String] = ["EU"], operatedUnder: String = "EU",
        trustDomain: String? = nil
    ) throws -> Partner {
        let federation = Partner.Federation(
            clusterID: [UInt8](repeating: cluster, count: 16), placement: source.placement,
            allowedJurisdictions: allowing, servePlaintextAt: ["EU"],
            regions: [Region(name: "r", cloud: "aws", jurisdictions: ["EU"])], endpoints: ["host:1"])
        let authority = Partner.Authority(
            certificate: [1], key: "sha256:" + String(repeating: "a", count: 64), expiresAt: 1)
        return try Partner(
            name: name, trustDomain: trustDomain ?? "\(name).example", authorities: [authority], federation: federation,
            operatedUnder: [operatedUnder], issuer: "spiffe://d/operator/ann")
    }

    static func publication(of name: KeyName = source, actions: [Action] = [.encrypt, .decrypt], lease: Int64 = lease)
        -> KeyCommand.Body
    {
        .publication(.publish(name, partner: "bank", PublicationTerms(actions: actions, leaseLength: lease)))
    }

    var key: Key { get throws { try #require(owner.key) } }
    var copy: Key { get throws { try #require(subscriber.view.key(KeyID(high: 0, low: 1))?.key) } }
    var subscription: Subscription? { subscriber.view.subscription(named: copyName)?.subscription }
    var state: Subscription.State? {
        subscriber.view.subscription(named: copyName).map { $0.subscription.state(of: $0.copy, at: subscriber.time) }
    }

    /// Why the copy does not open with this version now.
    func obstacle(_ number: UInt32 = 1) throws -> Refusal.Reason? {
        try copy.obstacle(to: .process, version: KeyVersionNumber(number), at: subscriber.time)?.reason
    }

    func receipt(_ number: UInt32 = 1) throws -> DestructionReceipt {
        let version = try #require(try key.version(KeyVersionNumber(number)))
        return try #require(owner.view.receipt(for: version))
    }

    func publish(_ body: KeyCommand.Body = publication()) throws { try owner.approve(body) }

    func subscribe(as name: KeyName? = nil) throws {
        try subscriber.accept([.publication(.subscribe(name ?? copyName, partner: "shop", source: Self.source))])
    }

    /// Adds a pending version.
    func rotate() throws {
        owner.time += 1
        let number = try #require(owner.tenantKeys.last).number
        let wrapped = ReplicaFixture.wrap(.tenantKey(number))
        try owner.accept([.rotateKey(Self.source, expected: key.generation, wrapped: wrapped)])
    }

    /// Rotates in full, with the pulls that it takes.
    func rotateWithPartner() throws {
        try rotate()
        try pull(times: 2)
        try owner.accept([.activateVersion(Self.source, try #require(try key.pendingVersion).number)])
        try pull()
    }

    func change(_ change: LifecycleCommand.StateChange, version: UInt32? = nil) throws -> Refusal.Reason? {
        try owner.refusal(of: .lifecycle(.changeState(Self.source, version: version.map { .init($0) }, change)))
    }

    func destroy(version: UInt32? = nil) throws {
        #expect(try change(.scheduleDestruction(wait: Milliseconds.day, evenIfUsed: true), version: version) == nil)
        #expect(try change(.destroy(evenIfUsed: true), version: version) == nil)
    }

    /// Lets both clocks of both sides run, and proposes what their leaders would.
    func pass(_ length: Int64) throws {
        for side in [owner, subscriber] {
            side.time += length
            try side.count(length)
            try side.expire()
        }
    }

    // MARK: Pulls

    func ticket(of name: KeyName? = nil, isSettled: Bool = true) throws -> PullTicket {
        let settled: UInt64 = isSettled ? .max : 0
        return try #require(
            PullTicket(for: name ?? copyName, in: subscriber.view, settledIndex: settled, now: subscriber.time))
    }

    func responder(to ticket: PullTicket, plaintextAt: [String] = ["EU"], grants: Bool = true) throws -> PullResponder {
        let request = PullRequest(
            placement: copyName.placement, servePlaintextAt: plaintextAt, reports: [ticket.report])
        try request.check()
        let site = try #require(owner.view.partner(named: "bank")?.site)
        return PullResponder(
            to: ticket.report, of: request, partner: "bank", site: site, in: owner.view, now: owner.time,
            grants: grants)
    }

    /// The owner commits what the ticket asks for, and answers.
    func send(_ ticket: PullTicket) throws -> Pull {
        let responder = try responder(to: ticket)
        if let command = responder.command { try owner.accept([command]) }
        let outcome = responder.command.flatMap { _ in owner.key }.map(CommandOutcome.updated)
        return Pull(ticket: ticket, response: responder.response(after: outcome, in: owner.view, now: owner.time))
    }

    func command(of pull: Pull) throws -> KeyCommand.Body? {
        try pull.response.answer.check()
        let material = try pull.response.versions.map { version in
            let number = try #require(pull.ticket.tenantKey)
            return Rewrap.Version(number: version.number, wrapped: ReplicaFixture.wrap(.tenantKey(number)))
        }
        return pull.ticket.command(for: pull.response.answer, material: material)
    }

    func apply(_ pull: Pull) throws -> Refusal.Reason? {
        guard let command = try command(of: pull) else { return nil }
        return try subscriber.refusal(of: command)
    }

    func pull(of name: KeyName? = nil, times: Int = 1) throws {
        for _ in 0..<times {
            let refusal = try apply(send(ticket(of: name)))
            #expect(refusal == nil)
        }
    }
}

extension RestoreFixture {
    func add(_ partner: Partner) throws {
        try put(Resource(Partner.id(named: partner.name), body: partner.body))
        for name in partner.indexNames {
            try put(Resource(PartnerIndexRow.id(named: name), body: PartnerIndexRow(partner: partner.name).body))
        }
    }

    /// Names approvers, has them approve the command, and removes them again. Returns the text that they signed.
    @discardableResult
    func approve(_ body: KeyCommand.Body) throws -> String {
        try accept([ResourceApprovalTests.setApprovers])
        let text = try sign(body)
        try sign(.access(.setApprovers(ApproverSet(cluster: view.approvers.cluster, group: view.approvers.group))))
        return text
    }

    @discardableResult
    private func sign(_ body: KeyCommand.Body) throws -> String {
        let reason = try refusal(of: body)
        try #require(reason == .approvalPending)
        let request = try #require(view.approvalRequests.last)
        try accept([.access(.vote(request: request.id, try ResourceApprovalTests.approval(of: request))), body])
        return request.text
    }

    /// Turns over, and has every holder wipe the earlier epoch keys.
    func completeTurnover() throws {
        try turnOver()
        for epoch in view.openEpochs where !epoch.isNeeded {
            let replicas = view.holders.map(\.replica)
            try accept(replicas.map { .maintenance(.confirmRewrap(epoch.number, replica: $0)) })
            try accept([.retireEpoch(epoch.number)])
            try accept(replicas.map { .maintenance(.confirmWipe(epoch.number, replica: $0)) })
        }
    }
}
