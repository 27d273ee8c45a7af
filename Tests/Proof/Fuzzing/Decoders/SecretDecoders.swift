import Bytes
import InMemoryTables
import KeyModel
import KeyReplication
import MountOperations
import SecretOperations
import ServiceCore
import StrictJSON

/// The names, commands and rows of secrets and their mounts.
enum SecretDecoders {
    static let all = [name, scope, versions, patch, command] + rows

    private static let name = FuzzedDecoder(
        "secret-name", from: "a caller", shape: .text, isCanonical: true,
        seeds: { VaultDecoders.seeds("eu/acme/secret/shop/d\u{e9}") },
        decode: { input -> [UInt8]? in
            guard let text = String(validating: input, as: UTF8.self) else { return nil }
            return Array(try SecretName(parsing: text).description.utf8)
        }, encode: { $0 })

    private static let scope = FuzzedDecoder(
        "secret-scope", from: "a caller", shape: .text, seeds: { VaultDecoders.seeds("eu/acme/secret/shop") },
        examine: { input in (try? SecretScope(parsing: VaultDecoders.text(input))) == nil ? .refused : .accepted })

    private static let versions = FuzzedDecoder(
        "secret-versions", from: "an audit record", shape: .text, isCanonical: true,
        seeds: { VaultDecoders.seeds("1-3+5+7-1000") }, decode: { VersionSet(text: VaultDecoders.text($0)) },
        encode: { Array($0.text.utf8) })

    /// The input is a list of a value and a patch.
    private static let patch = FuzzedDecoder(
        "secret-patch", from: VaultDecoders.origin, shape: .text,
        seeds: { VaultDecoders.seeds(#"[{"a":{"b":1,"c":[2]},"d":"e"},{"a":{"b":null,"f":{"g":null}},"d":3}]"#) },
        examine: { input in
            guard case .array(let pair)? = try? JSON(parsing: input), pair.count == 2 else { return .refused }
            let merged = pair[0].merging(patch: pair[1])
            guard (try? JSON(parsing: merged.bytes)) != nil else { throw FuzzFinding("the result cannot be read") }
            guard merged.merging(patch: pair[1]).bytes == merged.bytes else {
                throw FuzzFinding("a repeated patch changes the value again")
            }
            return .accepted
        })

    // MARK: Commands

    /// Any command, applied before and after each of the seeds.
    private static let command = FuzzedDecoder(
        "secret-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for var table in try stages.get() {
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                for resource in table.resources { try ResourceDecoders.check(resource, in: table) }
                guard case .secret = command.body else { continue }
                for resource in table.resources where resource.id.kind == .secret && Secret(body: resource.body) == nil
                {
                    throw FuzzFinding("a secret was written that cannot be read")
                }
            }
        })

    /// In an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let tenant = try KeySamples().name.tenant
        let secret = SecretID(high: 1, low: 1)
        let tag = try KeyDecoders.prepared.get().tenant(tenant)?.current?.wrapTag ?? []
        let value = SecretCommand.Value(
            dataKey: KeySamples.wrapped(.tenantKey(.first)), tenantKeyTag: tag, body: StoredBody(describing: [1]),
            bytes: [1])
        var write = SecretCommand.Update(secretID: secret)
        write.rights = .all
        write.version = SecretCommand.NewVersion(id: SecretID(high: 2, low: 1), value: value)
        write.settings = SecretSettings.Change(maximumVersions: 3, deletionDelay: 60_000)
        write.metadata = SecretMetadata.Change(setting: [SecretMetadata.Entry(name: "team", value: "shop")])
        var origin = SecretCommand.Import()
        origin.number = 3
        var moved = SecretCommand.Update(secretID: secret)
        moved.rights = .all
        moved.cas = 1
        moved.version = SecretCommand.NewVersion(id: SecretID(high: 2, low: 2), value: value)
        moved.imported = origin
        let changes: [SecretCommand.Change] = [
            .update(write), .update(moved), .delete(nil), .undelete(VersionSet([3])), .destroy(secret, VersionSet([1])),
            .discardUpload(value: secret, value.body), .destroy(secret, nil),
        ]
        return changes.map { change in
            let command = SecretCommand(change, at: "secret/db", in: "secret", of: tenant, if: [])
            return KeyCommand(.secret(command), header: CommandHeader(proposedAt: 2_000, principal: "p"))
        }
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.resources)
        return try [table]
            + commands().map { command in
                if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
                return table
            }
    }

    // MARK: Rows

    private static func scheduleBody() throws -> [UInt8] {
        let rule = try SecretRule(length: 8, alphabet: "0123456789")
        let plan = try SecretSchedule.Plan(ruleName: "pin", rule: rule, field: "pin", period: 60_000).bytes
        var body: [UInt8] = [1]
        body.append(bigEndian: UInt16(plan.count))
        body += plan
        // The last version's number, the halves of its id, its date, and the counted time at the period's end.
        for number: UInt64 in [3, 2, 1, 2000, 660_000] { body.append(bigEndian: number) }
        return body
    }

    private static let rows: [FuzzedDecoder] = [
        .body("secret-row", seeds: { try bodies(of: .secret) }, rewriting: { Secret(body: $0)?.body }),
        .body(
            "secret-value-row", seeds: { try bodies(of: .secretValue) }, rewriting: { SecretValueRow(body: $0)?.body }),
        .body(
            "secret-metadata-row", seeds: { try bodies(of: .secretMetadata) },
            rewriting: { SecretMetadata(body: $0)?.body }),
        .body(
            "secret-receipt-row", seeds: { try bodies(of: .secretReceipt) },
            rewriting: { SecretDestruction(body: $0)?.body }),
        .body("secret-defaults-row", seeds: { [SecretSettings().body] }, rewriting: { SecretSettings(body: $0)?.body }),
        .body(
            "secret-rule-row", seeds: { SecretRule.builtIn.map(\.rule.body) }, rewriting: { SecretRule(body: $0)?.body }
        ),
        .body("secret-schedule-row", seeds: { [try scheduleBody()] }, rewriting: { SecretSchedule(body: $0)?.body }),
        .body(
            "mount-row", isCanonical: false,
            seeds: {
                let numbers = BodySeed().numbers(0, 1, 0, 0, as: UInt8.self).numbers(1000, 60, 600, as: Int64.self)
                return [numbers.texts(Mount.Engine.transit.rawValue, "For the shop", "option", "value").bytes]
            }, rewriting: { MountRow(body: $0)?.body }),
    ]

    /// The distinct bodies of one kind that the commands have written.
    private static func bodies(of kind: ResourceKindNumber) throws -> [[UInt8]] {
        let written = try stages.get().flatMap(\.resources).filter { $0.id.kind == kind }
        return Set(written.map(\.body)).sorted { $0.lexicographicallyPrecedes($1) }
    }
}
