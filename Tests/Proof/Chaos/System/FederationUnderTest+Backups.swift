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

    func restore(_ placement: String) async throws {
        let (began, lost, holders) = (now, try lostNodes(), nodes(of: placement))
        guard let (backupBegan, backup) = state.withLock({ $0.backups[placement] }), let node = holders.first,
            holders.allSatisfy(lost.contains)
        else { throw TestFailure(placement, "is restored after a backup, when all its holders are wiped") }
        let commands = backups(of: placement)
        try await commands.readmit(lost)
        // Empty holders are ready only after the restore.
        async let started: Void = start(lost)
        let restored = try await commands.restore(at: node, shares: try await commands.release(to: node))
        let restore = RunRecord.Restore(
            placement: placement, backupBegan: backupBegan, index: backup.index, began: began, ended: now)
        state.withLock { $0.restores.append(restore) }
        try await started
        guard restored.backup == backup.backup, restored.keys == backup.keys else {
            throw TestFailure(placement, "got \(restored) from \(backup)")
        }
        try await expectAllVoters()
    }

    func recover(_ placement: String) async throws {
        let (lost, commands) = (try lostNodes(), backups(of: placement))
        try await commands.readmit(lost)
        try await commands.recover()
        try await start(lost)
        try await expectAllVoters()
    }

    private func lostNodes() throws -> [String] {
        try state.withLock { $0.wiped }.sorted().filter { try processes[$0].pid == nil }
    }

    private func expectAllVoters() async throws {
        try await retrying("the emptied nodes do not vote again") { try await checkTopology() }
    }
}
