import InMemoryTables
import KeyModel
import KeyReplication

/// Commands and rows of states, usage and turnover.
enum LifecycleDecoders {
    static let all = [
        command, KeyDecoders.row("lifecycle-row") { _ in try stages.get().suffix(1).map { $0.lifecycle() } },
        KeyDecoders.row("usage-row") { _ in [usage] },
    ]

    private static let id = KeyID(high: 0, low: 1)
    private static let usage = KeyUsage(
        key: id, callers: [.init(version: .first, principal: "p", region: "r", lastUsed: 5)],
        totals: [.init(version: .first, uses: 1, bytes: .max)])

    /// Any command, applied at each stage of a destruction.
    private static let command = FuzzedDecoder(
        "lifecycle-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for before in try stages.get() {
                var table = before
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                guard let key = table.key(id), let old = before.key(id) else { throw FuzzFinding("the key is gone") }
                for (was, version) in zip(old.versions, key.versions) {
                    let epoch = version.tenantKey.flatMap { table.tenant(key.tenant)?.key($0)?.epoch }
                    let opens = epoch.flatMap(table.epoch)?.state == .active
                    guard opens ? was.state != .destroyed : was.state.isEnding && version.state == .destroyed else {
                        throw FuzzFinding("a version was lost or came back")
                    }
                }
                // A row that cannot be read back would halt the group.
                guard key == old || (try? Key(bytes: key.bytes)) == key,
                    table.lifecycle() == before.lifecycle()
                        || (try? LifecycleRecord(bytes: table.lifecycle().bytes)) != nil
                else { throw FuzzFinding("a row was written that cannot be read") }
            }
        })

    /// One of every kind, in an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let (name, epoch, tenantKey) = (try KeySamples().name, EpochNumber(3), TenantKeyNumber(2))
        let (staying, leaving): ([UInt64], UInt64) = ([0x1_0001, 0x2_0001], 0x3_0001)
        let asked: [LifecycleCommand] = [
            .setFloor(name, KeyVersionNumber(2)), .setRotation(name, .init(uses: 5)),
            .setTenantRotation(name.tenant, .init(age: 3_600_000)),
            .configure(epochPeriod: 3_600_000, backupRetention: 0),
            .changeState(name, version: nil, .deactivate), .changeState(name, version: .first, .compromise),
            .changeState(name, version: nil, .scheduleDestruction(wait: 1, evenIfUsed: true)),
            .changeState(name, version: KeyVersionNumber(2), .cancelDestruction),
            .changeState(name, version: .first, .destroy(evenIfUsed: true)), .requestTurnover(tenantKeys: true),
        ]
        let rewraps: [Rewrap] = [
            .tenantKey(.init(tenant: name.tenant, number: tenantKey, wrapped: KeySamples.wrapped(.epoch(epoch)))),
            .versions(id, [.init(number: KeyVersionNumber(2), wrapped: KeySamples.wrapped(.tenantKey(tenantKey)))]),
            .dropTenantKey(name.tenant, .first),
        ]
        var bodies: [KeyCommand.Body] = [
            .raiseFeatureLevel(FeatureLevel.keyLifecycle), .maintenance(.recordUsage([usage])),
        ]
        bodies += asked.map { .lifecycle($0) }
        bodies += [.maintenance(.tick(5)), .removeHolder(replica: leaving), .beginEpoch(epoch, keyCheckValue: [9])]
        bodies += staying.map { .recordReceipt(epoch, replica: $0, digest: [1]) } + [.activateEpoch(epoch)]
        bodies += rewraps.map { .maintenance(.rewrap([$0])) }
        bodies += staying.map { .maintenance(.confirmRewrap(.first, replica: $0)) }
        bodies += [
            .retireEpoch(.first), .maintenance(.confirmWipe(.first, replica: staying[0])),
            .lifecycle(.attestWipe(replica: leaving, by: "p")), .maintenance(.confirmDeparture(replica: leaving)),
        ]
        return bodies.map { KeyCommand($0, header: CommandHeader(proposedAt: 2_000, principal: "p")) }
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        return try commands().map { command in
            if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
            return table
        }
    }
}
