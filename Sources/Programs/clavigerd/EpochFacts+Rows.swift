import KeyModel
import KeyReplication
import Verification

/// Gathers what the gauges and the doctor say about the epochs of a placement.
extension EpochFacts {
    /// `now` is in milliseconds since 1970.
    init(_ view: KeyView, now: Int64) {
        self.init()
        let timeSinceActivation = { (epoch: Epoch?) -> Int64? in epoch?.activatedAt.map { max(0, now &- $0) } }
        let old = view.openEpochs.filter { $0.isSuperseded || $0.state == .retired }
        age = timeSinceActivation(view.epochStatus.current.flatMap(view.epoch)) ?? 0
        period = view.featureLevel < FeatureLevel.keyLifecycle ? 0 : view.lifecycle.settings.epochPeriod
        oldEpochs = old.count
        if let oldest = old.first {
            oldEpochsWait = timeSinceActivation(view.epoch(EpochNumber(oldest.number.rawValue &+ 1)))
        }
        unwipedDisks = view.lifecycle.formerHolders.count { $0.wipe.confirmedAt == nil }
    }
}
