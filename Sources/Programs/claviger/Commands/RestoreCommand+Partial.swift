import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import KeyModel
import ProgramSupport
import SwiftProtobuf

/// `claviger restore --key` and `--tenant`
extension RestoreCommand {
    /// A tenant, or one of its keys.
    struct Part {
        let tenant: String
        /// The third part of the key's name; empty for all keys.
        let key: String
    }

    private struct PartResult: Encodable {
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
    }

    private static let noteOnReturnedVersions =
        "a version that is brought back works as it did before its destruction was scheduled"

    /// Nil for the whole placement.
    func part() throws -> Part? {
        guard key == nil || tenant == nil else { throw ValidationError("specify at most one of --key and --tenant") }
        let prefix = placement.name + "/"
        if let key {
            guard let name = try? KeyName(parsing: key), key.hasPrefix(prefix) else {
                throw ValidationError("--key requires the full name of a key, as \(prefix)TENANT/KEY")
            }
            return Part(tenant: name.tenant.rawValue, key: name.key)
        }
        guard let tenant else { return nil }
        guard let name = try? TenantName(String(tenant.dropFirst(tenant.hasPrefix(prefix) ? prefix.count : 0))) else {
            throw ValidationError("--tenant requires the name of a tenant, as TENANT or \(prefix)TENANT")
        }
        return Part(tenant: name.rawValue, key: "")
    }

    func restore(_ part: Part) async throws {
        let shares = try released.read()
        let records = try await evidence.read(placement: placement.name, for: federation)
        if redo { try PlacementOpening.check(records) }
        let choice = try choice()
        let result = try await choice.source.use { archive in
            let (manifest, file, _) = try await choice.choose(in: archive, for: await federation.backupOwner())
            return try await federation.use { client in
                let transfer = RestoreTransfer(client, archive, timeout: federation.transferTimeout)
                var options = Claviger_V1_StartRestoreRequest()
                options.tenant = part.tenant
                options.key = part.key
                let lost = records.changes(after: manifest.origin, beside: manifest.history)
                let later = lost.filter { $0.repeatable && covers($0, part) }
                options.changes = later.flatMap(\.redo).map(\.text)
                options.rehearsal = true
                let plan = try await transfer.restorePart(file, shares: shares, node: released.node, as: options)
                guard !plan.restored.keys.isEmpty || !plan.restored.resources.isEmpty else {
                    throw await absence(of: part, in: manifest, by: client)
                }
                var result = PartResult(
                    backup: manifest.id, time: Timestamp.text(manifest.time),
                    keys: RestoredKeyRow.sorted(plan.restored.keys),
                    resources: RestoredResourceRow.sorted(plan.restored.resources),
                    missingApprovals: plan.missingApprovals,
                    later: later.filter { affects($0, plan.restored, of: part) })
                guard result.isChanged else { return result }
                let secrets = Set(result.resources.compactMap { $0.addedSecret(in: placement.name) })
                result.notRepeated = lost.filter { !$0.repeatable && $0.changesSecret && secrets.contains($0.key) }
                let lines = [
                    "backup \(manifest.id) of \(result.time ?? "-") would restore:", result.table,
                    try await text(of: result.later, in: records, after: manifest, by: client),
                    Self.text(ofNotRepeated: result.notRepeated),
                    result.keys.contains { !$0.returned.isEmpty } ? Self.noteOnReturnedVersions : nil,
                    Self.text(ofMissingApprovals: plan.missingApprovals),
                ]
                guard try consent.isGiven(to: "Restore", after: lines.compactMap(\.self).joined(separator: "\n")) else {
                    return result
                }
                options.rehearsal = false
                let done = try await transfer.restorePart(file, shares: shares, node: released.node, as: options)
                result.keys = RestoredKeyRow.sorted(done.restored.keys)
                result.resources = RestoredResourceRow.sorted(done.restored.resources)
                result.restored = result.isChanged
                result.missingApprovals = 0
                return result
            }
        }
        let warnings = try? await federation.use { await aliasWarnings(about: result, of: part, by: $0) }
        defer { for warning in warnings ?? [] { Console.complain("warning: \(warning)") } }
        try report(result)
    }

    private func absence(of part: Part, in manifest: BackupManifest, by client: FailoverClient) async -> CommandFailure
    {
        if let key, let alias = await client.aliasIfVisible(key) {
            let target = alias.key.unlessEmpty.map { " of \($0)" } ?? ""
            return CommandFailure(
                "\(key) is an alias\(target), and backup \(manifest.id) has no key of that name: --key requires a "
                    + "key's own name")
        }
        let subject = key.map { "key \($0)" } ?? "key of tenant \(part.tenant), and no secret or alias to add"
        return CommandFailure("backup \(manifest.id) has no \(subject): choose another with --backup or --at")
    }

