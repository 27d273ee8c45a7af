package import FederationHarness
import Synchronization
import TestSupport
import Topology

/// Backups, and the ways back after disks were lost for good.
extension FederationUnderTest {
    package var restores: [RunRecord.Restore] { state.withLock { $0.restores } }

    func backups(of placement: String) -> BackupOperator {
        BackupOperator(placement, of: topology, folder: folder) { [self] in
            try await claviger($0 + ($0.contains("keygen") ? [] : federationOptions))
        }
    }

    func backUp(_ placement: String) async throws {
        let began = now
        let backup = try await backups(of: placement).backUp()
        state.withLock { $0.backups[placement] = (began, backup) }
        clock.tell(.note, "the backup of \(placement) has \(backup.keys) keys, up to entry \(backup.index)", nodes: [])
    }

    func restore(_ placement: String, operators: Int) async throws {
        let (began, lost, holders) = (now, try lostNodes(), nodes(of: placement))
        guard let (backupBegan, backup) = state.withLock({ $0.backups[placement] }), !holders.isEmpty,
            holders.allSatisfy(lost.contains)
        else { throw TestFailure(placement, "is restored after a backup, when all its holders are wiped") }
        let commands = backups(of: placement)
        try await commands.readmit(lost)
        // Empty holders are ready only after the restore.
        async let started: Void = start(lost)
        var shares: [String: [String]] = [:]
        for node in holders.prefix(operators) { shares[node] = try await commands.release(to: node) }
        for (node, files) in shares { try await commands.awaitRestorable(at: node, shares: files) }
        // Every holder runs by now, and none has a key.
        try await consultDoctor(expecting: ["serving"], since: now)
        let restored = try await retrying("no restore") { try await race(placement, with: shares) }
        let restore = RunRecord.Restore(
            placement: placement, backupBegan: backupBegan, index: backup.index, began: began, ended: now)
        state.withLock { $0.restores.append(restore) }
        try await started
        guard restored.backup == backup.backup, restored.keys == backup.keys else {
            throw TestFailure(placement, "got \(restored) from \(backup)")
        }
        try await expectAllVoters()
    }

    /// Restores at all these holders at once. Throws unless one succeeds.
    ///
    /// - Parameter shares: the files that were released to each holder.
    private func race(_ placement: String, with shares: [String: [String]]) async throws -> BackupOperator.Restored {
        let commands = backups(of: placement)
        let outcomes = await withTaskGroup(of: (String, Result<BackupOperator.Restored, any Error>).self) { group in
            for (node, files) in shares {
                group.addTask {
                    do {
                        let restored = try await commands.restoreOnce(at: node, shares: files)
                        return (node, .success(restored))
                    } catch {
                        return (node, .failure(error))
                    }
                }
            }
            return await group.reduce(into: [String: Result<BackupOperator.Restored, any Error>]()) { $0[$1.0] = $1.1 }
        }
        let refusals = outcomes.compactMap { node, outcome in
            if case .failure(let error) = outcome { "the restore at \(node) has failed: \(error)" } else { nil }
        }
        for refusal in refusals { clock.tell(.note, refusal, nodes: []) }
        let winners = outcomes.compactMapValues { try? $0.get() }
        state.withLock { $0.operations.races.append(.init(placement: placement, winners: winners.keys.sorted())) }
        guard let restored = winners.values.first else { throw TestFailure(refusals.joined(separator: "; ")) }
        return restored
    }

    func recover(_ placement: String) async throws {
        let commands = backups(of: placement)
        let emptied = try lostNodes()
        let fenced = try nodes(of: placement).filter { try processes[$0].pid == nil && !emptied.contains($0) }
        try await commands.readmit(emptied + fenced)
        try await commands.recover()
        let fences = fenced.map { RunRecord.Affected(name: $0, from: now, until: .max) }
        state.withLock { $0.operations.fences += fences }
        try await start(emptied)
        if fenced.isEmpty { try await expectAllVoters() }
    }

    /// Runs the fenced nodes with their old disks for a while, and then with empty ones.
    func reviveFencedNodes(for stay: Duration) async throws {
        let fenced = operations.fences.filter { $0.until == .max }.map(\.name)
        guard !fenced.isEmpty else { throw TestFailure("no fenced node has kept its disk") }
        // A fenced node never becomes ready.
        try await start(fenced) { RunningFederation.isLive($0) }
        try await Task.sleep(for: stay)
        try await consultDoctor(expecting: ["membership"], since: now)
        try await kill(fenced)
        try await wipe(fenced)
        let end = now
        state.withLock { state in
            for index in state.operations.fences.indices where state.operations.fences[index].until == .max {
                state.operations.fences[index].until = end
            }
        }
        try await start(fenced)
        try await expectAllVoters()
    }

    private func lostNodes() throws -> [String] {
        try state.withLock { $0.wiped }.sorted().filter { try processes[$0].pid == nil }
    }

    private func expectAllVoters() async throws {
        try await retrying("the emptied nodes do not vote again") { try await checkTopology() }
    }
}
