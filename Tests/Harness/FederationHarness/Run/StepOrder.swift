/// Keeps the steps that look at the federation inside the fault that they must notice, however slow the machine is.
///
/// Whatever is scheduled after such a step waits for its answer.
struct StepOrder: Sendable {
    private static let patience = Duration.seconds(120)

    private let observers: [(place: Int, at: Duration, hasAnswered: Gate)]

    /// - Parameter awaitsDoctors: lengthens faults, so it suits only runs whose times are not judged.
    init(_ schedule: [ScheduledFault], awaitsDoctors: Bool) {
        observers = schedule.enumerated().compactMap { place, step in
            let isAwaited =
                switch step.fault {
                case .doctor: awaitsDoctors
                case .waitFor: true
                default: false
                }
            return isAwaited ? (place: place, at: step.at, hasAnswered: Gate()) : nil
        }
    }

    /// Notes that the step at this place of the schedule has returned, with success or without.
    func complete(stepAt place: Int) {
        for observer in observers where observer.place == place { observer.hasAnswered.open() }
    }

    /// Waits for the observers that are scheduled before this time.
    func wait(before time: Duration) async {
        for observer in observers where observer.at < time { await observer.hasAnswered.wait(atMost: Self.patience) }
    }
}