    /// Names the aliases that keep a key from being restored, and those that were added without their key.
    private func aliasWarnings(about result: PartResult, of part: Part, by client: FailoverClient) async -> [String] {
        let differing = Set(result.keys.filter { !$0.differing.isEmpty }.map(\.name))
        let addedAliases = result.resources.filter { result.restored && $0.added && $0.kind == "alias" }
        let added = Set(addedAliases.map { "\(placement.name)/\($0.name)" })
        guard !differing.isEmpty || !added.isEmpty else { return [] }
        guard let aliases = try? await client.listAliases(prefix: "\(placement.name)/\(part.tenant)/") else {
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

    /// Whether a write may be about a key of the part. The record of an earlier redo names no key.
    private func covers(_ change: LostChange, _ part: Part) -> Bool {
        let prefix = "\(placement.name)/\(part.tenant)/"
        return change.key.isEmpty || (part.key.isEmpty ? change.key.hasPrefix(prefix) : change.key == prefix + part.key)
    }

    /// Whether repeating a write can change what is added. A key that only gets destroyed versions back keeps its row.
    private func affects(_ change: LostChange, _ plan: Claviger_V1_RestoredKeys, of part: Part) -> Bool {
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
        guard redo else {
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

    /// Fails where the backup brings nothing back although the placement lacks some of its versions, and where a
    /// mount or a secret is left out.
    private func report(_ result: PartResult) throws {
        let versions = result.keys.reduce(0) { $0 + $1.added.count + $1.returned.count }
        let lacksVersions = result.keys.contains { !$0.goneForGood.isEmpty || !$0.differing.isEmpty }
        let isInVain = !result.isChanged && (lacksVersions || !result.resources.isEmpty)
        let table = result.table
        let others = RestoredResourceRow.counts(result.resources)
        let counts = (versions == 0 && !others.isEmpty ? [] : [versions.counted("version")]) + others
        let leftOut = result.resources.count { $0.obstacle != nil }
        let text =
            if result.restored {
                "\(table)\nrestored \(counts.joined(separator: ", ")) from backup \(result.backup)"
            } else if result.isChanged {
                "nothing was changed"
            } else if isInVain {
                "\(table)\nnothing was changed: backup \(result.backup) cannot restore the versions that the placement "
                    + "lacks"
            } else {
                "nothing was changed: the placement already has all of these versions"
            }
        try federation.output.item(result, text: text)
        if leftOut > 0 {
            Console.complain(
                "\(leftOut.counted("resource is", "resources are")) left out, for the reason in the column ADDED: "
                    + "write missing versions anew; if it names a mount, add or remove that, and run this command again"
            )
        }
        if isInVain || leftOut > 0 { throw ExitCode.failure }
    }
}

/// What became of the versions that a backup has of one key.
private struct RestoredKeyRow: Encodable {
    let name: String
    let added: [UInt32]
    let returned: [UInt32]
    let goneForGood: [UInt32]
    let differing: [UInt32]
    let present: [UInt32]
    let grants: UInt32
    let omittedGrants: UInt32

    var isChanged: Bool { !added.isEmpty || !returned.isEmpty }

    static func sorted(_ keys: [Claviger_V1_RestoredKeys.Key]) -> [RestoredKeyRow] {
        keys.sorted { $0.name < $1.name }.map {
            RestoredKeyRow(
                name: $0.name, added: $0.added, returned: $0.returned, goneForGood: $0.goneForGood,
                differing: $0.differing, present: $0.present, grants: $0.grants, omittedGrants: $0.omittedGrants)
        }
    }

    /// Leaves out the keys that the placement has whole.
    static func text(_ keys: [RestoredKeyRow]) -> String {
        let shown = keys.filter { $0.isChanged || !$0.goneForGood.isEmpty || !$0.differing.isEmpty }
        let rows = shown.map { key in
            let omitted = key.omittedGrants == 0 ? "" : ", and \(key.omittedGrants) to create again"
            return [key.name] + [key.added, key.returned, key.goneForGood, key.differing, key.present].map(ranges)
                + ["\(key.grants)\(omitted)"]
        }
        let titles = ["key", "added", "brought back", "gone for good", "differs", "present", "grants added"]
        let rest = keys.count - shown.count
        return Output.table(titles, rows)
            + (rest == 0 ? "" : "\n\(rest.counted("other key is", "other keys are")) already complete")
    }

    /// As `1-3,7`.
    private static func ranges(_ numbers: [UInt32]) -> String {
        var runs: [ClosedRange<UInt32>] = []
        for number in numbers {
            if let last = runs.last, number > last.upperBound, number - last.upperBound == 1 {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let texts = runs.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        return texts.isEmpty ? "-" : texts.joined(separator: ",")
    }
}
