import InMemoryTables
import KeyModel
import KeyReplication

/// The commands, rows and audit notes of resources.
enum ResourceDecoders {
    static let all = [
        command,
        KeyDecoders.row("resource-row") { _ in
            try stages.get().suffix(1).flatMap(\.resources) + KeyDetailDecoders.resources()
        },
        KeyDecoders.row("resource-upload-row") { _ in try stages.get().suffix(1).flatMap { $0.uploads() } }, notes,
    ]

    /// Any command, applied before and after each of the seeds.
    private static let command = FuzzedDecoder(
        "resource-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for var table in try stages.get() {
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                for resource in table.resources { try check(resource, in: table) }
            }
        })

    static func check(_ resource: Resource, in table: InMemoryKeyTable) throws {
        // A row that cannot be read back would halt the group.
        guard (try? Resource(bytes: resource.bytes)) == resource else {
            throw FuzzFinding("a row was written that cannot be read")
        }
        let tenantKey = resource.tenantKey.flatMap { resource.id.tenant.flatMap(table.tenant)?.key($0) }
        let partCount = table.parts.count { $0.id == resource.id && $0.body == resource.storedBody }
        guard (tenantKey == nil) == (resource.dataKey == nil), partCount == resource.storedBody?.partCount ?? 0 else {
            throw FuzzFinding("a resource has lost its tenant key or a part")
        }
    }

    /// In an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let tenant = try KeySamples().name.tenant
        let secret = ResourceID(kind: ResourceKind.sampleSecret.number, tenant: tenant, name: "a")
        let token = ResourceID(kind: ResourceKind.sampleToken.number, tenant: nil, name: "b")
        let first = StoredBody(describing: [1])
        let second = StoredBody(describing: [2])
        let wrapped = KeySamples.wrapped(.tenantKey(.first))
        let bodies: [KeyCommand.Body] = [
            .resources([
                .putPart(ResourcePart(of: secret, body: first, number: 0, bytes: [1])),
                .put(Resource(secret, storedBody: first, dataKey: wrapped), expectedGeneration: 0),
                .put(Resource(token, body: [1], expiresAt: 5), expectedGeneration: 0),
            ]),
            .resources([.putPart(ResourcePart(of: secret, body: second, number: 0, bytes: [2]))]),
            .maintenance(.rewrap([.dataKey(secret, from: wrapped, to: wrapped)])),
            .maintenance(.expireResources([token])),
            .resources([.delete(token, expectedGeneration: 2_000_000), .require(secret, expectedGeneration: 2_000_000)]
            ),
        ]
        return bodies.map { KeyCommand($0, header: CommandHeader(proposedAt: 2_000, principal: "p")) }
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        table.resourceCatalog = .withSamples
        table.setFeatureLevel(FeatureLevel.resources)
        return try [table]
            + commands().map { command in
                if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
                return table
            }
    }

    /// The text of a repeated change, as requests and audit records carry it.
    private static let notes = FuzzedDecoder(
        "repeated-change", from: "a caller", isCanonical: false,
        seeds: { ["delete 1 acme/orders 5", "delete 1003 -/=YSBi 5"].map { Array($0.utf8) } },
        decode: { RepeatedChange(text: String(decoding: $0, as: UTF8.self)) }, encode: { Array($0.text.utf8) })
}
