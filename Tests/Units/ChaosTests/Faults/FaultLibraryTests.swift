import Chaos
import FederationHarness
import FoundationEssentials
import Glibc
import TestSupport
import Testing

/// Programs of the system run with the library, as nodes do.
@Suite(.enabled(if: FaultFixture.isPossible, "SKIPPED: no fault library; run 'make build'"))
struct FaultLibraryTests {
    @Test func withoutAPageEverythingIsAsItIs() throws {
        let fixture = try FaultFixture()
        var variables = FaultPage.environment(page: "", data: fixture.data)
        let date = try fixture.run("/usr/bin/date", "+%s", variables: variables)
        let shown = try #require(Int(date.text.trimmingSuffix))
        #expect(abs(shown - time(nil)) <= 60)
        #expect(fixture.page.seen.processes == 0)
        variables["CLAVIGER_FAULTS"] = "\(fixture.folder)/none"
        let mistaken = try fixture.run("/usr/bin/true", variables: variables)
        #expect(mistaken.code == 0)
        #expect(mistaken.text.contains("/none cannot be opened; no faults"))
    }

    @Test func syncsBelowTheDataTakeLonger() throws {
        let fixture = try FaultFixture()
        fixture.page.apply(.slow(.milliseconds(300)))
        let began = ContinuousClock.now
        let code = try fixture.fill("store/file", blocks: 2, synced: true)
        #expect(code == 0)
        #expect(ContinuousClock.now - began >= .milliseconds(300))
        #expect(fixture.page.seen.slowSyncs == 1)
        #expect(try fixture.run("/usr/bin/sync", "\(fixture.folder)/page").code == 0)
        #expect(fixture.page.seen.slowSyncs == 1)
    }

    @Test func aSyncFailsOnceOrAlways() throws {
        let fixture = try FaultFixture()
        let file = "\(fixture.data)/audit/file"
        #expect(try fixture.fill("audit/file", blocks: 1) == 0)
        fixture.page.apply(.failing(once: true))
        let first = try fixture.run("/usr/bin/sync", "--data", file)
        #expect(first.code == 1)
        #expect(first.text.contains("Input/output error"))
        #expect(try fixture.run("/usr/bin/sync", file).code == 0)
        fixture.page.apply(.failing(once: false))
        for _ in 0..<2 {
            #expect(try fixture.run("/usr/bin/sync", "\(fixture.data)/audit").code == 1)
        }
        #expect(fixture.page.seen.failedSyncs == 3)
        fixture.page.reset()
        #expect(try fixture.run("/usr/bin/sync", file).code == 0)
    }

    @Test func aFullAreaTakesWhatFitsAndNoMore() throws {
        let fixture = try FaultFixture()
        fixture.page.apply(.space(.store, bytes: 10_000))
        #expect(try fixture.fill("store/file", blocks: 10) == 1)
        #expect(fixture.length(of: "store/file") == 10_000)
        #expect(fixture.page.space(of: .store) == 0)
        #expect(fixture.page.seen.refusedWrites == 1)
        #expect(try fixture.fill("audit/file", blocks: 10) == 0)
        #expect(try fixture.fill("store/file", blocks: 2) == 0)
        fixture.page.apply(.space(.store, bytes: 1 << 20))
        #expect(try fixture.fill("store/file", blocks: 10) == 0)
        #expect(fixture.page.space(of: .store) == 1 << 20 - 30_960)
    }

    @Test func whatIsRemovedIsGivenBack() throws {
        let fixture = try FaultFixture()
        for file in ["a", "b", "c", "d"] {
            #expect(try fixture.fill("store/\(file)", blocks: 2) == 0)
        }
        fixture.page.apply(.space(.all, bytes: 0))
        _ = try fixture.run("/usr/bin/rm", "\(fixture.data)/store/a")
        #expect(fixture.page.space(of: .all) == 8192)
        _ = try fixture.run("/usr/bin/mv", "\(fixture.data)/store/b", "\(fixture.data)/store/c")
        #expect(fixture.page.space(of: .all) == 16_384)
        _ = try fixture.run("/usr/bin/truncate", "-s", "1000", "\(fixture.data)/store/d")
        #expect(fixture.page.space(of: .all) == 16_384 + 7192)
        #expect(try fixture.run("/usr/bin/truncate", "-s", "1000000", "\(fixture.data)/store/d").code == 1)
        #expect(try fixture.run("/usr/bin/fallocate", "-l", "1000000", "\(fixture.data)/store/e").code == 1)
        #expect(fixture.page.space(of: .all) == 16_384 + 7192)
    }

    @Test func whatIsLeftIsShownAsFree() throws {
        let fixture = try FaultFixture()
        fixture.page.apply(.space(.audit, bytes: 1 << 20))
        let audit = try fixture.run("/usr/bin/stat", "-f", "-c", "%a %S", "\(fixture.data)/audit")
        let numbers = audit.text.trimmingSuffix.split(separator: " ").compactMap { Int($0) }
        #expect(numbers.count == 2 && numbers.reduce(1, *) == 1 << 20)
        #expect(try fixture.run("/usr/bin/stat", "-f", "-c", "%a %S", "\(fixture.data)/store").text != audit.text)
    }

    @Test(arguments: [600, -600, 40 * 86_400, -40 * 86_400])
    func theWallClockStepsAndWaitsStay(step: Int) throws {
        let fixture = try FaultFixture()
        fixture.page.stepClock(by: .seconds(step))
        let before = time(nil)
        let began = ContinuousClock.now
        let date = try fixture.run("/bin/sh", "-c", "sleep 0.3; date +%s")
        #expect(ContinuousClock.now - began >= .milliseconds(300))
        let shown = try #require(Int(date.text.trimmingSuffix))
        #expect(shown - step >= before && shown - step <= time(nil))
    }

    @Test func waitsAreByTheProcessesOwnClock() throws {
        let fixture = try FaultFixture()
        fixture.page.setClockRate(0.5)
        usleep(25_000)
        let began = ContinuousClock.now
        _ = try fixture.run("/usr/bin/sleep", "0.3")
        #expect(ContinuousClock.now - began >= .milliseconds(600))
        fixture.page.setClockRate(100)
        usleep(25_000)
        let fast = ContinuousClock.now
        _ = try fixture.run("/usr/bin/sleep", "60")
        #expect(ContinuousClock.now - fast < .seconds(30))
        let date = try fixture.run("/usr/bin/date", "+%s")
        let shown = try #require(Int(date.text.trimmingSuffix))
        #expect(shown >= time(nil) + 30)
    }
}

extension String {
    /// The text without its last newline.
    fileprivate var trimmingSuffix: String { hasSuffix("\n") ? String(dropLast()) : self }
}
