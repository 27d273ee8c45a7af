/// How far the turnover of a placement's epoch keys has come. Durations are in milliseconds.
package struct EpochFacts: Sendable {
    /// Since the current epoch was activated.
    package var age: Int64 = 0
    /// Between two turnovers; zero for none.
    package var period: Int64 = 0
    /// How many replaced epochs have a key that a holder may still have.
    package var oldEpochs = 0
    /// Since the first of them was replaced; nil if the rows do not say.
    package var oldEpochsWait: Int64?
    /// How many disks have left the placement without a confirmed or attested wipe.
    package var unwipedDisks = 0

    package init() {}
}

extension Diagnosis {
    /// An ordinary turnover is over by then.
    private static let turnoverPatience = 10 * Span.minute

    mutating func examine(_ epochs: EpochFacts, of placement: String) {
        let show = "run 'claviger placement epochs \(placement)'"
        func warn(_ text: String, advice: String) {
            add(.warning, .epoch, placement, text, advice: advice, placement: placement)
        }
        if epochs.period > 0, Span.between(epochs.period, epochs.age) > Span.hour {
            warn(
                "the epoch key is \(Span.text(Span.between(epochs.period, epochs.age))) past its period",
                advice: "\(show), and start the nodes that it waits for")
        }
        if epochs.oldEpochs > 0, epochs.oldEpochsWait ?? .max > Self.turnoverPatience {
            let keys = epochs.oldEpochs == 1 ? "1 old epoch key" : "\(epochs.oldEpochs) old epoch keys"
            warn(
                "a holder may still have \(keys), so no destruction since then is complete",
                advice: "\(show), and start or remove the nodes that it waits for")
        }
        if epochs.unwipedDisks > 0 {
            let disks = epochs.unwipedDisks == 1 ? "1 former disk" : "\(epochs.unwipedDisks) former disks"
            warn(
                "\(disks) may still have the placement's keys, so receipts stay open",
                advice: "\(show); a former holder that runs wipes its disk by itself, and for a disk that you have "
                    + "destroyed, run 'claviger placement attest-wipe \(placement) NODE --incarnation N'. "
                    + "Before that, read a disk that may have lost writes with 'clavigerd --salvage'")
        }
    }
}
