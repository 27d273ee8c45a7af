import KeyModel
import KeyReplication
import Raft

/// What protects a placement's evidence, as its accepted entries have made it.
struct ApprovalHistory {
    /// What entries change, and what the rows must show.
    struct Protection: Hashable {
        var hasApprovers = false
        var configured: Int64?
        var releasedBefore: Int64 = 0
        /// The default of the tenant `acme`.
        var caching = CachePolicy.off

        var minimum: Int64 { configured ?? (hasApprovers ? 30 * Milliseconds.day : 0) }
    }

    /// Nil from when a restore or a recovery replaces the rows until they are looked at again.
    var protection: Protection? = Protection()
    /// The ids of the approved requests that were not used. A requester has several if the minimum changes meanwhile.
    var approved: [[UInt8]] = []
    /// By id: who opened the requests that approvers have seen.
    var requesters: [[UInt8]: String] = [:]
    /// The latest time of a release since the rows were looked at; nil if there was none.
    var releasedAt: Int64?
    /// The protection before a refused load, until the rows are looked at or the next load comes.
    var beforeRefusedLoad: Protection?
}

/// I41: where there are approvers, only an approved entry removes them, shortens the minimum audit retention, releases
/// records or raises a cache policy, and no entry closes the placement. The rows of every replica show what those
/// entries have made.
extension SimulatedFederation {
    func followApprovals(entryAt index: LogIndex, with outcome: CommandOutcome, of known: GroupHistory) {
        guard let entry = known.applied[index], let command = try? KeyCommandCodec.decode(entry.payload) else { return }
        if case .backup(.restoration(let step)) = command.body {
            switch step {
            // A load that is refused keeps the items before the refused one.
            case .load:
                let before = known.wraps.approvals.protection.take()
                known.wraps.approvals.beforeRefusedLoad = outcome.refusal == nil ? nil : before
            case .abandon, .discard: if outcome.refusal == nil { known.wraps.approvals.protection = nil }
            default: break
            }
        }
        guard outcome.refusal == nil, var protection = known.wraps.approvals.protection else { return }
        var weakens = false
        switch command.body {
        case .access(.vote(let id, let vote)) where vote.approves:
            if !known.wraps.approvals.approved.contains(id) { known.wraps.approvals.approved.append(id) }
        case .access(.setApprovers(let next)):
            if protection.hasApprovers { useApproval(for: command, at: index, of: known) }
            let isFirst = !protection.hasApprovers && !next.isEmpty
            if isFirst, protection.minimum < 30 * Milliseconds.day { protection.configured = nil }
            protection.hasApprovers = !next.isEmpty
            known.wraps.approvals.approved = []
        case .lifecycle(.configure(_, _, let minimum?)):
            weakens = protection.hasApprovers && minimum < protection.minimum
            if weakens { events.note(.retentionShortened) }
            protection.configured = minimum
        case .lifecycle(.setTenantCaching(let tenant, let policy)) where tenant.rawValue == "acme":
            let present = protection.caching
            let allowsMore =
                present.maxMessages != 0 && (policy.maxMessages == 0 || policy.maxMessages > present.maxMessages)
            weakens = protection.hasApprovers && !policy.isOff && (policy.maxAge > present.maxAge || allowsMore)
            if weakens { events.note(.cacheRaiseApproved) }
            protection.caching = policy
        case .access(.releaseAudit):
            weakens = true
            events.note(.pruneApproved)
            known.wraps.approvals.releasedAt = max(known.wraps.approvals.releasedAt ?? 0, command.header.proposedAt)
        case .close:
            checker.require(
                !protection.hasApprovers, "I41", "entry \(index.rawValue) closes a placement with approvers")
        default: break
        }
        if weakens { useApproval(for: command, at: index, of: known) }
        known.wraps.approvals.protection = protection
    }

    private func useApproval(for command: KeyCommand, at index: LogIndex, of known: GroupHistory) {
        let history = known.wraps.approvals
        let requester = command.header.principal
        guard let place = history.approved.firstIndex(where: { history.requesters[$0] == requester }) else {
            return checker.fail("I41", "entry \(index.rawValue) of \(requester) has no approval")
        }
        known.wraps.approvals.approved.remove(at: place)
    }

    /// Compares the rows with the entries, all of which have been followed.
    func checkApprovals(of known: GroupHistory) {
        let view = known.wraps.view
        guard view.placement != nil else { return }
        let shown = ApprovalHistory.Protection(
            hasApprovers: !view.approvers.isEmpty, configured: view.lifecycle.settings.auditRetention,
            releasedBefore: view.auditRetention.releasedBefore,
            caching: view.tenants.first { $0.name.rawValue == "acme" }?.caching.policy ?? .off)
        let releasedAt = known.wraps.approvals.releasedAt.take()
        // Approvers are a backup's last item, so a refused load never keeps them. The retention is in its first.
        if let before = known.wraps.approvals.beforeRefusedLoad.take(), before.configured != shown.configured {
            events.note(.refusedLoadKeptRetention)
        }
        defer { known.wraps.approvals.protection = shown }
        guard var expected = known.wraps.approvals.protection else {
            let approved = view.approvalRequests.filter { $0.state(under: view.approvers) == .approved }
            known.wraps.approvals.approved = approved.map(\.id)
            return
        }
        // A release moves the time forward, but not into the future. The log's clock may be a minute ahead.
        if let releasedAt, shown.releasedBefore <= releasedAt + Milliseconds.minute {
            expected.releasedBefore = max(expected.releasedBefore, shown.releasedBefore, 1)
        }
        checker.require(
            shown == expected && view.auditRetention.minimum == expected.minimum, "I41",
            "the rows have \(shown), and their entries have made \(expected)")
    }

    /// I41: a restore brings the approvers of its backup, and no shorter minimum than that had.
    func checkProtection(restoredFrom image: KeyImage, in view: KeyView) {
        let saved = AuditRetention(image.lifecycle, approvers: image.approvers)
        let keepsApprovers = image.approvers.isEmpty || view.approvers.members == image.approvers.members
        checker.require(
            keepsApprovers && view.auditRetention.minimum >= saved.minimum, "I41",
            "a restore has lost the approvers or the minimum audit retention of its backup")
    }
}
