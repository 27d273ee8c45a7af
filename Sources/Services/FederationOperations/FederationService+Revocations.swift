import Audit
import Cluster
package import KeyModel
import Raft
package import ServiceCore
import Sovereignty

/// Whom a revocation would hit, as the connections of this node show.
package struct RevocationReach: Sendable {
    package let isCaller: Bool
    let isAuthority: Bool
    /// The names of the nodes that have a key or a SPIFFE id.
    package let nodes: @Sendable (String) -> [String]

    package init(isCaller: Bool, isAuthority: Bool, nodes: @escaping @Sendable (String) -> [String]) {
        self.isCaller = isCaller
        self.isAuthority = isAuthority
        self.nodes = nodes
    }

    fileprivate func requireRevocable() throws(KMSError) {
        guard !isCaller else {
            throw KMSError(
                reason: .wouldLockOut, "this would lock you out; revoke it with another operator certificate")
        }
        guard !isAuthority else {
            throw KMSError(reason: .subjectIsAuthority, "the subject is a certificate authority")
        }
    }
}

/// Gives the reach of a subject for one call.
package typealias RevocationReachOf = @Sendable (String) -> RevocationReach

extension FederationService {
    /// The list as a quorum confirms it.
    package func revocations(in context: RequestContext) async throws(KMSError) -> [Revocation] {
        try core.requireDirectory()
        try authorizeRead(in: context)
        return try await confirmedRevocations(in: context)
    }

    /// Makes all nodes refuse a key or a name, unless nobody could undo that. Returns whether it is new on the list.
    package func revoke(
        _ subject: String, reason: String, reach: RevocationReach, in context: RequestContext
    ) async throws(KMSError) -> Bool {
        try await core.serve(.manageNodes, in: context) { call in
            let list = try await self.prepare(.revoked(subject: subject), subject, reason: reason, call: &call)
            try reach.requireRevocable()
            if list.contains(subject) { return false }
            if !reach.nodes(subject).isEmpty {
                try await self.requireQuorum(without: (list + [subject]).flatMap(reach.nodes))
            }
            try await core.proposer.proposeToDirectory(
                .revoke(subject: subject, reason: reason, after: list.last ?? ""), call: &call)
            return true
        }
    }

    /// Makes the checks of `revoke` as if all subjects were revoked one after the other.
    package func rehearseRevocations(
        of subjects: [String], reach: @escaping RevocationReachOf, in context: RequestContext
    ) async throws(KMSError) {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            call.record.effect = .federation(.rehearsal)
            _ = try await self.confirmedRevocations(in: context)
            guard let cluster = self.directory.cluster else { throw KMSError(Refusal(.federationNotStarted)) }
            try FeatureLevel.require(FeatureLevel.reconfiguration, inForce: cluster.featureLevel)
            let all: [Revocation]
            do throws(Refusal) {
                all = try cluster.revocations(
                    adding: subjects.map { Revocation(subject: $0, reason: "", revokedAt: 0) })
            } catch {
                throw KMSError(error)
            }
            for subject in subjects { try reach(subject).requireRevocable() }
            let nodes = { (subject: String) in reach(subject).nodes(subject) }
            guard subjects.contains(where: { !nodes($0).isEmpty }) else { return }
            try await self.requireQuorum(without: all.map(\.subject).flatMap(nodes))
        }
    }

    /// Takes a key or a name off the list. Returns whether it was there.
    package func unrevoke(_ subject: String, in context: RequestContext) async throws(KMSError) -> Bool {
        try await core.serve(.manageNodes, in: context) { call in
            guard try await self.prepare(.unrevoked(subject: subject), subject, call: &call).contains(subject) else {
                return false
            }
            try await core.proposer.proposeToDirectory(.unrevoke(subject: subject), call: &call)
            return true
        }
    }

    /// The subjects on the list, for a caller who may change it.
    private func prepare(
        _ effect: FederationEffect, _ subject: String, reason: String = "", call: inout Call
    ) async throws(KMSError) -> [String] {
        try await core.admitToFederation(call: &call)
        try Revocation.check(subject: subject, reason: reason)
        // A redo reads these two words, so the reason stands apart.
        call.record.effect = .federation(effect)
        if !reason.isEmpty { call.record.details = [AuditDetail("reason", text: reason)] }
        let list = try await confirmedRevocations(in: call.context)
        // An older program would halt at the command.
        try FeatureLevel.require(FeatureLevel.reconfiguration, inForce: directory.cluster?.featureLevel ?? 0)
        return list.map(\.subject)
    }

    private func confirmedRevocations(in context: RequestContext) async throws(KMSError) -> [Revocation] {
        do throws(ClusterError) {
            _ = try await core.cluster.barrier(
                GroupID.directory, timeout: min(.seconds(2), context.remaining))
        } catch {
            throw KMSError(error, wasProposed: false)
        }
        return directory.cluster?.revocations ?? []
    }

    /// A directory without a quorum could never take the entry off again.
    package func requireQuorum(without refused: [String]) async throws(KMSError) {
        let voters = await members().voters
        let left = voters.compactMap { directory.node($0) }.filter { isReachable($0) && !refused.contains($0.name) }
        guard Electorate(voters).canGoOn(with: left.map(\.number).contains) else {
            throw KMSError(
                reason: .wouldLoseQuorum,
                "this would leave \(left.count) of the directory's \(voters.count) voters, too few to undo the "
                    + "revocation: bring other voters back, or change the voters first")
        }
    }
}
