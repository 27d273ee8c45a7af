import InMemoryTables
import KeyCrypto
import KeyModel
import KeyReplication
import Sovereignty
import TransitOperations
import VaultAPI

/// The commands and texts of transit keys, and the formats that come from Vault.
enum TransitDecoders {
    static let all = [command, versionedText, name, material, ciphertext]

    private static let header = CommandHeader(proposedAt: 2_000, principal: "spiffe://claviger.local/operator/ann")
    private static let id = KeyID(high: 0, low: 7)

    // MARK: Commands

    /// Any command, applied before and after each of the seeds.
    private static let command = FuzzedDecoder(
        "transit-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for before in try stages.get() {
                var table = before
                let outcome = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                guard outcome.refusal == nil || table.key(id) == before.key(id) else {
                    throw FuzzFinding("a refused command has changed a key")
                }
                guard command.header.idempotency == nil, let key = outcome.key else { continue }
                guard try Key(bytes: key.bytes) == key, table.key(named: key.name) == key, key.primaryVersion != nil
                else { throw FuzzFinding("a key was written that cannot be read or found") }
                guard !key.isDeleted || key.versions.allSatisfy(\.state.isEnding) else {
                    throw FuzzFinding("a deleted key has a version that is not ending")
                }
            }
        })

    /// In an order in which they are accepted.
    private static func commands() throws -> [KeyCommand] {
        let name = try KeyName(parsing: "eu/acme/bills")
        let wrapped = KeySamples.wrapped(.tenantKey(.first))
        let version = { (number: UInt32) in
            TransitCommand.Version(
                KeyVersionNumber(number), wrapped: wrapped, createdInVaultAt: 5,
                fingerprint: [UInt8](repeating: 1, count: 32))
        }
        var creation = TransitCommand.Creation(
            name: name, specification: KeySpecification(.aes256, isImported: true), versions: [version(2)])
        creation.settings.isDerived = true
        creation.settings.spelling = "team/Bills"
        var change = TransitCommand.Change()
        change.floor = KeyVersionNumber(4)
        change.minimumEncryptionVersion = 4
        change.allowsDeletion = true
        change.rotationAge = UInt64(Milliseconds.day)
        change.origin = [1]
        let step = { (step: TransitCommand.Step) in KeyCommand.Body.transit(TransitCommand(step, of: id)) }
        let bodies: [KeyCommand.Body] = [
            step(.create(creation)), step(.addVersions([version(3), version(5)], expectedGeneration: 1)),
            .activateVersion(name, KeyVersionNumber(5)), step(.configure(change)),
            step(.trim(below: KeyVersionNumber(4), wait: 1)), step(.rotate(KeyVersionNumber(6), wrapped)),
            step(.delete(wait: 1)), .lifecycle(.changeState(name.deleted(id), version: nil, .cancelDestruction)),
        ]
        return bodies.map { body in
            var command = KeyCommand(body, header: header)
            if body.keyName != nil { command.header.expectedKey = id }
            return command
        }
    }

    private static let stages: Result<[InMemoryKeyTable], any Error> = Result {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.transitKeys)
        return try [table]
            + commands().map { command in
                if let refusal = KeyStateMachine.apply(command, at: (2, 500), to: &table).refusal { throw refusal }
                return table
            }
    }

    // MARK: Texts

    private static let versionedText = FuzzedDecoder(
        "transit-text", from: "a caller", seeds: { ["vault:v1:YQ==", "vault:v12:-_8"].map { Array($0.utf8) } },
        examine: { input in
            let text = String(decoding: input, as: UTF8.self)
            var isAccepted = false
            for alphabet in [VersionedText.Alphabet.standard, .url] {
                guard let value = try? VersionedText.parse(text, as: "text", alphabet: alphabet) else { continue }
                let written = VersionedText.text(of: value, alphabet: alphabet)
                guard value.version > 0, try VersionedText.parse(written, as: "text", alphabet: alphabet) == value
                else { throw FuzzFinding("a text has no version, or does not read back") }
                isAccepted = true
            }
            return isAccepted ? .accepted : .refused
        })

    /// A mount, a line feed, and a name.
    private static let name = FuzzedDecoder(
        "transit-name", from: "a caller", seeds: { ["transit\norders", "team/Pay\n_Key@1"].map { Array($0.utf8) } },
        examine: { input in
            let mount = input.prefix { $0 != UInt8(ascii: "\n") }
            let name = try? TransitKeyName(
                String(decoding: input.dropFirst(mount.count + 1), as: UTF8.self),
                in: String(decoding: mount, as: UTF8.self), of: TenantName("acme"), placement: PlacementName("eu"))
            guard let name else { return .refused }
            guard NameRules.isKeyPart(name.key.key) else { throw FuzzFinding("a name leads to no key's name") }
            return .accepted
        })

    // MARK: Vault's formats

    private static let material = FuzzedDecoder(
        "vault-material", from: "a table", seeds: { [[1, 0, 2, 7, 7, 9], [1, 0, 1, 7]] },
        examine: { input in
            guard !input.isEmpty, let parts = try? VaultMaterial.split(SharedSecret(copying: input)) else {
                return .refused
            }
            let joined = try VaultMaterial.join(
                parts.material, macKey: parts.macKey === parts.material ? nil : parts.macKey)
            guard joined.revealed() == input else { throw FuzzFinding("the parts do not make the whole") }
            return .accepted
        })

    /// Test case 14 of the GCM specification: the key, the nonce and the plaintext are zeros.
    private static let sealed: [UInt8] =
        [UInt8](repeating: 0, count: 12) + [
            0xce, 0xa7, 0x40, 0x3d, 0x4d, 0x60, 0x6b, 0x6e, 0x07, 0x4e, 0xc5, 0xd3, 0xba, 0xf3, 0x9d, 0x18,
            0xd0, 0xd1, 0xc8, 0xa7, 0x99, 0x99, 0x6b, 0xf0, 0x26, 0x5b, 0x98, 0xb5, 0xd4, 0x8a, 0xb9, 0x19,
        ]

    private static let ciphertext = FuzzedDecoder(
        "vault-ciphertext", from: "a caller", seeds: { [sealed] },
        examine: { input in
            let key = try SharedSecret(copying: [UInt8](repeating: 0, count: 32))
            guard (try? VaultCipher.decrypt(input, key: key, context: nil, associatedData: [])) != nil else {
                return .refused
            }
            guard input == sealed else { throw FuzzFinding("a changed ciphertext opens") }
            return .accepted
        })
}
