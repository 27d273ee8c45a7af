package import Administration
package import ClientAPI

/// One hand-over of a group's leadership. The leader answers when it has begun, so the end is watched for.
package struct LeadershipTransfer {
    /// A leader gives a hand-over up after one election timeout. This leaves room for a slow election too.
    private static let patience = Duration.seconds(5)

    package let group: UInt64
    package let leader: String
    /// Nil lets the leader choose.
    private let successor: String?

    /// - Parameter name: a placement, `directory`, or the number of a group.
    package init(of name: String, to successor: String?, in survey: FederationSurvey) throws {
        if let successor, !survey.federation.nodes.contains(where: { $0.name == successor }) {
            throw CommandFailure("there is no node '\(successor)'")
        }
        group = try Self.number(of: name, in: survey)
        leader = survey.leader(ofGroup: group)
        self.successor = successor
        guard !leader.isEmpty else { throw CommandFailure("group \(group) has no known leader") }
    }

    /// Throws if leadership has not moved in time.
    package func carryOut(by client: FailoverClient) async throws -> Claviger_V1_ChangeResponse {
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

    private static func number(of group: String, in survey: FederationSurvey) throws -> UInt64 {
        if let placement = survey.placement(named: group) { return placement.group }
        if group == "directory" { return FederationSurvey.directoryGroup }
        if let number = UInt64(group), number > 0 { return number }
        throw CommandFailure("'\(group)' is neither a placement nor the number of a group")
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
