import InMemoryTables
import KeyModel
import KeyReplication

/// The commands and rows of publications and subscriptions. A partner chooses most of what a pull's commands contain.
enum PublicationDecoders {
    static let all = [
        command, subscription,
        KeyDecoders.row("shared-key-row") { _ in try stages.get().flatMap(sharedKeys) },
    ]

    private static let published = KeyID(high: 5, low: 1)
    private static let copied = KeyID(high: 5, low: 2)
    private static let terms = PublicationTerms(actions: [.decrypt], leaseLength: Milliseconds.hour)

    /// Any command, applied before and after each of the seeds.
    private static let command = FuzzedDecoder(
        "publication-command", from: "a partner, through the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            guard case .publication = command.body else { return }
            for var table in try stages.get() {
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                let keys = sharedKeys(in: table)
                let subscriptions = table.resources(of: .subscription)
                // A row that cannot be read back would halt the group.
                guard keys.allSatisfy({ (try? Key(bytes: $0.bytes)) == $0 }),
                    subscriptions.allSatisfy({ Subscription(stored: $0) != nil })
                else { throw FuzzFinding("a row was written that cannot be read") }
                guard keys.allSatisfy({ $0.primaryVersion != nil }) else {
                    throw FuzzFinding("a key has no primary version")
                }
            }
        })

    private static let subscription = FuzzedDecoder(
        "subscription", from: "a table", isCanonical: true,
        seeds: { try stages.get().flatMap { $0.resources(of: .subscription) }.map(\.body) },
        decode: { Subscription(body: $0) }, encode: { $0.body })

    private static func sharedKeys(in table: InMemoryKeyTable) -> [Key] {
        [published, copied].compactMap { table.key($0) }
    }

    /// A placement that publishes one key to a partner, and subscribes to another of that partner.
    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try prepared()
        return try [table]
            + commands().map { command in
                if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
                return table
            }
    }

    private static func prepared() throws -> InMemoryKeyTable {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.highest)
        let name = try KeyName(parsing: "eu/acme/published")
        let federation = Partner.Federation(
            clusterID: [UInt8](repeating: 1, count: 16), placement: name.placement, allowedJurisdictions: ["EU"],
            servePlaintextAt: ["EU"], regions: KeySamples.regions, endpoints: ["host:1"])
        let authority = Partner.Authority(
            certificate: [1], key: "sha256:" + String(repeating: "a", count: 64), expiresAt: 1)
        let partner = try Partner(
            name: "bank", trustDomain: "bank.example", authorities: [authority], federation: federation,
            operatedUnder: ["EU"], issuer: "spiffe://d/operator/ann")
        table.put(Resource(Partner.id(named: partner.name), body: partner.body))
        for indexName in partner.indexNames {
            table.put(Resource(PartnerIndexRow.id(named: indexName), body: PartnerIndexRow(partner: "bank").body))
        }
        let version = KeyVersion(
            number: .first, state: .active, wrapped: KeySamples.wrapped(.tenantKey(.first)), createdAt: 1)
        var key = Key(id: published, name: name, algorithm: .aes256, createdAt: 1, versions: [version])
        key.specification.isExportable = true
        key.publications = [partner.site].compactMap(\.self).map {
            Publication(partner: "bank", site: $0, terms: terms, serial: 1, publishedAt: 1, publishedBy: "p")
        }
        table.put(key)
        return table
    }

    /// In an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let name = try KeyName(parsing: "eu/acme/published")
        let copy = try KeyName(parsing: "eu/acme/copy")
        var report = SubscriptionReport(source: name, subscription: 1)
        report.wantsVersions = true
        report.confirmed = KeyRevision(publication: 1, generation: 1)
        report.uses = [SubscriptionReport.Use(version: .first, lastUsed: 1)]
        report.wipes = [
            SubscriptionReport.VersionWipe(version: KeyVersionNumber(2), dates: WipeDates(goneFromStores: 1))
        ]
        var delivery = PublicationCommand.RecordDelivery(
            key: published, partner: "bank", servePlaintextAt: ["EU"], report: report)
        delivery.versions = [.first]
        delivery.grantsLease = true

        let subscribing = PublicationCommand.subscribe(copy, partner: "bank", source: name)
        var table = try prepared()
        _ = KeyStateMachine.apply(KeyCommand(.publication(subscribing), header: header), at: (2, 500), to: &table)
        let serial = Subscription(stored: table.resource(Subscription.id(of: copy)))?.serial ?? 0
        let commands: [PublicationCommand] = [
            subscribing, .applyPull(pull(of: copy, subscription: serial)), .recordDelivery(delivery),
            .waivePartners(name, .first), .revoke(name, partner: "bank"), .attestWipe(partner: "bank", key: name),
            .unsubscribe(copy, evenIfUsed: true, reportsWipe: true),
        ]
        return commands.map { KeyCommand(.publication($0), header: header) }
    }

    private static let header = CommandHeader(proposedAt: 2_000, principal: "p")

    private static func pull(of name: KeyName, subscription: UInt64) -> PublicationCommand.ApplyPull {
        var key = PublishedKey(
            id: copied, algorithm: .aes256, purpose: .encryptDecrypt, terms: terms,
            revision: KeyRevision(publication: 1, generation: 1))
        key.isEnabled = true
        let states: [KeyState] = [.active, .pendingDestruction(deadline: 9, compromised: true), .destroyed]
        key.versions = states.map { PublishedKey.Version(state: $0, createdAt: 1, activatedAt: 2, expiresAt: 9_000) }
        var answer = PullAnswer(
            status: .published, position: HistoryPosition(generation: 1, term: 2, index: 3), key: key)
        answer.grantsLease = true
        return PublicationCommand.ApplyPull(
            name: name, subscription: subscription, sentAt: Deadline(date: 1, elapsed: 1), answer: answer,
            material: [Rewrap.Version(number: .first, wrapped: KeySamples.wrapped(.tenantKey(.first)))])
    }
}
