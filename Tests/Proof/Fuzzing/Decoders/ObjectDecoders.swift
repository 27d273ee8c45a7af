import InMemoryTables
import KeyModel
import KeyReplication

/// The commands that make and change the keys of KMIP clients.
enum ObjectDecoders {
    static let all = [command]

    /// Any command, applied to a placement that has a raw key and a pair.
    private static let command = FuzzedDecoder(
        "object-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            guard KeyStateMachine.understands(command) else { return }
            var table = try prepared.get()
            guard let key = KeyStateMachine.apply(command, at: (4, 1000), to: &table).key else { return }
            guard (try? Key(bytes: key.bytes)) == key else { throw FuzzFinding("a key was written that reads wrong") }
            guard key.heldNames.allSatisfy({ table.holder(of: $0) == key.id }) else {
                throw FuzzFinding("two objects have one Name")
            }
        })

    private static let prepared: Result<InMemoryKeyTable, any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.highest)
        for (place, command) in try commands().prefix(2).enumerated() {
            guard KeyStateMachine.apply(command, at: (3, 100 + UInt64(place)), to: &table).key != nil else {
                throw FuzzFinding("a sample was refused")
            }
        }
        return table
    }

    private static func commands() throws -> [KeyCommand] {
        let raw = try creation(2, of: .rawAES256)
        var pair = try creation(3, of: .rsa2048)
        pair.object?.publicHalf = ObjectRecord.Part(usageMask: .verify)
        var secret = try creation(4, of: .secret)
        secret.specification = KeySpecification(.secret, isImported: true, isReleasable: true)
        secret.object?.secretFormat = SecretFormat(type: 1, keyFormat: 2)
        let attributes = [KeyAttribute(objectName: "k1"), KeyAttribute(name: "x-a", index: 1, type: 8, value: [1])]
        var opaque = secret
        opaque.object?.secretFormat = SecretFormat(.opaqueObject, type: 1 << 31, keyFormat: 2)
        var replacement = try creation(5, of: .rawAES256)
        replacement.object?.dates.protectStop = 5_000
        replacement.replaced = ReplacedObject(raw.name, generation: 1, link: attributes[1])
        let revocation = ObjectRevocation(code: 2, message: "lost", occurredAt: 1_000)
        let bodies: [KeyCommand.Body] = [
            .createKey(raw), .createKey(pair), .createKey(secret), .object(.activate(raw.name)),
            .object(.setAttributes(pair.name, isPublicHalf: true, attributes)), .createKey(opaque),
            .createKey(replacement), .object(.setDate(pair.name, .deactivation, 3_000)),
            .object(.revoke(raw.name, isCompromised: true, revocation)),
        ]
        return bodies.map { KeyCommand($0, header: CommandHeader(proposedAt: 2_000, principal: "p")) }
    }

    private static func creation(_ number: UInt64, of algorithm: Algorithm) throws -> KeyCommand.CreateKey {
        let sample = try KeySamples().name
        var creation = KeyCommand.CreateKey(
            id: KeyID(high: 0, low: number),
            name: try KeyName(placement: sample.placement, tenant: sample.tenant, key: "k\(number)"),
            algorithm: algorithm, wrapped: KeySamples.wrapped(.tenantKey(.first)))
        creation.object = ObjectRecord(.init(usageMask: .decrypt, attributes: [KeyAttribute(objectName: "k\(number)")]))
        creation.awaitsActivation = true
        return creation
    }
}
