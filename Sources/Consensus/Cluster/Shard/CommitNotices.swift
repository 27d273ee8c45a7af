import Raft

/// A leader's appends without entries, held back for a moment. Such an append tells the commit index and costs a turn
/// at both ends; under load the next one with entries comes first and makes it needless.
struct CommitNotices {
    /// A follower that forwarded a write within this time has callers who wait for the commit index.
    private static let forwardingWindow: UInt64 = 1_000_000_000

    private var held: [Message] = []
    private var forwarding: [(replica: ReplicaID, at: UInt64)] = []
    /// When what is held must leave.
    private(set) var due: UInt64?

    /// The replica forwarded a write.
    mutating func noteProposal(of replica: ReplicaID, at now: UInt64) {
        forwarding.removeAll { $0.replica == replica || now - $0.at > Self.forwardingWindow }
        forwarding.append((replica, now))
    }

    /// Takes an append; false if it has to leave now. Either way an earlier one to that replica is dropped, which
    /// consensus takes as it takes any loss.
    mutating func holds(_ append: Message, at now: UInt64, for delay: UInt64) -> Bool {
        held.removeAll { $0.to == append.to }
        if held.isEmpty { due = nil }
        guard delay > 0, append.entries.isEmpty,
            !forwarding.contains(where: { $0.replica == append.to && now - $0.at <= Self.forwardingWindow })
        else { return false }
        held.append(append)
        due = due ?? now + delay
        return true
    }

    /// Gives up what is held.
    mutating func release() -> [Message] {
        due = nil
        return exchange(&held, with: [])
    }
}
