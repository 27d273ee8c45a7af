import Cluster
import FederationOperations
import KeyCrypto
import KeyModel
import KeyReplication
import Peering
import Raft
import ServiceCore
import Storage

/// Gathers the evidence for the decisions in `KeyReplication/Recovery`.
extension NodeCore {
    /// Makes the inquiries that the decision asks for, until it refuses or comes to a step.
    ///
    /// - Parameters:
    ///   - runtime: nil for a decision about the directory.
    ///   - started: when the node started, for a decision that asks how long it has run.
    func decide<Step>(
        at runtime: PlacementRuntime?, since started: ContinuousClock.Instant = .now,
        _ decision: (NodeEvidence) throws(KMSError) -> NextStep<Step>
    ) async throws(KMSError) -> Step {
        var results = InquiryResults()
        while true {
            var evidence = await evidence(at: runtime)
            evidence.uptime = .now - started
            evidence.results = results
            switch try decision(evidence) {
            case .take(let step): return step
            case .inquire(let inquiry): await make(inquiry, at: runtime, into: &results)
            }
        }
    }

    private func evidence(at runtime: PlacementRuntime?) async -> NodeEvidence {
        let group = runtime?.group ?? GroupID.directory
        let status = await cluster.statuses().first { $0.group == group }
        let log = await LogReport.own(group, at: self)
        var evidence = NodeEvidence(node: node, replica: cluster.replica, directory: directory.state)
        evidence.clusterID = clusterID
        evidence.isDirectoryHalted = cluster.publishedStatus(of: GroupID.directory)?.isStopped == true
        evidence.date = wallClock()
        evidence.fence = cluster.fence
        evidence.lastFence = cluster.diskAcceptance.lastFence.map { ($0.peer, .now - $0.at) }
        evidence.returning = evidence.directory.nodesReturningWithStores(knownTo: cluster.peerDisks)
        evidence.own = status.map { NodeEvidence.OwnReplica($0, log: log, sinceQuorum: cluster.freshness(of: group)) }
        if let runtime {
            let keys = materials.epochs.list(of: runtime.name.rawValue).map(\.checkValue)
            evidence.placement = .init(name: runtime.name, group: group, view: runtime.view, storedKeys: keys)
        }
        return evidence
    }

    private func make(_ inquiry: Inquiry, at runtime: PlacementRuntime?, into results: inout InquiryResults) async {
        switch inquiry {
        case .confirm(let group):
            let index = try? await cluster.barrier(group, timeout: .seconds(5))
            results.confirmations[group] = index != nil
        case .askForLogs(let replicas, let group):
            let logs = await LogReport.ask(each: replicas, about: group, from: self)
            for replica in replicas {
                let absence: InquiryResults.Answer = cluster.network.isConnected(to: replica) ? .noLog : .silent
                results.answers[replica] = logs[replica].map { .log($0) } ?? absence
            }
        case .readWholeLog:
            results.wholeLog = .unreadable
            guard let group = runtime?.group, let view = runtime?.view else { return }
            results.wholeLog = await cluster.inspect(group) { WholeLog(of: group, in: $0, view: view) }
        }
    }
}

extension ClusterNode {
    /// Throws, with the next step, unless the directory has a majority.
    func confirmDirectoryForRecovery() async throws(KMSError) {
        guard (try? await barrier(GroupID.directory, timeout: .seconds(5))) != nil else {
            throw .directoryWithoutQuorum
        }
    }

    /// Makes this node's replica the only member of the group.
    func goOnAlone(with group: GroupID, _ start: HistoryStart) async throws(KMSError) {
        do throws(ClusterError) {
            _ = try await forceSoleMember(of: group, start)
        } catch {
            throw KMSError(error, wasProposed: false)
        }
    }
}

extension Proposer {
    /// Asks the directory for the right to go on with a placement's group alone. Returns the term to go beyond.
    func claim(_ claim: GroupClaim, in context: RequestContext) async throws(KMSError) -> Term {
        guard case .group(let group) = try await proposeToDirectory(.claimGroup(claim), in: context).value,
            let founder = group.founder
        else { throw KMSError(.internalError, "the claim had an outcome of another kind") }
        return Term(founder.term)
    }
}
