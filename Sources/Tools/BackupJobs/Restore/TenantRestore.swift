package import Administration
import Backup
import ClientAPI
import KeyModel

/// Adds to a running placement what it lacks of one tenant or one key in a backup.
package struct TenantRestore {
    /// A tenant, or one of its keys.
    package struct Part {
        let tenant: String
        /// The third part of the key's name; empty for all keys.
        let key: String
        /// The key's whole name as it was typed; nil for all keys.
        let fullName: String?

        package init(tenant: String, key: String = "", fullName: String? = nil) {
            self.tenant = tenant
            self.key = key
            self.fullName = fullName
        }
    }

    /// What was added, or would be.
    package struct Outcome: Encodable {
        let backup: String
        @Nullable var time: String?
        var keys: [RestoredKeyRow]
        /// Those that the placement lacked.
        var resources: [RestoredResourceRow]
        var missingApprovals: UInt32
        /// The writes after the backup that `--redo` makes to what is added.
        var later: [LostChange] = []
        /// The writes after the backup to the added secrets that no redo repeats.
        var notRepeated: [LostChange] = []
        var restored = false

        var isChanged: Bool { keys.contains(where: \.isChanged) || resources.contains(where: \.added) }
        var table: String {
            let tables = [
                keys.isEmpty ? nil : RestoredKeyRow.text(keys),
                resources.isEmpty ? nil : RestoredResourceRow.text(resources),
            ]
            return tables.compactMap(\.self).joined(separator: "\n")
        }

        /// How many mounts and secrets could not be added.
        package var leftOut: Int { resources.count { $0.obstacle != nil } }

        /// Whether the backup brings nothing back, although the placement lacks some of what it has.
        package var isInVain: Bool {
            let lacksVersions = keys.contains { !$0.goneForGood.isEmpty || !$0.differing.isEmpty }
            return !isChanged && (lacksVersions || !resources.isEmpty)
        }

        /// The outcome for people.
        package var text: String {
            let versions = keys.reduce(0) { $0 + $1.added.count + $1.returned.count }
            let others = RestoredResourceRow.counts(resources)
            let counts = (versions == 0 && !others.isEmpty ? [] : [versions.counted("version")]) + others
            if restored { return "\(table)\nrestored \(counts.joined(separator: ", ")) from backup \(backup)" }
            if isChanged { return "nothing was changed" }
            guard isInVain else { return "nothing was changed: the placement already has all of these versions" }
            return "\(table)\nnothing was changed: backup \(backup) cannot restore the versions that the placement "
                + "lacks"
        }
    }

    private static let noteOnReturnedVersions =
        "a version that is brought back works as it did before its destruction was scheduled"

    private let part: Part
    private let inputs: RestoreInputs
    private let federation: any FederationConnector

    package init(of part: Part, _ inputs: RestoreInputs, in federation: any FederationConnector) {
        self.part = part
        self.inputs = inputs
        self.federation = federation
    }

    /// Rehearses first, and changes nothing unless there is something to add and `confirm` agrees.
    package func run(confirm: RestoreInputs.Confirm) async throws -> Outcome {
        let (shares, records) = try await inputs.read(for: federation)
        return try await inputs.withArchive { archive in
            let (manifest, file, _) = try await archive.choose(inputs.selection, for: await federation.backupOwner())
            return try await federation.use { client in
                let transfer = RestoreTransfer(client, archive, timeout: inputs.timeout)
                var options = Claviger_V1_StartRestoreRequest()
                options.tenant = part.tenant
                options.key = part.key
                let lost = records.changes(after: manifest.origin, beside: manifest.history)
                let later = lost.filter { $0.repeatable && covers($0) }
                options.changes = later.flatMap(\.redo).map(\.text)
                options.rehearsal = true
                let plan = try await transfer.restorePart(file, shares: shares, node: inputs.node, as: options)
                guard !plan.restored.keys.isEmpty || !plan.restored.resources.isEmpty else {
                    throw await absence(in: manifest, by: client)
                }
                var result = Outcome(
                    backup: manifest.id, time: Timestamp.text(manifest.time),
                    keys: RestoredKeyRow.sorted(plan.restored.keys),
                    resources: RestoredResourceRow.sorted(plan.restored.resources),
                    missingApprovals: plan.missingApprovals,
                    later: later.filter { affects($0, plan.restored) })
                guard result.isChanged else { return result }
                let secrets = Set(result.resources.compactMap { $0.addedSecret(in: inputs.placement) })
                result.notRepeated = lost.filter { !$0.repeatable && $0.changesSecret && secrets.contains($0.key) }
                let lines = [
                    "backup \(manifest.id) of \(result.time ?? "-") would restore:", result.table,
                    try await text(of: result.later, in: records, after: manifest, by: client),
                    Self.text(ofNotRepeated: result.notRepeated),
                    result.keys.contains { !$0.returned.isEmpty } ? Self.noteOnReturnedVersions : nil,
                    RestoreInputs.text(ofMissingApprovals: plan.missingApprovals),
                ]
                guard try confirm(lines.compactMap(\.self).joined(separator: "\n")) else { return result }
                options.rehearsal = false
                let done = try await transfer.restorePart(file, shares: shares, node: inputs.node, as: options)
                result.keys = RestoredKeyRow.sorted(done.restored.keys)
                result.resources = RestoredResourceRow.sorted(done.restored.resources)
                result.restored = result.isChanged
                result.missingApprovals = 0
                return result
            }
        }
    }

    /// Names the aliases that keep a key from being restored, and those that were added without their key.
    package func aliasWarnings(after outcome: Outcome) async -> [String] {
        let warnings = try? await federation.use { await aliasWarnings(about: outcome, by: $0) }
        return warnings ?? []
    }

    private func aliasWarnings(about result: Outcome, by client: FailoverClient) async -> [String] {
        let differing = Set(result.keys.filter { !$0.differing.isEmpty }.map(\.name))
        let addedAliases = result.resources.filter { result.restored && $0.added && $0.kind == "alias" }
        let added = Set(addedAliases.map { "\(inputs.placement)/\($0.name)" })
        guard !differing.isEmpty || !added.isEmpty else { return [] }
        guard let aliases = try? await client.listAliases(prefix: "\(inputs.placement)/\(part.tenant)/") else {
            return added.isEmpty ? [] : ["the added aliases may lack their keys: check them with `claviger alias list`"]
        }
        var warnings = aliases.map(\.name).filter(differing.contains).map {
            "the key \($0) cannot be restored, because an alias has its name: run `claviger alias remove \($0)`, "
                + "and then this command again"
        }
        let withoutKey = aliases.filter { $0.key.isEmpty && added.contains($0.name) }.map(\.name)
        if !withoutKey.isEmpty {
            warnings.append(
                "these aliases were added, but their keys were not restored: \(withoutKey.joined(separator: ", ")). "
                    + "Point each to a key with `claviger alias set`, or remove it with `claviger alias remove`")
        }
        return warnings
    }

    private func absence(in manifest: BackupManifest, by client: FailoverClient) async -> CommandFailure {
        if let key = part.fullName, let alias = await client.aliasIfVisible(key) {
            let target = alias.key.unlessEmpty.map { " of \($0)" } ?? ""
            return CommandFailure(
                "\(key) is an alias\(target), and backup \(manifest.id) has no key of that name: --key requires a "
                    + "key's own name")
        }
        let subject = part.fullName.map { "key \($0)" } ?? "key of tenant \(part.tenant), and no secret or alias to add"
        return CommandFailure("backup \(manifest.id) has no \(subject): choose another with --backup or --at")
    }

    /// Whether a write may be about a key of the part. The record of an earlier redo names no key.
    private func covers(_ change: LostChange) -> Bool {
        let prefix = "\(inputs.placement)/\(part.tenant)/"
        if change.key.isEmpty { return true }
        return part.key.isEmpty ? change.key.hasPrefix(prefix) : change.key == prefix + part.key
    }

    /// Whether repeating a write can change what is added. A key that only gets destroyed versions back keeps its row.
    private func affects(_ change: LostChange, _ plan: Claviger_V1_RestoredKeys) -> Bool {
        change.redo.contains { step in
            // A revoked name belongs to the placement, which a partial restore does not take back.
            if case .revokeName = step { return false }
            guard let id = step.resourceID else {
                return plan.keys.contains { !$0.added.isEmpty && (change.key.isEmpty || change.key == $0.name) }
            }
            return part.key.isEmpty && id.tenant?.rawValue == part.tenant
                && ResourceCatalog.shipped.kind(id.kind)?.has(.restoredWithTenant) == true
        }
    }

    private static func text(ofNotRepeated changes: [LostChange]) -> String? {
        guard !changes.isEmpty else { return nil }
        return "these later changes of the added secrets are NOT REPEATED, so make them again afterwards:\n"
            + LostChange.briefTable(changes)
    }

    /// Says in which state the versions are added.
    private func text(
        of later: [LostChange], in records: AuditEvidence, after manifest: BackupManifest, by client: FailoverClient
    ) async throws -> String {
        guard inputs.redo else {
            return
                "the added versions get their state from the backup: a later compromise, disable or revocation is lost "
                + "unless you specify --redo and exports of the audit log in --audit"
        }
        let reach = records.reach(after: manifest.time, backup: manifest.id, in: try await client.describeFederation())
        let changes =
            later.isEmpty
            ? "the audit files show no later change to repeat in the period that they cover"
            : "these changes are repeated on the added versions:\n\(LostChange.briefTable(later))"
        return "\(changes)\n\(AuditEvidence.coverageText(reach))"
    }
}
