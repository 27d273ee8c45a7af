import Backup
import InMemoryTables
import KeyCrypto
import KeyModel
import KeyReplication

/// What a restore reads, and the commands of backups.
enum BackupDecoders {
    static let all = [command, manifest, share] + RestoreDecoders.all + HistoryDecoders.all

    private static let custodians = ["a", "b"].enumerated().map {
        Custodian(principal: "spiffe://d/\($1)", publicKey: [UInt8](repeating: UInt8($0), count: 1216))
    }

    /// Any command, applied to a placement that is being restored and to one that is not.
    private static let command = FuzzedDecoder(
        "backup-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            for restoring in ["", "x"] {
                var table = try KeyDecoders.prepared.get()
                table.setFeatureLevel(FeatureLevel.keyLifecycle)
                guard var record = table.placement() else { throw FuzzFinding("the placement is gone") }
                record.restoring = restoring
                table.setPlacement(record)
                _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
                guard (try? BackupSettings(bytes: table.backupSettings().bytes)) == table.backupSettings(),
                    (try? LifecycleRecord(bytes: table.lifecycle().bytes)) == table.lifecycle()
                else { throw FuzzFinding("a row was written that cannot be read") }
            }
        })

    private static func commands() throws -> [KeyCommand] {
        let (table, name) = (try KeyDecoders.prepared.get(), try KeySamples().name)
        guard let key = table.key(named: name), let tenant = table.tenant(name.tenant) else { return [] }
        let items: [BackupItem] = [
            .lifecycle(LifecycleSettings(), elapsed: 5), .settings(BackupSettings()), .tenant(tenant), .key(key),
            .escrow(EpochEscrow(checkValue: [9], epoch: .first)), .usage(KeyUsage(key: key.id)),
            .formerHolder(FormerHolder(Wipe(replica: 0x1_0001, node: "a", region: "b"), oldestEpoch: EpochNumber(0))),
        ]
        let bodies: [BackupCommand] = [
            .setCustodians(custodians, required: 2), .setDestination("file://a/b", jurisdictions: ["EU"]),
            .issueShares([.first], custodians: ["a"], locations: ["b"]), .completeBackup(issuedAt: 5, interval: 5),
            .confirmWipe(checkValue: [9], custodian: "a"), .beginRestore(backup: "x"), .restore(items), .finishRestore,
        ]
        return bodies.map { KeyCommand(.backup($0), header: CommandHeader(proposedAt: 2_000, principal: "p")) }
    }

    /// The first line of the file: the checksum is made for it, as anybody can.
    private static let manifest = FuzzedDecoder(
        "backup-manifest", from: "a destination", shape: .text,
        seeds: {
            var manifest = BackupManifest()
            (manifest.cluster, manifest.placement, manifest.node, manifest.required) = ("07", "eu", "a", 2)
            manifest.epochs = [.init(number: 1, checkValue: [UInt8](repeating: 1, count: 16))]
            let cipher = BackupCipher(epochKey: try KeyType.aes256.generate())
            var second = manifest
            second.format = 2
            second.generation = 3
            second.chunks = [String(repeating: "01", count: 32)]
            second.federationChunks = 1
            second.sharesLocation = "file://a/b"
            var third = second
            (third.format, third.trail, third.copy) = (3, HistoryDecoders.trail, 7)
            return try [manifest, second, third].map { Array(try $0.sealed(by: cipher).prefix { $0 != 0x0a }) }
        },
        examine: { input in
            let signed = input + [0x0a, 0x0a]
            guard let manifest = try? BackupManifest(file: signed + BackupCipher.name(of: signed).utf8 + [0x0a]) else {
                return .refused
            }
            guard manifest.id.utf8.count == 19 else { throw FuzzFinding("the name of the backup is malformed") }
            return .accepted
        })

    private static let share = FuzzedDecoder(
        "backup-share", from: "a custodian", shape: .text,
        seeds: {
            let digits = { String(repeating: "01", count: $0) }
            let text = """
                {"label":{"cluster":"07","custodian":"a","epoch":{"checkValue":"\(digits(16))","number":1},"format":1,\
                "jurisdictions":["EU"],"number":1,"placement":"eu","required":2,"split":"\(digits(8))","wipeAfter":5},\
                "recipient":"\(digits(32))","sealed":"AA=="}
                """
            return [Array(text.utf8)]
        },
        examine: { input in
            guard let share = try? EpochShare(file: input) else { return .refused }
            guard share.name.split(separator: "/").count == 3 else { throw FuzzFinding("the share leaves its folder") }
            return .accepted
        })
}
