import AccessOperations
import InMemoryTables
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore

/// The commands and bodies of attachments, credentials, labelled grants and partial changes of keys.
enum KeyDetailDecoders {
    static let all = [
        command, annotation("description-body", KeyDescription("orders of Zoë")),
        annotation("key-policy-body", KeyPolicyText(#"{"Statement":[]}"#)), credential, accessKeyRow, clusterRecords,
    ]

    private static let clusterRecords = FuzzedDecoder(
        "cluster-records-body", from: "a table", isCanonical: true,
        seeds: {
            var records = KubernetesRecords()
            let counts = [KubernetesRecord.Count(resource: "secrets", version: .first, objects: 3)]
            var live = KubernetesRecord(
                cluster: "prod", revision: 7, inspectedAt: 9, neededFrom: .first, counts: counts)
            live.origin = [1, 2, 3]
            records.put(live)
            records.put(
                KubernetesRecord(cluster: "prod-may", revision: 8, inspectedAt: 9, neededFrom: nil, counts: counts))
            return [records.body]
        }, decode: { KubernetesRecords(body: $0) }, encode: { $0.body })

    private static let header = CommandHeader(proposedAt: 2_000, principal: "spiffe://claviger.local/operator/ann")
    private static let id = KeyID(high: 0, low: 7)
    private static let accessKey = "CLVKABCDEFGHIJKLMNOP"
    private static let credentialKind = ResourceKindNumber(4)

    static var grant: Grant {
        var grant = Grant(principal: "spiffe://d/till", actions: [.decrypt], expiresAt: Grant.noEnd)
        grant.id = "g"
        grant.issuer = header.principal
        grant.label = Grant.Label(name: "till", retiringPrincipal: "spiffe://d/shop", listsRetiring: true)
        grant.createdAt = header.proposedAt
        return grant
    }

    /// A key with a version that a rotation policy has added.
    static func rotatedKey() throws -> Key {
        var key = try KeySamples().key
        key.versions[1].cause = .policy
        return key
    }

    /// Both attachments of a key, and both rows of a credential.
    static func resources() throws -> [Resource] {
        try stages.get().map(\.resources).max { $0.count < $1.count } ?? []
    }

    // MARK: Commands

    /// Any command, applied before and after each of the seeds.
    private static let command = FuzzedDecoder(
        "key-detail-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try (commands() + laterCommands()).map(KeyCommandCodec.encode) },
        decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for before in try stages.get() {
                var table = before
                let outcome = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                for resource in table.resources { try ResourceDecoders.check(resource, in: table) }
                guard table.grants(on: id).allSatisfy({ (try? Grant(bytes: $0.bytes)) == $0 }) else {
                    throw FuzzFinding("a grant was written that cannot be read")
                }
                guard outcome.refusal == nil || table.resources == before.resources else {
                    throw FuzzFinding("a refused command has changed resources")
                }
                // An idempotency record may answer with the outcome of another command.
                guard command.header.idempotency == nil, let key = outcome.key else { continue }
                try check(key, after: command.body, from: before, to: table)
            }
        })

    private static func check(
        _ key: Key, after body: KeyCommand.Body, from before: InMemoryKeyTable, to table: InMemoryKeyTable
    ) throws {
        let attached = table.resources.filter { $0.id.name == key.id.description }
        guard !key.isDestroyed || attached.isEmpty else { throw FuzzFinding("an attachment has outlived its key") }
        switch body {
        case .createKey(let creation):
            let areAttachments = attached.allSatisfy {
                table.resourceCatalog.kind($0.id.kind)?.has(.attachedToKey) == true
            }
            guard before.key(key.id) == nil, attached.count == creation.attachments.count, areAttachments else {
                throw FuzzFinding("a creation has reused an id, or has written other resources than attachments")
            }
        case .changeTags(_, let change):
            let named = change.removing + change.setting.map(\.key)
            let kept = before.key(key.id)?.tags.filter { !named.contains($0.key) } ?? []
            guard Set(key.tags) == Set(kept + change.setting) else { throw FuzzFinding("other tags have changed") }
        case .lifecycle(.cancelAndDisable) where key.isEnabled: throw FuzzFinding("the key is not disabled")
        default: break
        }
    }

    /// In an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let name = try KeyName(parsing: "eu/acme/bills")
        let wrapped = KeySamples.wrapped(.tenantKey(.first))
        let tags = [KeyTag(key: "a", value: "1"), KeyTag(key: "b", value: "2")]
        var creation = KeyCommand.CreateKey(id: id, name: name, algorithm: .aes256, wrapped: wrapped, tags: tags)
        creation.attachments = [
            KeyAttachment(kind: ResourceKindNumber(2), body: KeyDescription("bills").body),
            KeyAttachment(kind: ResourceKindNumber(3), body: KeyPolicyText("{}").body),
        ]
        let credential = ResourceID(kind: credentialKind, tenant: name.tenant, name: "ann/\(accessKey)")
        let index = ResourceID(kind: ResourceKindNumber(5), tenant: nil, name: accessKey)
        let schedule = LifecycleCommand.changeState(name, version: nil, .scheduleDestruction(wait: 1, evenIfUsed: true))
        let rows = [
            Resource(index, body: Array("\u{1}acme/ann".utf8), expiresAt: 9_000),
            Resource(credential, body: Array("\u{1}spiffe://d/bob".utf8), dataKey: wrapped, expiresAt: 9_000),
        ]
        let bodies: [KeyCommand.Body] = [
            .createKey(creation), .rotateKey(name, expected: 1, wrapped: wrapped, cause: .policy),
            .changeTags(name, TagChange(setting: [KeyTag(key: "c", value: "3")], removing: ["a"])),
            .access(.createGrant(name, grant)), .resources(rows.map { .put($0, expectedGeneration: 0) }),
            .lifecycle(schedule), .lifecycle(.cancelAndDisable(name)), .lifecycle(schedule),
            .lifecycle(.changeState(name, version: nil, .destroy(evenIfUsed: true))),
        ]
        return bodies.map { KeyCommand($0, header: header) }
    }

