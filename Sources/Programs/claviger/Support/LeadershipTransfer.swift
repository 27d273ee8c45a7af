import Administration
import ClientAPI

/// One hand-over of a group's leadership. The leader answers when it has begun, so the end is watched for.
struct LeadershipTransfer {
    /// A leader gives a hand-over up after one election timeout. This leaves room for a slow election too.
    private static let patience = Duration.seconds(5)

    let group: UInt64
    let leader: String
    /// Nil lets the leader choose.
    let successor: String?

    /// Throws if leadership has not moved in time.
    func carryOut(by client: FailoverClient) async throws -> Claviger_V1_ChangeResponse {
        let formerTerm = try await replica(by: client).term
        var answer = try await client.transferLeadership(group: group, from: leader, to: successor ?? "")
        let deadline = ContinuousClock.now + Self.patience
        while true {
            let now = try await replica(by: client)
            if now.leader == successor { return answer }
            if now.term > formerTerm, !now.leader.isEmpty {
                // A preferred leader takes its group back within a second.
                let isAsAsked = successor == nil && now.leader != leader
                if !isAsAsked { answer.notes.append("leadership has changed again; \(now.leader) leads now") }
                return answer
            }
            guard ContinuousClock.now < deadline else {
                throw CommandFailure(
                    "\(successor ?? "the successor") has not taken over group \(group), and "
                        + "\(now.leader.unlessEmpty ?? "nobody") leads it; 'claviger federation status' shows its "
                        + "replicas")
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Only the former leader is asked, so that this works with `--only` too.
    private func replica(by client: FailoverClient) async throws -> Claviger_V1_Group {
        let status = try await client.nodeStatus(node: leader)
        guard let replica = status.groups.first(where: { $0.id == group }) else {
            throw CommandFailure(
                "\(leader) no longer holds group \(group); 'claviger federation status' shows which nodes do")
        }
        return replica
    }
}
