package import Cluster
package import KeyModel
package import Raft
import Sovereignty

/// What a replica of a group in two regions does next, so that the group and its witness agree on the mode:
/// docs/design/two-regions.md. The local copy of the directory only spares requests that would be refused.
package enum ModeStep: Hashable, Sendable {
    /// Asks the directory. If that accepts, the replica stands in this term, which it begins with the change.
    case goAlone(AloneRequest, asking: WitnessCommand, term: Term)
    case begin(ModeChange)
    case report(WitnessCommand)
    /// The witness believes a report only of a term above its own.
    case standAgain(Term)

    /// Nil when there is nothing to do now. `record` and `epochs` must have been read after `status`.
    package init?(
        for group: DirectoryGroup, in state: DirectoryState, record: PlacementRecord, epochs: [Epoch],
        status: GroupStatus, replica: ReplicaID
    ) {
        guard let witness = state.cluster?.witnessLineage(of: group) else { return nil }
        if let request = status.aloneRequest {
            let term = max(status.term.rawValue, group.witness.term) + 1
            let lastLogTerm = status.lastTerm.rawValue
            guard request.lineage == witness,
                group.witness.objection(toAlone: request.region, in: term, lastLogTerm: lastLogTerm) == nil
            else { return nil }
            let command = WitnessCommand.goAlone(
                group: group.id, replica: replica.rawValue, term: term, lastLogTerm: lastLogTerm, request.lineage)
            self = .goAlone(request, asking: command, term: Term(term))
            return
        }
        let term = status.term.rawValue
        guard status.hasCommittedInTerm, status.mode == .both, record.mode.term <= term else { return nil }
        let history = LedHistory(
            leader: replica, term: status.term, members: status.membership, assignment: record.assignment?.version ?? 1)
        guard !history.isAbandoned(by: group, in: state) else { return nil }
        let hasRegions = status.membership.hasRegions
        if record.isAlone || hasRegions && record.mode.lineage.map({ $0 < witness }) ?? true {
            self = .begin(.both(term: term, witness))
            return
        }
        guard hasRegions, !status.membership.isJoint, record.mode.lineage == witness, group.regionMode != nil,
            group.witness.mode != .both
        else { return nil }
        // A commit shows neither that a voter has the epoch keys, which are in no log, nor that it is not fenced.
        let counts = { (voter: ReplicaID) in
            state.node(replica: voter.rawValue) != nil && !epochs.contains { $0.isMissing(at: voter.rawValue) }
        }
        guard status.membership.quorum.outcome(counts) == .won else { return nil }
        self =
            group.witness.objection(toBothIn: term) == nil
            ? .report(.reportBoth(group: group.id, term: term, witness)) : .standAgain(Term(group.witness.term + 1))
    }
}

extension AloneRequest {
    /// The command with which a granted term begins.
    package func opening(of term: Term, after uncommitted: [LoggedCommand]) -> KeyCommand.Body {
        let headers = uncommitted.compactMap { try? KeyCommandCodec.decode($0.payload) }
            .filter(\.body.addsMaterial).map(\.header)
        // Callers repeat a request while it waits, and only its first entry takes effect.
        let requests = headers.compactMap { header in header.idempotency.map { [Array(header.principal.utf8), $0.key] }
        }
        let count = Set(requests).count + headers.count { $0.idempotency == nil }
        return .beginMode(.alone(region: region, term: term.rawValue, writesUnderWay: UInt32(clamping: count)))
    }
}
