/// The pod of one node at one moment.
package struct NodePod: Equatable, Sendable {
    /// How far the pod has come. The texts say what holds it up.
    package enum State: Equatable, Sendable {
        /// There is no pod to judge, because it is stopping or was not made yet.
        case absent(String)
        /// The node's container does not run yet.
        case starting(String)
        /// The node's container does not run, and waiting will not help.
        case failed(String)
        case running
    }

    package let node: String
    package var state: State
    /// Tells a pod from its successor, which has the same name.
    package var uid = ""
    /// Whether it was made from the present template and topology.
    package var isCurrent = false
    /// Whether its disruption budget counts it.
    package var isReady = false
    /// What a running node says on its metrics port. A pod that is current and ready is not asked.
    package var report = NodeReport(.silent)
    var metricsAddress: MetricsAddress?

    package init(_ node: String, _ state: State) {
        self.node = node
        self.state = state
    }

    /// Whether its node may be serving, and something about it is still to be decided.
    var needsJudgement: Bool { state == .running && !(isCurrent && isReady) }
}
