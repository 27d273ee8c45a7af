import KeyModel
import RecoveryOperations
import Testing

@Suite("Which shares a placement needs")
struct BackupStatusTests {
    private func escrow(_ epoch: UInt8, at time: Int64, isRestored: Bool = false) -> EpochEscrow {
        var escrow = EpochEscrow(checkValue: [epoch], epoch: EpochNumber(UInt32(epoch)))
        escrow.lastBackupAt = time
        escrow.isRestored = isRestored
        return escrow
    }

    private func needed(_ escrows: [EpochEscrow], newest: UInt8, at time: Int64) -> [Bool] {
        var settings = BackupSettings()
        settings.lastBackupAt = time
        settings.newest = NewestBackup(position: .init(generation: 0, term: 1, index: 1), epochKeys: [[newest]])
        return escrows.map(BackupStatus(settings, escrows: escrows, featureLevel: FeatureLevel.safeRestores).isNeeded)
    }

    @Test("Those of the newest backup and of later epochs are needed, whatever their dates")
    func byHistory() {
        let escrows = [escrow(9, at: 900, isRestored: true), escrow(1, at: 900), escrow(2, at: 5), escrow(3, at: 1)]
        #expect(needed(escrows, newest: 2, at: 50) == [false, false, true, true])
    }

    @Test("Those of a source are needed, and a copy lists none of its original's")
    func sourcesAndCopies() {
        var escrows = [escrow(1, at: 1, isRestored: true), escrow(2, at: 2, isRestored: true), escrow(3, at: 3)]
        for place in escrows.indices { escrows[place].shares = [ShareWipe(custodian: "ann")] }
        var settings = BackupSettings()
        settings.newest = NewestBackup(position: .init(generation: 1, term: 1, index: 1), epochKeys: [[3]])
        var source = MergeSource(SourceName(backup: "B"), digest: [], end: nil)
        source.epochKeys = [.init(number: EpochNumber(2), checkValue: [2])]
        let status = BackupStatus(settings, escrows: escrows, featureLevel: FeatureLevel.highest, sources: [source])
        #expect(escrows.map(status.isNeeded) == [false, true, true])
        #expect(escrows.map(status.expectsWipe) == [true, false, true])
        let copy = BackupStatus(settings, escrows: escrows, featureLevel: FeatureLevel.highest, isCopy: true)
        #expect(copy.escrows == [escrows[2]])
        #expect(escrows.map(copy.expectsWipe) == [false, false, true])
    }

    @Test("Those of a restored backup are needed, though it has only the backup before it on record")
    func afterRestore() {
        let escrows = [1, 2, 3].map { escrow($0, at: Int64($0), isRestored: true) }
        #expect(needed(escrows, newest: 2, at: 2) == [false, true, true])
    }
}
