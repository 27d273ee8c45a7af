import KeyModel
import KeyReplication
import Raft

/// Signatures without randomness, so that a seed decides every byte: a signature is the digest of key and message.
struct SymbolicVerifier: ApprovalVerifier {
    private let real = P256ApprovalVerifier()

    func encode(_ command: KeyCommand) -> [UInt8] { real.encode(command) }
    func digest(_ bytes: [UInt8]) -> [UInt8] { real.digest(bytes) }
    func isPublicKey(_ bytes: [UInt8]) -> Bool { bytes.count == 1 }

    func isValid(_ signature: [UInt8], of message: [UInt8], by publicKey: [UInt8]) -> Bool {
        signature == digest(publicKey + message)
    }

    func vote(on request: [UInt8], approves: Bool, by publicKey: [UInt8]) -> ApprovalVote {
        let message = ApprovalVote(publicKey: publicKey, approves: approves, signature: []).message(about: request)
        return ApprovalVote(publicKey: publicKey, approves: approves, signature: digest(publicKey + message))
    }
}

/// Operators who name approvers in the last placement, change its minimum audit retention and ask to prune inside it,
/// and approvers who sign some of that. When the trouble is over they remove the approvers, who would hold up others.
extension SimulatedFederation {
    private var random: RandomStream { streams[.approvals] }

    private static let approvers = [1, 2].map {
        Approver(principal: "spiffe://simulation/approver/a\($0)", publicKey: [UInt8($0)])
    }
    /// Each kind of request has a requester of its own, by which the checker tells what was approved.
    private static let requester = "spiffe://simulation/requester/"

    func operateApprovals() {
        guard let group = plan.placements.last?.group else { return }
        schedule(at: now + UInt64(20 + random.draw(below: 150)) * 1_000_000) { self.operateApprovals() }
        guard !target.isUpgrading, let node = anyNode(in: group, by: random), !node.isGivenUp,
            let view = node.view(of: group)
        else { return }
        if let vote = nextVote(in: view, of: group) {
            propose(vote, as: "approver", to: group, at: node)
        } else if let (body, name) = nextGuardedRequest(in: view, of: group) {
            propose(body, as: name, to: group, at: node)
        }
    }

    /// Requests of others are rejected, since they never come back for their approval.
    private func nextVote(in view: KeyView, of group: GroupID) -> KeyCommand.Body? {
        let pending = view.approvalRequests.filter { $0.state(under: view.approvers) == .pending }
        guard !pending.isEmpty, random.draw(below: 2) == 0 else { return nil }
        let request = pending[random.draw(below: pending.count)]
        checker.groups[group]?.wraps.approvals.requesters[request.id] = request.requester
        let isLiked = phase != .trouble || random.draw(below: 5) > 0
        let approves = request.requester.hasPrefix(Self.requester) && isLiked
        let key = Self.approvers[random.draw(below: Self.approvers.count)].publicKey
        return .access(.vote(request: request.id, SymbolicVerifier().vote(on: request.id, approves: approves, by: key)))
    }

    private func nextGuardedRequest(in view: KeyView, of group: GroupID) -> (body: KeyCommand.Body, name: String)? {
        var set = ApproverSet(cluster: SimulationPlan.cluster, group: group.rawValue)
        let removal = (body: KeyCommand.Body.access(.setApprovers(set)), name: "off")
        guard phase == .trouble else { return view.approvers.isEmpty ? nil : removal }
        guard checker.groups[group]?.awaitsBackup == false else { return nil }
        guard view.featureLevel >= FeatureLevel.guardedEvidence else {
            return (.raiseFeatureLevel(FeatureLevel.guardedEvidence), "upgrade")
        }
        if plan.faults.contains(.caches), random.draw(below: 3) == 0,
            let tenant = view.tenants.first(where: { $0.name.rawValue == "acme" })
        {
            let policy = random.draw(below: 2) == 0 ? CachePolicy(maxAge: 3000) : CachePolicy.off
            return (.lifecycle(.setTenantCaching(tenant.name, policy)), "cache-\(policy.maxAge)")
        }
        switch random.draw(below: 8) {
        case 0 where !view.approvers.isEmpty: return removal
        case 0...2 where view.approvers.isEmpty:
            set.members = Self.approvers
            set.required = 1
            return (.access(.setApprovers(set)), "on")
        case 1...4:
            let days = Int64([1, 400][random.draw(below: 2)])
            let change = LifecycleCommand.configure(
                epochPeriod: nil, backupRetention: nil, auditRetention: days * Milliseconds.day)
            return (.lifecycle(change), "keep-\(days)")
        default: return (.access(.releaseAudit(olderThan: 0)), "prune")
        }
    }

    private func propose(_ body: KeyCommand.Body, as name: String, to group: GroupID, at node: SimulatedNode) {
        record(.management, node, about: group, "approvals: \(name)")
        let header = CommandHeader(proposedAt: node.clock.date(now), principal: Self.requester + name)
        submit(
            KeyCommandCodec.encode(KeyCommand(body, header: header)), to: group, at: node, for: .maintenance { _ in })
    }
}
