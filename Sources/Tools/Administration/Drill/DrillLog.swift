import Compliance
import FoundationEssentials
import Synchronization

/// The clock of a drill, what happens in it, and what goes wrong.
final class DrillLog: Sendable {
    let began = ContinuousClock.now
    let started = Date()
    private let listener: @Sendable (String) -> Void
    private let entries = Mutex<(events: [DrillRecord.Event], problems: [String])>(([], []))

    init(listener: @escaping @Sendable (String) -> Void) { self.listener = listener }

    /// Seconds since the beginning.
    var now: Double { (ContinuousClock.now - began) / .seconds(1) }
    var events: [DrillRecord.Event] { entries.withLock { $0.events } }
    var problems: [String] { entries.withLock { $0.problems } }

    /// Tells the operator what happens now, and adds it to the time line.
    func announce(_ text: String) {
        note(text, at: now)
        listener(text)
    }

    /// Adds a line to the time line.
    func note(_ text: String, at moment: Double) {
        entries.withLock { $0.events.append(DrillRecord.Event(text, at: moment.milliseconds)) }
    }

    /// Notes why the drill fails.
    func fail(_ problem: String) {
        note(problem, at: now)
        entries.withLock { $0.problems.append(problem) }
    }
}

extension Double {
    /// These seconds as a drill's record has them.
    var milliseconds: UInt32 { UInt32(clamping: Int64((self * 1000).rounded())) }
}
