import Backup
import BackupJobs
import Bytes
import ClientAPI
import Foundation
import ObjectStorage
import Testing

/// On day 100, the share of epoch 1 is due. That of epoch 2 is not due yet, that of epoch 3 opens the newest backup
/// although its date has come, and only an unfinished backup has issued that of epoch 4.
private func schedule(firstHeldBy: [String] = ["ann", "bob"]) -> ShareSchedule {
    let rows: [(epoch: UInt32, wipeDay: Int64, standing: ShareSchedule.Standing)] = [
        (1, 100, .superseded), (2, 101, .superseded), (3, 90, .newest), (4, 90, .unfinished),
    ]
    let entries = rows.map { row in
        var entry = ShareSchedule.Entry(
            epoch: row.epoch, checkValue: hex(row.epoch), lastBackup: date(ofDay: Int64(row.epoch) * 20),
            wipeAfter: date(ofDay: row.wipeDay), heldBy: row.epoch == 1 ? firstHeldBy : ["ann", "bob"])
        entry.standing = row.standing
        return entry
    }
    return ShareSchedule(entries: entries, lastBackup: date(ofDay: 60), now: date(ofDay: 100))
}

private func hex(_ epoch: UInt32) -> String { Hexadecimal.encode(checkValue(ofEpoch: epoch)) }

private func sharesOfAnn(_ files: [ShareFile], _ listed: ShareSchedule = schedule()) -> CustodianShares {
    let own = fingerprint(of: "ann")
    return CustodianShares(of: "ann", currentFingerprint: own, fingerprints: [own], files: files, schedule: listed)
}

@Suite("Which shares a custodian wipes")
struct WipePlanTests {
    struct Row: Sendable {
        var whole: [UInt32]
        var damaged: [UInt32] = []
        var lost: [UInt32] = []
        /// Nil if nothing may be wiped at all.
        var wiped: [UInt32]?
        var missing: [UInt32] = []
    }

    private func file(_ share: EpochShare) -> ShareFile { ShareFile(name: share.name, writtenAt: nil, share: share) }

    private func files(whole: [UInt32], damaged: [UInt32] = []) throws -> [ShareFile] {
        let unusable = try damaged.map { ShareFile(name: try share(ofEpoch: $0).name, writtenAt: nil) }
        return try whole.map { file(try share(ofEpoch: $0)) } + unusable
    }

    @Test(arguments: [
        Row(whole: [1, 2, 3, 4], wiped: [1]), Row(whole: [2, 3], wiped: [1]),
        Row(whole: [2, 3], damaged: [1], wiped: [1]),
        Row(whole: [1, 3], wiped: [1], missing: [2]), Row(whole: [1, 2, 3], damaged: [4], wiped: [1], missing: [4]),
        Row(whole: [1, 3], lost: [2], wiped: [1, 2]), Row(whole: [1, 3], damaged: [2], lost: [2, 2], wiped: [1, 2]),
        Row(whole: [1, 2], wiped: nil, missing: [3]), Row(whole: [1, 2], damaged: [3], wiped: nil, missing: [3]),
        Row(whole: [1], lost: [2], wiped: nil, missing: [2, 3]), Row(whole: [], wiped: nil, missing: [2, 3]),
    ])
    func listedShares(_ row: Row) throws {
        let plan = try WipePlan(sharesOfAnn(files(whole: row.whole, damaged: row.damaged)), lost: row.lost)
        #expect(plan.isBlocked == (row.wiped == nil))
        #expect(plan.entries.map(\.epoch) == row.wiped ?? [])
        #expect(plan.finding.missing == row.missing.map(hex))
    }

    @Test("No share is declared lost that is due, present, of the newest backup or unknown", arguments: [1, 2, 3, 9])
    func refusedLosses(epoch: UInt32) async throws {
        let shares = sharesOfAnn(try files(whole: [2]))
        let text = await failure { try WipePlan(shares, lost: [epoch]) }
        #expect(text.hasPrefix("--lost \(epoch):"))
    }

    @Test func anotherCustodiansShareDoesNotStandInForTheNewest() throws {
        let other = file(try share(ofEpoch: 3, custodian: "bob", holder: "ann"))
        #expect(try WipePlan(sharesOfAnn(files(whole: [1, 2]) + [other]), lost: []).isBlocked)
    }

    @Test(
        "An unlisted share may go only if its date lies before the newest backup, and that backup has its share",
        arguments: [(59, true, true), (60, true, false), (101, true, false), (59, false, false)]
            as [(Int64, Bool, Bool)])
    func unlistedShares(wipeDay: Int64, hasNewest: Bool, isPast: Bool) throws {
        let unlisted = file(try share(ofEpoch: 9, wipeAfter: date(ofDay: wipeDay)))
        let present = try files(whole: hasNewest ? [2, 3] : [2], damaged: [8]) + [unlisted]
        let plan = try WipePlan(sharesOfAnn(present), lost: [])
        #expect(plan.unlisted.map(\.name) == [unlisted.name])
        #expect(plan.pastUnlisted.map(\.name) == (isPast ? [unlisted.name] : []))
        #expect(plan.strays.map(\.checkValue) == [hex(8)])
    }

    @Test func aCopyWipesNoShareThatItDoesNotList() throws {
        let original = file(try share(ofEpoch: 9, wipeAfter: date(ofDay: 59)))
        var shares = sharesOfAnn(try files(whole: [2, 3]) + [original])
        shares.isOfCopy = true
        #expect(try WipePlan(shares, lost: []).pastUnlisted.isEmpty)
    }

