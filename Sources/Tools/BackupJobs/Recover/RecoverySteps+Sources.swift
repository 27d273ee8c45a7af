import Administration
package import Backup
import ClientAPI
package import KeyModel
import NIOCore
import ObjectStorage
import RecoveryPlanning
import SwiftProtobuf

/// The steps that read a remnant or a backup.
extension RecoverySteps {
    func note(_ backup: SourceName, of placement: String) async throws {
        try await withFiles(of: backup, in: placement) { files in
            if case .backup(_, let manifest, _) = files { try await client.noteBackup(manifest, of: placement) }
        }
    }

    func merge(_ source: SourceName, into placement: String, isRehearsal: Bool) async throws -> StepResult {
        let report = try await atHolder(of: placement, for: source) { transfer, files in
            try await explainingDamage(of: files, isBase: false) {
                try await transfer.merge(files, takingSecrets: inputs.takenSecrets, isRehearsal: isRehearsal)
            }
        }
        return isRehearsal ? StepResult(details: report.text) : StepResult(merge: report)
    }

    func discard(_ source: SourceName, of placement: String, isRehearsal: Bool) async throws -> StepResult {
        let isAtHand = facts(of: placement)?.sources.contains { $0.name == source && $0.state != .broken } == true
        let report: MergeReport
        if isAtHand, isRehearsal, let listing = try await listing(of: source, in: placement) {
            report = listing
        } else if isAtHand {
            report = try await atHolder(of: placement, for: source) { transfer, files in
                try await transfer.discard(source, files: files, isRehearsal: isRehearsal)
            }
        } else {
            let transfer = transfer(to: try holders(of: placement, for: source)[0], of: placement)
            report = try await waitingForPeople(of: placement) {
                try await transfer.discard(source, files: nil, isRehearsal: isRehearsal)
            }
        }
        return StepResult(details: isRehearsal ? report.text : "")
    }

    /// What a discard gives up, from the first holder that can open the source. Nil if none can.
    private func listing(of source: SourceName, in placement: String) async throws -> MergeReport? {
        try await withFiles(of: source, in: placement) { files in
            for node in try holders(of: placement, for: source) {
                let report = try await transfer(to: node, of: placement).discard(
                    source, files: files, isRehearsal: true)
                if report.unreadable == nil { return report }
            }
            return nil
        }
    }

    func restore(_ placement: String, from source: SourceName, replaces: Bool, isRehearsal: Bool) async throws
        -> StepResult
    {
        let evidence = try collector.evidence(of: placement)
        return try await atHolder(of: placement, for: source) { transfer, files in
            var options = Claviger_V1_StartRestoreRequest()
            options.redo = true
            options.replace = replaces
            options.asCopy = inputs.succession == .copy
            options.rehearsal = true
            var saved: BackupManifest?
            if case .backup(let archive, let file, _) = files {
                let manifest = try BackupManifest(file: file)
                if inputs.orders.base == nil { try await checkNoDamageFollows(manifest, in: archive) }
                options.generation = try await archive.nextGeneration(after: manifest)
                saved = manifest
            }
            let found = try await explainingDamage(of: files, isBase: true) {
                try await transfer.restore(files, as: options)
            }
            if found.federation?.isOfOtherFederation == true, inputs.succession == nil {
                throw StepWaits(need: .copyOrOriginal(placement))
            }
            options.skipPolicies = found.federation.map(evidence.changedFederationPolicies(after:)) ?? []
            guard isRehearsal else {
                options.rehearsal = false
                _ = try await transfer.restore(files, as: options)
                return StepResult(details: source.isRemnant ? "" : "remove the released shares when all is done")
            }
            let skipped = options.skipPolicies.map {
                "the federation's policy \($0) has changed since, and is left out"
            }
            let lines = [found.protections?.text, found.federation?.text].compactMap(\.self) + skipped
            var result = StepResult(details: lines.joined(separator: "\n"))
            guard let saved, !evidence.files.isEmpty else { return result }
            let directory = found.federation?.trail ?? Trail()
            result.add(
                try await LossReport(
                    evidence, after: saved.origin, beside: saved.history, restoring: directory, redoes: true, client))
            return result
        }
    }

    func startEmpty(_ placement: String) async throws {
        // Two operators choose the same voter, so that neither finds the other's claim in the way.
        guard let voter = facts(of: placement)?.holders.min() else {
            throw StepComesTooEarly(description: "\(placement) has no voter")
        }
        try await client.startEmpty(placement, at: voter, timeout: inputs.timeout)
    }

    /// Only the operator may settle for an older backup.
    private func checkNoDamageFollows(_ manifest: BackupManifest, in archive: BackupArchive) async throws {
        let catalog = try await archive.catalog()
        let later = catalog.ids(after: manifest.id)
        guard let damage = catalog.damaged.last(where: { later.contains($0.id) }) else { return }
        throw CommandFailure(
            "backup \(damage.id) is damaged, and may be newer: put an intact copy of it there, or do without it by "
                + "'claviger recover \(manifest.placement) --from \(manifest.id)'")
    }

    // MARK: Reaching a source

