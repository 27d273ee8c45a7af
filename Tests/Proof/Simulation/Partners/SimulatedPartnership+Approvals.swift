import KeyModel
import KeyReplication

/// I71: no approval from before a revocation or a recovery publishes a key.
extension SimulatedPartnership {
    /// Takes in an entry that the owner has accepted.
    func followApprovals(of body: KeyCommand.Body, at entry: PartnershipHistory.Entry) {
        switch body {
        case .access(.vote): history.lastVote = entry
        case .publication(.revoke(let name, _)): history.lastRevocations[name] = entry
        case .backup(.restoration(.close(let origin, _))) where origin.isRecovery: history.lastRecovery = entry
        case .publication(.publish(let name, _, _)):
            let endings = [history.lastRevocations[name], history.lastRecovery].compactMap(\.self)
            let votedAt = history.lastVote.map { $0.history == entry.history ? $0.index : 0 } ?? 0
            let isApprovedSince = endings.allSatisfy { $0.history != entry.history || $0.index < votedAt }
            require(isApprovedSince, "I71", "\(name) is published by an approval from before a revocation or recovery")
        default: break
        }
    }

    /// Now and then another operator revokes a key between the approval of its publication and the use of that.
    func revocationAfterApproval(in view: KeyView) -> KeyCommand.Body? {
        guard owner.federation.plan.hasRivalPublishers else { return nil }
        let approved = view.approvalRequests.filter { $0.state(under: view.approvers) == .approved }
        let key = sharedKeys(in: view).first { key in
            key.publication(to: subscriber.name) != nil && approved.contains { $0.summary.contains(" \(key.name) ") }
        }
        guard let key, strikes(oneIn: 3) else { return nil }
        note(.approvedRequestRevoked)
        return .publication(.revoke(key.name, partner: subscriber.name))
    }
}

extension SimulationPlan {
    fileprivate var hasRivalPublishers: Bool { seed % 2 == 1 }
}
