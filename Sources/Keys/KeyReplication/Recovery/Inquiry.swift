package import KeyModel
package import Raft

/// What a decision about a recovery or a restore comes to, unless it refuses.
///
/// Some evidence takes seconds to get, so a decision asks for it when its checks reach that point. The node then adds
/// the result to its `NodeEvidence` and decides again, from the first check on.
package enum NextStep<Step> {
    case inquire(Inquiry)
    case take(Step)
}

/// Evidence that a node gathers only on demand.
package enum Inquiry: Hashable, Sendable {
    /// Reads with a quorum, after which the node's rows of the group are up to date.
    case confirm(GroupID)
    /// Asks other nodes where their logs of the group end.
    case askForLogs([ReplicaID], about: GroupID)
    /// Finds out what the node's whole log of the placement needs, with `WholeLog.init`.
    case readWholeLog
}

/// What the inquiries of one call have brought.
package struct InquiryResults: Sendable {
    /// What came of asking a replica for its log.
    package enum Answer: Hashable, Sendable {
        case log(LogReport)
        /// The node is connected, and its replica is missing, has halted or did not answer.
        case noLog
        /// The node is not connected under this incarnation.
        case silent

        package var log: LogReport? { if case .log(let log) = self { log } else { nil } }
    }

    /// By group: whether a quorum has confirmed the node's rows.
    package var confirmations: [GroupID: Bool] = [:]
    /// By replica. A call asks about one group only.
    package var answers: [ReplicaID: Answer] = [:]
    package var wholeLog: WholeLog?

    package init() {}
}

extension KMSError {
    /// The refusal of a recovery or a restore that needs a working directory.
    package static var directoryWithoutQuorum: KMSError {
        KMSError(reason: .directoryWithoutQuorum, "the directory has no majority")
    }
}