    /// The stages refuse them, because they need a later feature level.
    private static func laterCommands() throws -> [KeyCommand] {
        let name = try KeyName(parsing: "eu/acme/bills")
        let wrapped = KeySamples.wrapped(.tenantKey(.first))
        var exempting = grant
        exempting.describesWithoutContext = true
        let bodies: [KeyCommand.Body] = [
            .rotateKey(name, expected: 1, wrapped: wrapped, cause: .requestBesideSchedule),
            .access(.createGrant(name, exempting)),
        ]
        return bodies.map { KeyCommand($0, header: header) }
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.partialKeyChanges)
        return try [table]
            + commands().map { command in
                if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
                return table
            }
    }

    // MARK: Bodies

    private static func annotation<Annotation: KeyAnnotation>(_ name: String, _ sample: Annotation) -> FuzzedDecoder {
        FuzzedDecoder(
            name, from: "a table", isCanonical: true, seeds: { [sample.body] }, decode: { Annotation(body: $0)?.text },
            encode: { Annotation($0).body })
    }

    private static let accessKeyRow = FuzzedDecoder(
        "access-key-body", from: "a table", isCanonical: true, seeds: { [Array("\u{1}acme/ann".utf8)] },
        decode: { AccessKeyRow(body: $0) }, encode: { $0.body })

    /// The name of the resource, a line feed, and its body.
    private static let credential = FuzzedDecoder(
        "credential-body", from: "a table", seeds: { [Array("ann/\(accessKey)\n\u{1}spiffe://d/bob".utf8)] },
        examine: { input in
            let name = input.prefix { $0 != UInt8(ascii: "\n") }
            let tenant = try TenantName("acme")
            let id = ResourceID(kind: credentialKind, tenant: tenant, name: String(decoding: name, as: UTF8.self))
            let resource = Resource(id, body: Array(input.dropFirst(name.count + 1)))
            guard let user = Credential(resource, kinds: .shipped)?.user else { return .refused }
            guard user.kind == .user, user.tenant == tenant,
                TenantPrincipal(uri: user.uri(in: "d"), trustDomain: "d") == user
            else { throw FuzzFinding("a credential stands for somebody who is no user of its tenant") }
            return .accepted
        })
}
