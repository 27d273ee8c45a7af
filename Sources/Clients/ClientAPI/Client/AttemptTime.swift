package import NIOCore

/// How long one attempt of a call may take. Short attempts find a lost node soon, but a call that every node needs
/// longer for would never end. So attempts grow once a node is asked again.
package enum AttemptTime {
    /// What a call knows of the node that it asks.
    package enum Standing: Sendable {
        /// The call has not asked it yet.
        case untried
        /// It answers no probe while another node does, so more time would only keep the call from that one.
        case lost
        /// It was asked before, and may only be slow.
        case slow
    }

    /// The usual time, and for a slow node half of the time that the call has taken so far besides. A call therefore
    /// ends if one node needs no more than a quarter of its time.
    package static func limit(usual: TimeAmount, elapsed: TimeAmount, for standing: Standing) -> TimeAmount {
        switch standing {
        case .untried, .lost: usual
        case .slow: usual + .nanoseconds(elapsed.nanoseconds / 2)
        }
    }
}