    @Test("The share of a source is not due, whether dates or the history order the backups", arguments: [true, false])
    func sharesOfASource(isOrderedByHistory: Bool) {
        var settings = Claviger_V1_BackupSettings()
        settings.isOrderedByHistory = isOrderedByHistory
        settings.lastBackup = date(ofDay: 3)
        for epoch in UInt32(1)...3 {
            var escrow = Claviger_V1_BackupSettings.Escrow()
            (escrow.epoch, escrow.checkValue) = (epoch, .init(checkValue(ofEpoch: epoch)))
            (escrow.lastBackup, escrow.wipeAfter) = (date(ofDay: Int64(epoch)), date(ofDay: 4))
            (escrow.opensSource, escrow.opensNewest, escrow.isNeeded) = (epoch == 2, epoch == 3, epoch >= 2)
            settings.escrows.append(escrow)
        }
        let schedule = ShareSchedule(settings)
        #expect(schedule.entries.map(schedule.isDue) == [true, false, false])
        #expect(schedule.entries.map(schedule.isOfNewestBackup) == [false, false, true])
    }

    @Test(
        "A wipe is confirmed only for the custodian's own share, and only where it was",
        arguments: [
            ("ann", ["ann"], false, .given), (nil, ["ann"], false, .withheld), (nil, ["ann"], true, .given),
            ("bob", ["ann", "bob"], false, .withheld), ("ann", ["bob"], true, .notOwed),
        ] as [(String?, [String], Bool, WipePlan.Confirmation)])
    func confirmations(owner: String?, heldBy: [String], alsoAbsent: Bool, expected: WipePlan.Confirmation) throws {
        let due = try owner.map { [file(try share(ofEpoch: 1, custodian: $0, holder: "ann"))] } ?? []
        let plan = try WipePlan(sharesOfAnn(files(whole: [2, 3]) + due, schedule(firstHeldBy: heldBy)), lost: [])
        #expect(plan.confirmation(of: plan.entries[0], removed: due.map(\.name), alsoAbsent: alsoAbsent) == expected)
    }
}

@Suite("A wipe in a directory")
struct WiperTests {
    private final class Ledger: ShareLedger {
        var confirmed: [String] = []
        var reports: [ShareFinding] = []

        func confirmWipe(of checkValue: String, in placement: String) { confirmed.append(checkValue) }
        func report(_ finding: ShareFinding, in placement: String) { reports.append(finding) }
    }

    private let site: Site
    private let ledger = Ledger()

    init() async throws {
        site = try await Site()
        for epoch: UInt32 in 1...3 { try await site.add(share(ofEpoch: epoch)) }
    }

    private func wipe(
        keeping kept: Set<String> = [], refusal: ObjectStoreError? = nil, alsoUnlisted: Bool = false
    ) async throws -> ShareWiper.Outcome {
        let store = StubbornStore(base: site.store, kept: kept, refusal: refusal)
        let location = ShareLocation(store: store, location: site.location, placement: "eu")
        let shares = sharesOfAnn(try await location.files(of: fingerprint(of: "ann"), openedBy: nil))
        let wiper = ShareWiper(
            shares: shares, location: location, ledger: ledger, alsoAbsent: false, alsoUnlisted: alsoUnlisted, lost: [])
        return try await wiper.run()
    }

    private func names(_ epochs: UInt32...) throws -> [String] { try epochs.map { try share(ofEpoch: $0).name } }

    @Test func removesOnlyTheOwnDueShareAndThenConfirmsIt() async throws {
        let others = try share(ofEpoch: 1, custodian: "bob")
        try await site.add(others)
        let outcome = try await wipe()
        #expect([outcome.confirmed, outcome.present] == [[1], [2, 3]])
        #expect(outcome.problems.isEmpty)
        #expect(ledger.confirmed == [hex(1)])
        #expect(ledger.reports.map(\.present) == [[hex(2), hex(3)]])
        let expected = try names(2, 3) + [others.name]
        #expect(try await site.names() == expected.sorted())
    }

    @Test(arguments: [nil, ObjectStoreError("bucket", "refuses")])
    func aShareThatStaysIsNotConfirmed(refusal: ObjectStoreError?) async throws {
        let outcome = try await wipe(keeping: Set(names(1)), refusal: refusal)
        #expect(ledger.confirmed.isEmpty)
        let cause = refusal?.description ?? "the location still lists it"
        #expect(outcome.problems == ["the share of epoch 1 is not wiped: \(cause)"])
    }

    @Test func theContentOfAFileDecidesAndNotItsName() async throws {
        let (due, newest) = (try share(ofEpoch: 1), try share(ofEpoch: 3))
        try await site.store.put(newest.file(), as: due.name)
        try await site.store.put(due.file(), as: newest.name)
        #expect(try await wipe().confirmed == [1])
        #expect(try await site.names() == names(1, 2))
    }

    @Test func aDamagedNewestShareKeepsAllOthersAndIsReported() async throws {
        try await site.add(share(ofEpoch: 9))
        try await site.damage(share(ofEpoch: 3).name)
        let outcome = try await wipe(alsoUnlisted: true)
        #expect(outcome.problems.count == 2)
        #expect(ledger.confirmed.isEmpty)
        #expect(ledger.reports.map(\.missing) == [[hex(3)]])
        #expect(try await site.names() == names(1, 2, 3, 9))
    }

    @Test func unlistedSharesGoOnlyOnRequest() async throws {
        try await site.add(share(ofEpoch: 8, wipeAfter: date(ofDay: 101)))
        try await site.add(share(ofEpoch: 9))
        #expect(try await wipe().unlisted == [8, 9])
        #expect(try await wipe(alsoUnlisted: true).unlisted == [8])
        #expect(try await site.names() == names(2, 3, 8))
    }
}
