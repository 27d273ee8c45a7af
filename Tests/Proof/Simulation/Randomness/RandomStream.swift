import Raft

/// Random numbers that depend on a seed and a name, and on nothing that other streams have drawn.
package final class RandomStream {
    private var generator: Randomness

    /// A name must never change, because every seed would then mean something else.
    init(seed: UInt64, name: String) {
        var hash = TraceHash()
        hash.absorb(seed)
        for byte in name.utf8 { hash.absorb(UInt64(byte)) }
        generator = Randomness(seed: hash.words.0)
    }

    package func next() -> UInt64 { generator.next() }

    func draw(below bound: Int) -> Int { generator.draw(below: bound) }

    /// A time within the range of milliseconds, in nanoseconds.
    func milliseconds(_ range: Range<Int>) -> UInt64 {
        UInt64(range.lowerBound + draw(below: range.count)) * 1_000_000
    }

    func bytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) } }

    func choose(_ count: Int, of numbers: [Int]) -> [Int] {
        var rest = numbers
        return (0..<min(count, numbers.count)).map { _ in rest.remove(at: draw(below: rest.count)) }
    }
}

/// The streams of one run: one for each kind of fault, and one for each activity that is no fault.
///
/// A run has no common generator. Each file names the stream that it draws from in a private property `random`, and a
/// function that several faults call takes the stream of its caller.
package final class RandomStreams {
    /// What draws without being a fault of its own. The raw values are the names of the streams.
    package enum Activity: String, CaseIterable, Sendable {
        case clocks, storeIDs, processes, latency, pace, clients, operators, controllers, maintenance, transit
        case disaster, partnerLink, partnerDays, partnerRivals, remnants, bothSides, merges, samples, labels, modes
    }

    private let seed: UInt64
    private var ofFaults: [Faults: RandomStream] = [:]
    private var ofActivities: [Activity: RandomStream] = [:]

    package init(plan: SimulationPlan) { seed = plan.draws }

    /// The stream of a single kind of fault.
    package subscript(fault: Faults) -> RandomStream {
        if let stream = ofFaults[fault] { return stream }
        let stream = RandomStream(seed: seed, name: "fault/\(fault.name)")
        ofFaults[fault] = stream
        return stream
    }

    package subscript(activity: Activity) -> RandomStream {
        if let stream = ofActivities[activity] { return stream }
        let stream = RandomStream(seed: seed, name: "activity/\(activity.rawValue)")
        ofActivities[activity] = stream
        return stream
    }
}
