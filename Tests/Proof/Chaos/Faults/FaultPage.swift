import CFaultPage
import CoreFoundation
package import FederationHarness
import Files
import Glibc
import Synchronization
package import TestSupport

/// Faults of one node's disk and clocks, which can be changed while it runs. They are in a file that this process and
/// the node have mapped, where libclaviger-faults.so reads them.
///
/// A restarted node keeps the faults of its page, and its monotonic clocks go on.
package final class FaultPage: Sendable {
    // SAFETY: stays mapped until the last reference is gone; all fields are read and changed by the atomic functions of
    // CFaultPage, changes with `changing` held.
    nonisolated(unsafe) private let page: UnsafeMutablePointer<claviger_fault_page>
    private let changing = Mutex(())

    /// Makes the file, without faults. With `notesSyncs` the node notes how much of each file is synced, for losses of
    /// power, which makes syncs a little slower. Throws if the file exists or cannot be made.
    package init(creating path: String, notesSyncs: Bool = false) throws(TestFailure) {
        let file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw TestFailure(path, "cannot be made: \(SystemError.phrase)") }
        defer { close(file) }
        let size = Int(CLAVIGER_FAULT_PAGE_BYTES)
        guard ftruncate(file, size) == 0 else { throw TestFailure(path, "cannot be made: \(SystemError.phrase)") }
        guard let mapped = mmap(nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0), mapped != MAP_FAILED else {
            throw TestFailure(path, "cannot be mapped: \(SystemError.phrase)")
        }
        page = mapped.bindMemory(to: claviger_fault_page.self, capacity: 1)
        var fresh = claviger_fault_page()
        fresh.space = (-1, -1, -1)
        fresh.origins = (
            MachineClock.origin(of: CLOCK_REALTIME), MachineClock.origin(of: CLOCK_MONOTONIC_RAW),
            MachineClock.origin(of: CLOCK_BOOTTIME), MachineClock.origin(of: CLOCK_TAI)
        )
        fresh.clocks = (Self.trueClocks, Self.trueClocks)
        fresh.magic = UInt64(CLAVIGER_FAULT_PAGE_MAGIC)
        page.initialize(to: fresh)
        if notesSyncs { claviger_note_syncs(page) }
    }

    deinit { munmap(page, Int(CLAVIGER_FAULT_PAGE_BYTES)) }

    /// Sets a fault of the disk, in place of an earlier one of its kind. `slow(.zero)` and `space(area, bytes: -1)`
    /// undo theirs; `resetDisk` undoes all.
    package func apply(_ fault: DiskFault) {
        changing.withLock { _ in
            switch fault {
            case .slow(let delay):
                claviger_set_sync_delay(page, max(0, RunTime.nanoseconds(delay, atMost: Self.farthest)))
            case .failing(let once): claviger_set_sync_failures(page, once ? 1 : -1)
            case .space(let area, let bytes): claviger_set_space(page, Self.index(of: area), max(-1, bytes))
            case .sound: break
            }
        }
        if fault == .sound { resetDisk() }
    }

    /// Adds a step to the wall clock; all steps together are limited to 200 years.
    package func stepClock(by step: Duration) {
        changing.withLock { _ in
            var clocks = current()
            let sum = clocks.step.addingReportingOverflow(RunTime.nanoseconds(step, atMost: Self.farthest))
            clocks.step = sum.overflow ? clocks.step : min(max(sum.partialValue, -Self.farthest), Self.farthest)
            claviger_set_clocks(page, &clocks)
        }
    }

    /// Sets the rate of all clocks, from 0.01 to 100 times the true one, without a jump.
    package func setClockRate(_ rate: Double) {
        guard rate.isFinite else { return }
        changing.withLock { _ in
            var clocks = paced(Int64((min(max(rate, 0.01), 100) * 1_000_000).rounded()))
            claviger_set_clocks(page, &clocks)
        }
    }

    /// Undoes all faults. Syncs go on being noted.
    package func reset() {
        resetDisk()
        resetClock()
    }

    /// Undoes all faults of the disk.
    package func resetDisk() {
        changing.withLock { _ in
            claviger_set_sync_delay(page, 0)
            claviger_set_sync_failures(page, 0)
            for area in DiskFault.Area.allCases { claviger_set_space(page, Self.index(of: area), -1) }
        }
    }

    /// Corrects the wall clock and the rate of all clocks. Monotonic clocks stay ahead or behind, since they cannot go
    /// back.
    package func resetClock() {
        changing.withLock { _ in
            var now = current()
            if claviger_is_true(&now) != 0 { return }
            var clocks = paced(1_000_000)
            clocks.step = clocks.next.start - clocks.next.shown
            if clocks.step == 0 { clocks = Self.trueClocks }
            claviger_set_clocks(page, &clocks)
        }
    }

    /// Counters of the faults' effects.
    package struct Seen: Sendable, Equatable {
        /// Processes that loaded the library with this page. If a node's start does not add one, the node has no
        /// faults.
        package var processes: UInt64
        package var slowSyncs: UInt64
        package var failedSyncs: UInt64
        /// Calls that were refused for lack of space.
        package var refusedWrites: UInt64
        /// Syncs whose length was noted at the file.
        package var notedSyncs: UInt64
        /// Syncs whose length could not be noted.
        package var unnotedSyncs: UInt64
    }

    /// Effects since the page was made.
    package var seen: Seen {
        let now = claviger_get_seen(page)
        return Seen(
            processes: now.attached, slowSyncs: now.syncs_delayed, failedSyncs: now.syncs_failed,
            refusedWrites: now.space_refused, notedSyncs: now.syncs_noted, unnotedSyncs: now.syncs_unnoted)
    }

    /// The bytes that are left for an area; -1 if unlimited.
    package func space(of area: DiskFault.Area) -> Int64 { claviger_space(page, Self.index(of: area)) }

    private func current() -> claviger_clocks {
        var clocks = claviger_clocks()
        claviger_get_clocks(page, &clocks)
        return clocks
    }

    /// The clocks with a new rate that begins a little later than now, so that the node has it before and no reading
    /// counts both rates. By then the previous change is over for coarse clocks, too.
    private func paced(_ rate: Int64) -> claviger_clocks {
        var clocks = current()
        while MachineClock.monotonic < clocks.next.start + 20_000_000 { usleep(1000) }
        let start = MachineClock.monotonic + 20_000_000
        let shown = claviger_shown(&clocks, start)
        clocks.pace = clocks.next
        clocks.next = claviger_pace(start: start, shown: shown, rate: rate)
        return clocks
    }

    private static func index(of area: DiskFault.Area) -> Int32 {
        switch area {
        case .store: Int32(CLAVIGER_AREA_STORE)
        case .audit: Int32(CLAVIGER_AREA_AUDIT)
        case .all: Int32(CLAVIGER_AREA_ALL)
        }
    }

    private static var trueClocks: claviger_clocks {
        let pace = claviger_pace(start: 0, shown: 0, rate: 1_000_000)
        return claviger_clocks(pace: pace, next: pace, step: 0)
    }

    /// 200 years.
    private static let farthest: Int64 = 200 * 366 * 86_400 * 1_000_000_000
}

/// The machine's clocks, in nanoseconds.
private enum MachineClock {
    static var monotonic: Int64 { read(CLOCK_MONOTONIC) }

    /// The difference between a clock and the monotonic one, by the closest of a few readings.
    static func origin(of clock: clockid_t) -> Int64 {
        var best = (span: Int64.max, origin: Int64(0))
        for _ in 0..<16 {
            let before = monotonic
            let shown = read(clock)
            let after = monotonic
            if after - before < best.span { best = (after - before, shown - before - (after - before) / 2) }
        }
        return best.origin
    }

    private static func read(_ clock: clockid_t) -> Int64 {
        var time = timespec()
        clock_gettime(clock, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
    }
}
