import Audit
import Backup
import FoundationEssentials
import InMemoryTables
import KeyModel
import KeyReplication

/// The rows, commands, files and texts that tell histories apart, and merge them.
enum HistoryDecoders {
    static let all = [
        KeyDecoders.row("trail-row") { _ in [trail] },
        KeyDecoders.row("trail-head-row") { _ in [TrailHead(term: 3, mark: place.mark, first: 10, last: 20)] },
        KeyDecoders.row("ledger-row") { try [ledger(about: $0.key.id)] },
        KeyDecoders.row("directory-remnant") { _ in
            let revocation = Revocation(subject: "spiffe://d/workload/a", reason: "lost", revokedAt: 5)
            return [
                DirectoryRemnant(trail: trail, revocations: [revocation], writes: [LostWrite(at: place, warning: "w")])
            ]
        },
        command, chunk, manifest, changeMark, revokedName, revocationRedo,
    ]

    static let trail = Trail(
        root: MarkID(high: 1, low: 1), dropped: 2,
        marks: [Trail.Mark(id: place.mark, term: 3, first: 10, last: 20)])
    private static let place = TrailPlace(mark: MarkID(high: 9, low: 9), number: 3, index: 15)
    private static let backup = SourceName(backup: "B")
    private static let remnant = SourceName(remnant: "R", at: "n9")
    private static let digest = [UInt8](repeating: 7, count: 32)
    private static let approvers = ApproverSet(
        members: [Approver(principal: "spiffe://d/dora", publicKey: [UInt8](repeating: 4, count: 65))], required: 1,
        cluster: [UInt8](repeating: 1, count: 16), group: 2)

    /// A record with a mark, for the decoders of audit records.
    static func markedRecord() throws -> AuditRecord {
        var record = AuditRecord(
            time: 0, action: "disableKey", decision: .allow, outcome: .done, node: "a", region: "b")
        record.change = AuditedChange(group: 2, term: 3, index: 15)
        record.mark = ChangeMark(at: place, Redo(steps: [RedoStep(.disableKey(place.mark))]))
        return record
    }

    private static func steps(about key: KeyID) throws -> [RedoStep] {
        let secret = ResourceID(secret: "secret/a", of: try TenantName("acme"))
        return [1, 2].map {
            RedoStep(.changeVersion(key, KeyVersionNumber($0), .destroyed, at: 5), versionCreatedAt: 4)
        }
            + [
                .disableKey(key), .changeVersion(key, nil, .compromised, at: 5), .revokeGrant(key, id: "g"),
                .deleteResource(secret, generation: 7),
                .destroySecret(secret, key, VersionSet([1, 3]), writtenIn: 0...9),
            ].map { RedoStep($0) }
    }

    private static func source(_ name: SourceName) -> MergeSource {
        var source = MergeSource(name, digest: digest, end: trail.end)
        source.generation = 4
        if name.isRemnant {
            source.approvers = approvers
        } else {
            source.epochKeys = [.init(number: .first, checkValue: Array(digest[..<16]))]
        }
        return source
    }

    private static var branch: Branch {
        var branch = Branch(mark: place.mark, repeated: [10...12, 17...17])
        branch.mergedThrough = 12
        return branch
    }

    private static func ledger(about key: KeyID) throws -> HistoryLedger {
        var ledger = HistoryLedger()
        ledger.sources = [source(backup), source(remnant)]
        ledger.sources[0].state = .partlyMerged
        ledger.sources[0].permits = [.init(requester: "p", grantedAt: 5)]
        ledger.branches = [branch]
        ledger.pendingSteps = try steps(about: key)
        (ledger.warnings, ledger.raised, ledger.acknowledged) = (["w"], 2, 1)
        ledger.replacedMarks = trail.marks
        ledger.wentBackAt = 5
        ledger.arrivingKeys = [.init(key, versions: 3)]
        return ledger
    }

    // MARK: Commands

    /// Any command, applied to a placement in which a merge has begun.
    private static let command = FuzzedDecoder(
        "history-command", from: "the log", shape: .protobuf, isCanonical: true,
        seeds: { try commands().map(KeyCommandCodec.encode) }, decode: { try KeyCommandCodec.decode($0) },
        encode: KeyCommandCodec.encode,
        and: { command in
            var table = try merging.get()
            _ = KeyStateMachine.apply(command, at: (3, 1000), to: &table)
            // A row that cannot be read back would halt the group.
            guard (try? HistoryLedger(bytes: table.ledger().bytes)) == table.ledger(),
                (try? LifecycleRecord(bytes: table.lifecycle().bytes)) == table.lifecycle(),
                let record = table.placement(), (try? PlacementRecord(bytes: record.bytes)) == record
            else { throw FuzzFinding("a row was written that cannot be read") }
        })

