import Audit
import Bytes
import Cluster
package import KeyModel
import KeyReplication
import Peering
import Raft

/// What is left of a group that has lost its majority, as one survivor sees it.
package struct RecoveryPlan: Sendable {
    package let group: UInt64
    /// The one with the most advanced log first: it has all that any of them knows to be committed.
    package var survivors: [(node: String, log: LogReport)] = []
    /// Voters that do not answer.
    package var lost: [String] = []
    /// Every write that was acknowledged before this time is here, in milliseconds since 1970; zero if not known.
    package var confirmedAt: Int64 = 0
    /// What approvers sign; empty where the placement has none.
    package var request = ""
    package var required: UInt32 = 0
    package var approvedBy: [String] = []
    package var isDone = false
}

/// Goes on with a placement, or the directory, whose majority is gone for good. docs/recovery.md has the reasons.
package final class RecoveryService: Sendable {
    /// The least time without a quorum. An election takes less.
    private static let patience = Duration.seconds(5)

    private let federation: FederationService
    private let started = ContinuousClock.now
    private var service: KeyService { federation.service }

    package init(federation: FederationService) {
        self.federation = federation
        LogReport.serve(at: federation.service)
    }

    /// Compares the logs of what is left. With the last index that the caller was shown it fences the lost nodes and
    /// goes on from this replica. An empty name stands for the directory.
    package func recover(
        _ placement: String, from shownIndex: UInt64?, approvals: [ApprovalVote], in context: RequestContext
    ) async throws(KMSError) -> RecoveryPlan {
        try await service.audited(.recoverPlacement, in: context) { record in
            let runtime = try placement.isEmpty ? nil : service.runtime(of: try PlacementName(placement))
            if let runtime {
                record.placement = runtime.name.rawValue
                let target = AccessTarget(placement: runtime.name)
                try service.authorize(.recoverPlacement, target, at: runtime, in: context, record: &record)
            } else {
                try federation.authorize(.recoverPlacement, in: context, record: &record)
            }
            let group = runtime?.group ?? DirectoryController.group
            var (plan, lost) = try await survey(group, named: runtime.map { "placement \($0.name)" } ?? "the directory")
            if let runtime { count(approvals, on: &plan, at: runtime, requester: context.principal) }
            let best = plan.survivors[0]
            record.effect =
                "\(shownIndex == nil ? "plan" : "recovery") from entry \(best.log.last.index.rawValue) of \(best.node)"
            record.effect += ", lost: \(plan.lost.joined(separator: ", ")), approved by: \(plan.approvedBy)"
            guard let shownIndex else { return plan }
            guard best.node == service.node, best.log.last.index.rawValue == shownIndex else {
                throw KMSError(.generationConflict, "the survivors have changed meanwhile: repeat the command")
            }
            guard plan.approvedBy.count >= plan.required else {
                throw KMSError(
                    .approvalRequired, "the recovery has \(plan.approvedBy.count) of \(plan.required) approvals")
            }
            // Nothing shows a recovery that began without its record. The directory can fence only once it works.
            _ = try await service.audit.append([record])
            if runtime != nil { try await fence(lost, in: context) }
            let voters = await federation.members().voters
            let term = plan.survivors.map(\.log.term).max() ?? best.log.term
            do throws(ClusterError) {
                _ = try await service.cluster.forceSoleMember(of: group, HistoryStart(after: term))
            } catch {
                throw KeyService.kmsError(error, wasProposed: false)
            }
            do {
                if runtime == nil { try await fence(lost, in: context) }
            } catch {
                throw KMSError(
                    .invalidKeyState,
                    "the directory is recovered, and not every lost node is fenced: run `claviger node rejoin` for "
                        + plan.lost.joined(separator: ", "), cause: error)
            }
            (record.effect, plan.isDone) = (record.effect + ", done", true)
            if runtime == nil { try await keepVotes(of: voters, in: context) }
            return plan
        }
    }

    /// Founders vote without being named in a row, so a recovered directory would keep its one voter for ever.
    private func keepVotes(of voters: [UInt16], in context: RequestContext) async throws(KMSError) {
        guard let cluster = federation.directory.cluster, cluster.voters.isEmpty,
            cluster.featureLevel >= FeatureLevel.reconfiguration
        else { return }
        let known = Set(voters).filter { federation.directory.node($0)?.isRemoved == false }.sorted()
        // In the midst of a change they are not a set that can be named: `topology apply` names them then.
        guard !known.count.isMultiple(of: 2) else { return }
        _ = try await federation.controller.propose(
            .setVoters(known), principal: context.principal, deadline: context.deadline)
    }

    private func survey(_ group: GroupID, named name: String) async throws(KMSError) -> (RecoveryPlan, [ReplicaID]) {
        let (cluster, state) = (service.cluster, service.directory.state)
        guard let status = await cluster.statuses().first(where: { $0.group == group }), status.stopped == nil,
            status.membership.replicas.contains(cluster.replica)
        else { throw KMSError(.stale, "node \(service.node) has nothing left of \(name)") }
        let members = status.membership
        var (plan, answering, lost) = (RecoveryPlan(group: group.rawValue), [ReplicaID](), [ReplicaID]())
        for replica in Set(members.replicas).sorted() {
            let node = state.node(replica.node)?.name ?? "number \(replica.node)"
            if let log = await LogReport.ask(replica, about: group, from: service) {
                plan.survivors.append((node, log))
                answering.append(replica)
            } else if members.voters.contains(replica) || members.votersOutgoing.contains(replica) {
                guard !cluster.network.isConnected(to: replica) else {
                    throw KMSError(
                        .invalidKeyState, "node \(node) runs, and its replica does not answer: stop it first")
                }
                plan.lost.append(node)
                lost.append(replica)
            }
        }
        let hasMajority = [members.voters, members.votersOutgoing].allSatisfy { voters in
            voters.isEmpty || voters.count(where: answering.contains) > voters.count / 2
        }
        guard !hasMajority, !plan.survivors.isEmpty else {
            throw KMSError(.invalidKeyState, "\(name) has its majority, and needs no recovery")
        }
        let age = cluster.freshness(of: group)
        guard !plan.survivors.contains(where: \.log.isLeader), age ?? .now - started >= Self.patience else {
            throw KMSError(.invalidKeyState, "\(name) had a quorum or was starting a moment ago: try again in 5 s")
        }
        plan.survivors.sort {
            ($0.log.last.term, $0.log.last.index, $1.node) > ($1.log.last.term, $1.log.last.index, $0.node)
        }
        plan.confirmedAt = age.map { service.wallClock() - Int64($0 / .milliseconds(1)) } ?? 0
        return (plan, lost)
    }

    /// No log can take votes now, so they are judged here, by the approvers that this replica knows.
    private func count(
        _ votes: [ApprovalVote], on plan: inout RecoveryPlan, at runtime: PlacementRuntime, requester: String
    ) {
        let (approvers, best) = (runtime.view.approvers, plan.survivors[0])
        guard !approvers.isEmpty else { return }
        plan.request = """
            claviger approval request v1
            cluster: \(Hexadecimal.encode(service.clusterID)), group \(plan.group)
            placement: \(runtime.name)
            approvers: version \(approvers.version), \(approvers.required) of \(approvers.members.count)
            requester: \(requester)
            change: recover from node \(best.node)
              its log ends with entry \(best.log.last.index.rawValue) of term \(best.log.last.term.rawValue)
              give up for good: \(plan.lost.joined(separator: ", ")), and every write that only they have

            """
        let verifier = P256ApprovalVerifier()
        let id = verifier.digest(Array(plan.request.utf8))
        plan.required = approvers.required
        plan.approvedBy = approvers.members.filter { member in
            member.principal != requester
                && votes.prefix(64).contains { vote in
                    vote.approves && vote.publicKey == member.publicKey
                        && verifier.isValid(vote.signature, of: vote.message(about: id), by: member.publicKey)
                }
        }.map(\.principal)
    }

    /// Turns the lost disks away for ever, so that they cannot form a second majority with the old members.
    private func fence(_ lost: [ReplicaID], in context: RequestContext) async throws(KMSError) {
        guard (try? await service.cluster.barrier(DirectoryController.group, timeout: .seconds(5))) != nil else {
            throw KMSError(
                .invalidKeyState, "the directory has no majority: run `claviger placement recover --directory` first")
        }
        for replica in lost {
            guard let node = federation.directory.node(replica.node), !node.isRemoved,
                node.replica == replica.rawValue || !node.hasJoined
            else { continue }
            if !federation.isReachable(node) { _ = try await federation.renew(node, in: context) }
        }
    }
}