    private func facts(of placement: String) -> DisasterFacts.Placement? {
        picture.facts.placements.first { $0.name == placement }
    }

    /// The voters that can take the source, the best first: where shares were released to, or where the remnant is.
    private func holders(of placement: String, for source: SourceName) throws -> [String] {
        let members = picture.facts.nodes.filter { $0.state == .member }.map(\.name)
        let group = facts(of: placement)?.group
        let voters = (group?.hasMajority == true ? group?.working : facts(of: placement)?.holders) ?? []
        let all = (voters.sorted() + (facts(of: placement)?.holders.filter { !voters.contains($0) } ?? []))
            .filter(members.contains)
        guard !all.isEmpty else { throw StepComesTooEarly(description: "no voter of \(placement) answers") }
        return all.filter { $0 == source.node } + all.filter { $0 != source.node }
    }

    private func transfer(to node: String, of placement: String) -> SourceTransfer {
        SourceTransfer(client, placement: placement, node: node, approvals: inputs.approvals, timeout: inputs.timeout)
    }

    /// Runs the body at the holder that is best able to open the source. Shares open it only at the node that they
    /// were released to, and a holder may also have its epoch keys still.
    private func atHolder<Value>(
        of placement: String, for source: SourceName, _ body: (SourceTransfer, SourceFiles) async throws -> Value
    ) async throws -> Value {
        let holders = try holders(of: placement, for: source)
        return try await withFiles(of: source, in: placement) { files in
            guard case .backup(let archive, let file, let given) = files else {
                return try await waitingForPeople(of: placement) {
                    try await body(transfer(to: holders[0], of: placement), files)
                }
            }
            let manifest = try BackupManifest(file: file)
            let keys = given.isEmpty ? [:] : try await releaseKeys(of: holders, in: placement)
            let sorting = ShareSorting(inputs.shares, for: manifest, voters: keys)
            let node = sorting.best(of: holders) ?? holders[0]
            let usable = SourceFiles.backup(archive, manifest: file, shares: sorting.shares(at: node))
            do {
                return try await waitingForPeople(of: placement) {
                    try await body(transfer(to: node, of: placement), usable)
                }
            } catch SourceObstacle.shares(let required) {
                throw StepWaits(
                    need: .shares(
                        placement, backup: source.id, node: node, required: required, faults: sorting.faults(at: node)))
            }
        }
    }

    /// The nodes by the names that shares have for their recipients.
    private func releaseKeys(of nodes: [String], in placement: String) async throws -> [String: String] {
        let request = Claviger_V1_BackupSettingsRequest.with { $0.placement = placement }
        var names: [String: String] = [:]
        for node in nodes {
            let key: Claviger_V1_ReleaseKey = try await client.call(
                .getReleaseKey, request, node: node, placement: placement, timeout: .seconds(5))
            names[BackupCipher.name(of: Array(key.publicKey))] = node
        }
        return names
    }

    /// Adds the ways on to the failure of a step whose backup lacks chunks.
    private func explainingDamage<Value>(
        of files: SourceFiles, isBase: Bool, _ body: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await body()
        } catch let failure as CommandFailure {
            guard case .backup(let archive, let file, _) = files, let manifest = try? BackupManifest(file: file),
                try await !archive.lacking(manifest.chunks).isEmpty
            else { throw failure }
            let older = isBase ? collector.backup(before: manifest.id, of: manifest.placement) : nil
            let way = older == nil ? "give the backup up" : "go on from the backup before it"
            let options = (older.map { "--from \($0) " } ?? "") + "--discard \(manifest.id)"
            throw CommandFailure(
                "\(failure): put an intact copy of it there, or \(way) by 'claviger recover \(manifest.placement) "
                    + "\(options)'")
        }
    }

    private func waitingForPeople<Value>(of placement: String, _ body: () async throws -> Value) async throws -> Value {
        do {
            return try await body()
        } catch SourceObstacle.approvals(let detail, let request) {
            guard let request else { throw StepWaits(need: .approvals(placement, detail: detail)) }
            throw try waiting(forApproversOf: placement, toSign: request, detail: detail)
        }
    }

    private func withFiles<Value>(
        of source: SourceName, in placement: String, _ body: (SourceFiles) async throws -> Value
    ) async throws -> Value {
        guard !source.isRemnant else { return try await body(.remnant(source)) }
        guard let location = collector.location(ofBackup: source.id, of: placement) else {
            throw StepWaits(need: .source(placement, source))
        }
        return try await BackupArchive.using(location, placement: placement) { archive in
            let (manifest, file) = try await archive.manifest(source.id)
            let shares = inputs.shares.flatMap(\.shares).filter { manifest.epochs.contains($0.label.epoch) }
            return try await body(.backup(archive, manifest: file, shares: shares))
        }
    }
}

extension BackupManifest {
    /// What the manifest tells of the backup's history.
    package var history: KnownHistory { KnownHistory(trail: trail ?? Trail()) }

    /// The state that a placement goes back to with this backup.
    package var origin: Restoration.Origin {
        let position = HistoryPosition(generation: generation ?? 0, term: term, index: index)
        return Restoration.Origin(backup: id, group: group, position: position, time: time)
    }
}
