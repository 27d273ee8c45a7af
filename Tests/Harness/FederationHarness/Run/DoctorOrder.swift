/// Keeps each run of the doctor inside the fault that it must notice, however slow the machine is.
///
/// Whatever is scheduled after a doctor waits for its answer. That lengthens faults, so it suits only runs whose times
/// are not judged.
struct DoctorOrder: Sendable {
    private static let patience = Duration.seconds(60)

    private let doctors: [(place: Int, at: Duration, hasAnswered: Gate)]

    /// Nothing waits if the schedule is empty.
    init(_ schedule: [ScheduledFault]) {
        doctors = schedule.enumerated().compactMap { place, step in
            guard case .doctor = step.fault else { return nil }
            return (place: place, at: step.at, hasAnswered: Gate())
        }
    }

    /// Notes that the step at this place of the schedule has returned, with success or without.
    func complete(stepAt place: Int) {
        for doctor in doctors where doctor.place == place { doctor.hasAnswered.open() }
    }

    /// Waits for the doctors that are scheduled before this time.
    func wait(before time: Duration) async {
        for doctor in doctors where doctor.at < time { await doctor.hasAnswered.wait(atMost: Self.patience) }
    }
}
