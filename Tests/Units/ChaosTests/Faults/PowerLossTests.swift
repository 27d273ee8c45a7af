import Chaos
import FederationHarness
import FoundationEssentials
import Glibc
import LocalDeployment
import Testing

/// Programs of the system sync files under the library, and lose power.
@Suite(
    .enabled(if: FaultFixture.isPossible, "SKIPPED: no fault library; run 'make build'"),
    .enabled(
        if: PowerLoss.obstacle(in: "/tmp") == nil, "SKIPPED: /tmp keeps no extended attributes; put it on ext4 or XFS"))
struct PowerLossTests {
    @Test func whoDoesNotAskForNotesHasNone() throws {
        let fixture = try FaultFixture()
        #expect(try fixture.fill("store/file", blocks: 2, synced: true) == 0)
        #expect(fixture.noted(of: "store/file") == 0)
        #expect(fixture.page.seen.notedSyncs == 0)
    }

    @Test func whatWasAppendedSinceTheLastSyncIsGone() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        #expect(try fixture.fill("store/log", blocks: 2, synced: true) == 0)
        #expect(fixture.noted(of: "store/log") == 8192)
        #expect(fixture.page.seen.notedSyncs == 1)
        try fixture.append(100, to: "store/log")
        try fixture.append(30, to: "store/never")
        let loss = try PowerLoss(at: fixture.data)
        #expect(loss.cuts.map(\.file) == ["store/log", "store/never"])
        #expect(loss.cuts.map(\.bytes) == [100, 30])
        #expect(loss.text == "not synced and gone: store/log 100 B, store/never 30 B")
        #expect(fixture.length(of: "store/log") == 8192 && fixture.length(of: "store/never") == 0)
        let again = try PowerLoss(at: fixture.data)
        #expect(again.cuts.isEmpty)
        #expect(again.text == "everything was synced")
    }

    @Test func onlySyncsOfFilesBelowTheDataAndOutsideTheAuditLogAreNoted() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        for file in ["store/a", "audit/b", "c"] {
            #expect(try fixture.fill(file, blocks: 1, synced: true) == 0)
        }
        _ = try fixture.run("/usr/bin/sync", "\(fixture.data)/store", "\(fixture.folder)/page")
        #expect(["store/a", "audit/b", "c"].map { fixture.noted(of: $0) } == [4096, 0, 4096])
        #expect(fixture.page.seen.notedSyncs == 2)
        try fixture.append(5, to: "c")
        #expect(try PowerLoss(at: fixture.data).cuts.map(\.file) == ["c"])
        #expect(fixture.length(of: "audit/b") == 4096)
    }

    @Test func theNoteGoesWithTheFileWhenItIsRenamed() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        try fixture.append(16, to: "store/CURRENT")
        #expect(try fixture.fill("store/new", blocks: 1, synced: true) == 0)
        _ = try fixture.run("/usr/bin/mv", "\(fixture.data)/store/new", "\(fixture.data)/store/CURRENT")
        #expect(try PowerLoss(at: fixture.data).cuts.isEmpty)
        #expect(fixture.length(of: "store/CURRENT") == 4096)
    }

    @Test func aShorterFileHasAShorterNote() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        let file = "\(fixture.data)/store/file"
        #expect(try fixture.fill("store/file", blocks: 2, synced: true) == 0)
        _ = try fixture.run("/usr/bin/truncate", "-s", "1000", file)
        _ = try fixture.run("/usr/bin/sync", "--data", file)
        #expect(fixture.noted(of: "store/file") == 1000)
    }

    @Test func aSyncThatFailedIsNotNoted() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        fixture.page.apply(.failing(once: true))
        #expect(try fixture.fill("store/file", blocks: 1, synced: true) == 1)
        #expect(fixture.noted(of: "store/file") == 0)
        #expect(fixture.page.seen.notedSyncs == 0)
    }

    @Test func aSlowSyncThatIsCutOffIsNotNoted() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        #expect(try fixture.fill("store/file", blocks: 1, synced: true) == 0)
        try fixture.append(500, to: "store/file")
        fixture.page.apply(.slow(.seconds(30)))
        let syncing = try DetachedProcess.spawn(
            "/usr/bin/sync", arguments: ["\(fixture.data)/store/file"],
            environment: FaultPage.environment(page: "\(fixture.folder)/page", data: fixture.data), log: "/dev/null")
        while fixture.page.seen.slowSyncs == 0, syncing.status == nil { usleep(5000) }
        syncing.send(SIGKILL)
        syncing.wait()
        #expect(fixture.page.seen.slowSyncs == 1)
        #expect(fixture.noted(of: "store/file") == 4096)
        #expect(try PowerLoss(at: fixture.data).cuts.map(\.bytes) == [500])
    }

    @Test func aSyncOfEverythingCannotBeFollowed() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        _ = try fixture.run("/usr/bin/sync", "--file-system", "\(fixture.data)/audit")
        #expect(fixture.page.seen.unnotedSyncs == 0)
        _ = try fixture.run("/usr/bin/sync", "--file-system", "\(fixture.data)/store")
        #expect(fixture.page.seen.unnotedSyncs == 1)
    }

    @Test func linksAreNotFollowedAndFoldersAre() throws {
        let fixture = try FaultFixture(notesSyncs: true)
        let deep = "\(fixture.data)/store/a/audit"
        try FileManager.default.createDirectory(atPath: deep, withIntermediateDirectories: true)
        try fixture.append(10, to: "store/a/audit/file")
        try fixture.append(10, to: "../outside")
        #expect(symlink("\(fixture.folder)/outside", "\(fixture.data)/store/link") == 0)
        #expect(try PowerLoss(at: fixture.data).cuts.map(\.file) == ["store/a/audit/file"])
        #expect(fixture.length(of: "../outside") == 10)
    }

    @Test func whereNothingCanBeNotedThatIsSaid() {
        #expect(PowerLoss.obstacle(in: "/tmp/none-\(getpid())")?.contains("No such file") == true)
        #expect(PowerLoss.obstacle(in: "/proc")?.contains("keeps no attributes of users") == true)
    }
}
