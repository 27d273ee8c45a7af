/// One fault that strikes, with the stream that decides whom it hits and for how long.
package struct Strike {
    package let fault: Faults
    package let random: RandomStream
}

extension SimulationPlan {
    /// The strike of a run's turn of this number; nil if no fault of the plan strikes.
    ///
    /// Each fault draws a lot from a stream for itself and the turn, and the highest lot wins. So a further fault takes
    /// the turns that it wins, and all other turns stay as they were.
    package func strike(inTurn turn: Int) -> Strike? {
        let rivals = faults.intersection(.striking).elements.filter(canStrike).map { fault in
            let random = RandomStream(seed: draws, name: "strike/\(fault.name)/\(turn)")
            return (lot: random.next(), strike: Strike(fault: fault, random: random))
        }
        return rivals.max { $0.lot < $1.lot }?.strike
    }

    /// A fault that can do nothing in this plan takes no turns from the others.
    private func canStrike(_ fault: Faults) -> Bool {
        switch fault {
        case .intrusions:
            placements.contains { placement in (1...machines).contains { !permits(placement, node: $0) } }
        // A disk may forget only while leaders know what it has acknowledged, and late messages keep that from them.
        case .forgetfulDisks: !faults.contains(.longDelays)
        default: true
        }
    }
}
