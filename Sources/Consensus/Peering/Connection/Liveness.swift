import NIOCore

/// Decides when a silent connection is probed and when it is dead. Any bytes count as life.
///
/// Of the connections to one peer only one need be probed: the witness, on which the peer sends its frames. The peer
/// does the same, so each of the two consensus connections is watched by its receiver.
struct Liveness {
    enum Verdict { case wait(until: NIODeadline), probe(next: NIODeadline), dead }

    var lastHeard = NIODeadline.now()
    /// When the witness last heard the peer, as far as that counts for this connection.
    private var lastWitnessed = NIODeadline.distantPast
    private var lastProbed = NIODeadline.distantPast
    private var lastDeferred = NIODeadline.distantPast

    /// A connection is probed after so many times `silence` in spite of its witness, which keeps it in firewalls.
    private static let witnessedSilences: Int64 = 6

    /// - Parameter witness: when the peer was last heard on the witness; nil if this connection must speak for itself.
    mutating func check(at now: NIODeadline, witness: NIODeadline?, timing: PeeringTiming) -> Verdict {
        let probe = TimeAmount(timing.probe)
        let silence = TimeAmount(timing.silence)
        if let witness, now < lastHeard + silence * Self.witnessedSilences {
            lastWitnessed = witness
            return .wait(until: now + probe)
        }
        let since = max(lastHeard, lastWitnessed)
        // A little early, so that connections share a wake of the loop.
        if now < since + .nanoseconds(probe.nanoseconds / 4 * 3) { return .wait(until: since + probe) }
        let isProbed = lastProbed > since
        if !isProbed { lastProbed = now }
        // A probe that left late, because this process stood still, has time for its answer all the same.
        let end = max(since + silence, lastProbed + .nanoseconds((silence - probe).nanoseconds / 2))
        let next = min(end, now + probe)
        if !isProbed { return .probe(next: next) }
        if now < end { return .wait(until: next) }
        // A late check means a loop that was held up: the answer may lie unread in the socket.
        let moment = TimeAmount.nanoseconds(silence.nanoseconds / 50)
        guard now > end + moment, lastDeferred <= since else { return .dead }
        lastDeferred = now
        return .wait(until: now + moment)
    }
}