    private static func commands() throws -> [KeyCommand] {
        guard let key = try KeyDecoders.prepared.get().key(named: KeySamples().name) else {
            throw FuzzFinding("the key is gone")
        }
        let decisions: [HistoryCommand] = [
            .noteBackup(source(backup), custodians: ["spiffe://d/a"], time: 5), .beginMerge(backup, digest: digest),
            .noteRemnant(source(remnant), node: 9, region: "a"), .forgetRemnant(remnant, node: 9),
            .redo([LostWrite(at: place, steps: try steps(about: key.id), warning: "w")]), .acknowledge(raised: 0),
            .awaitSources(attempt: 1), .conclude(attempt: 1), .giveWay(to: backup, digest: digest),
            .finishMerge(backup, trail: trail, isComplete: true), .discard(backup, digest: digest),
        ]
        let former = FormerHolder(Wipe(replica: 0x9_0001, node: "a", region: "b"), oldestEpoch: EpochNumber(0))
        let secret = Secret(id: key.id, createdAt: 1)
        let row = Resource(ResourceID(secret: "secret/a", of: key.tenant), body: secret.body)
        let merges: [MergeStep] = [
            .key(key), .resources([.put(row, expectedGeneration: 0)]), .facts([.formerHolder(former)]),
            .branches([branch]),
        ]
        let bodies: [BackupCommand] = decisions.map { .history($0) } + merges.map { .merge($0, of: backup) }
        return bodies.map { KeyCommand(.backup($0), header: CommandHeader(proposedAt: 2_000, principal: "p")) }
    }

    private static let merging = Result {
        var table = try KeyDecoders.prepared.get()
        table.setFeatureLevel(FeatureLevel.markedHistories)
        for (index, command) in zip(UInt64(500)..., try commands().prefix(3)) {
            if let refusal = KeyStateMachine.apply(command, at: (2, index), to: &table).refusal { throw refusal }
        }
        return table
    }

    // MARK: Revoked names

    private static let user = "spiffe://d/tenant/acme/user/ann"

    private static let revokedName = FuzzedDecoder(
        "revoked-name", from: "a table", isCanonical: true,
        seeds: { [Revocation(subject: user, reason: "left", revokedAt: 5).body] },
        decode: { Revocation(stored: Resource(Revocation.id(of: user), body: $0)) }, encode: { $0.body })

    /// The redo of a revocation or of its end, which goes from an export through the log into a row.
    private static let revocationRedo = FuzzedDecoder(
        "revocation-redo", from: "an export", shape: .text, isCanonical: true,
        seeds: { ["revoke-name \(user) 5", "lift \(user)"].map { Array($0.utf8) } },
        decode: { String(validating: $0, as: UTF8.self).flatMap(Redo.init(text:)) }, encode: { Array($0.text.utf8) },
        and: { redo in
            let steps = redo.steps.filter { $0.change.featureLevel == FeatureLevel.revokedNames }
            let sent = KeyCommand(
                .backup(.history(.redo([LostWrite(at: nil, steps: steps)]))),
                header: CommandHeader(proposedAt: 2_000, principal: "p"))
            var table = try merging.get()
            _ = KeyStateMachine.apply(
                try KeyCommandCodec.decode(KeyCommandCodec.encode(sent)), at: (3, 1000), to: &table)
            for case .revokeName(let name, _) in steps.map(\.change) {
                guard table.resource(Revocation.id(of: name)).flatMap(Revocation.init(stored:)) != nil else {
                    throw FuzzFinding("a repeated revocation has left no row that can be read")
                }
            }
        })

    // MARK: Files and texts

    /// The plaintext of a chunk, with the items that come with marks.
    private static let chunk = FuzzedDecoder(
        "history-chunk", from: "a destination", isCanonical: false,
        seeds: {
            let write = LostWrite(at: place, steps: try steps(about: place.mark), warning: "w")
            return BackupChunks.encode([.write(write), .branch(branch), .trail(trail)])
        }, decode: { try BackupChunks.decode($0).map(\.item) }, encode: { Array(BackupChunks.encode($0).joined()) })

    /// The first line of the file. A node reads that without the keys if those do not open.
    private static let manifest = FuzzedDecoder(
        "remnant-manifest", from: "the disk", shape: .text, isCanonical: false,
        seeds: {
            let bare = RemnantManifest(placement: "eu", time: 1000)
            var full = bare
            (full.jurisdictions, full.trail, full.logStart, full.approvers) = (["EU"], trail, place, approvers)
            return try [bare, full].map(line)
        },
        decode: { input in
            let signed = input + [0x0a, 0x0a]
            return try RemnantManifest(file: signed + BackupCipher.name(of: signed).utf8 + [0x0a], authenticatedBy: nil)
        }, encode: line, and: { _ = ($0.trail?.end, $0.logStart) })

    private static func line(of manifest: RemnantManifest) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(manifest))
    }

    /// The fields `mark` and `redo` of an audit record, with a line break between them.
    private static let changeMark = FuzzedDecoder(
        "change-mark", from: "an export", shape: .text, isCanonical: true,
        seeds: {
            var policies = Redo.narrowing
            policies.policies = ["admins"]
            var cancelling = Redo.routine
            cancelling.cancellation = .init(key: place.mark, version: .first)
            return [
                .unwritten, ChangeMark(at: place, Redo(steps: try steps(about: place.mark))),
                ChangeMark(at: place, inDirectory: trail.root, policies), ChangeMark(at: place, cancelling),
            ].map(texts)
        },
        decode: { input in
            let lines = input.split(separator: 0x0a, maxSplits: 1, omittingEmptySubsequences: false)
                .compactMap { String(validating: $0, as: UTF8.self) }
            return lines.count == 2 ? ChangeMark(placeText: lines[0], redoText: lines[1]) : nil
        }, encode: texts)

    private static func texts(of mark: ChangeMark) -> [UInt8] { Array("\(mark.placeText)\n\(mark.redo.text)".utf8) }
}
