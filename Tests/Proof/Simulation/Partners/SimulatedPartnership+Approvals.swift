import KeyModel
import KeyReplication
import Raft

/// I71: no approval from before a revocation or a recovery publishes a key, and none from before a removal adds the
/// partner again.
extension SimulatedPartnership {
    private var random: RandomStream { streams[.partnerRivals] }

    /// What a second operator calls the subscriber.
    private static let otherName = "namesake"

    /// Takes in an entry that the owner has accepted.
    func followApprovals(of body: KeyCommand.Body, at entry: PartnershipHistory.Entry) {
        switch body {
        case .access(.vote): history.lastVote = entry
        case .publication(.revoke(let name, _)): history.lastRevocations[name] = entry
        case .backup(.restoration(.close(let origin, _, _))) where origin.isRecovery: history.lastRecovery = entry
        case .resources(let changes):
            guard case .delete(Partner.id(named: subscriber.name), _)? = changes.first else { return }
            history.lastRemoval = entry
            note(.partnerRemovedUnderRequest)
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
            let isRevocable = key.publication(to: subscriber.name) != nil || owner.federation.plan.revokesFirstRequests
            return isRevocable && approved.contains { $0.summary.contains(" \(key.name) ") }
        }
        guard let key, strikes(oneIn: 3, by: random) else { return nil }
        note(key.publications.isEmpty ? .firstRequestRevoked : .approvedRequestRevoked)
        return .publication(.revoke(key.name, partner: subscriber.name))
    }

    /// Now and then a second operator asks to add the subscriber under another name, and the first one removes it.
    func removalAfterRequest(in view: KeyView) -> KeyCommand.Body? {
        guard owner.federation.plan.hasRivalPartners, isTroubled, !view.approvers.isEmpty,
            strikes(oneIn: 4, by: random),
            let partner = view.partner(named: subscriber.name)
        else { return nil }
        guard view.approvalRequests.contains(where: { $0.summary.contains(Self.otherName) }) else {
            // Without rows in the index, this partner would stand for nothing if a request ever added it.
            let namesake = try? Partner(
                name: Self.otherName, trustDomain: partner.trustDomain, authorities: partner.authorities,
                federation: nil, operatedUnder: ["EU"], issuer: Self.requester + "admin")
            return namesake.map {
                .resources([.put(Resource(Partner.id(named: $0.name), body: $0.body), expectedGeneration: 0)])
            }
        }
        let rows = [Partner.id(named: partner.name)] + partner.indexNames.map(PartnerIndexRow.id(named:))
        return .resources(rows.map { .delete($0, expectedGeneration: view.resource($0)?.generation ?? 0) })
    }

    /// The nonce of a request is the index of the entry that has opened it.
    func checkRequests(in view: KeyView) {
        guard let removal = history.lastRemoval, removal.history == owner.history,
            removal.index <= view.position.index.rawValue
        else { return }
        let isOpen = view.approvalRequests.contains { $0.summary.contains(Self.otherName) && $0.nonce < removal.index }
        require(!isOpen, "I71", "a request to add the partner under another name has outlived its removal")
    }
}

extension SimulationPlan {
    /// Half of the seeds have rival publishers, and two eighths a further kind of rival each.
    private var rivals: Int { choice("partners/rivals").draw(below: 8) }
    fileprivate var hasRivalPublishers: Bool { rivals < 4 }
    fileprivate var revokesFirstRequests: Bool { rivals == 0 }
    fileprivate var hasRivalPartners: Bool { rivals == 1 }
}
