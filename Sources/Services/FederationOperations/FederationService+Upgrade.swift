import Audit
import Cluster
package import KeyModel
import Raft
package import ServiceCore

/// What an upgrade found and did.
package struct ClusterUpgrade: Sendable {
    package var formerLevel: UInt32
    package var level: UInt32
    package var survey: ProgramSurvey
}

extension FederationService {
    /// Switches on what the programs of all nodes know. Refused while one does not know more than is in force, or does
    /// not answer.
    package func upgrade(isRehearsal: Bool, in context: RequestContext) async throws(KMSError) -> ClusterUpgrade {
        try await core.serve(.manageNodes, in: context) { call in
            try await core.admitToFederation(call: &call)
            _ = try? await self.core.cluster.barrier(GroupID.directory, timeout: .seconds(2))
            let former = self.directory.cluster?.featureLevel ?? FeatureLevel.first
            let survey = await self.surveyPrograms()
            let found = ClusterUpgrade(formerLevel: former, level: max(former, survey.commonLevel), survey: survey)
            call.record.effect = .federation(isRehearsal ? .rehearsal : .upgraded(from: former, to: found.level))
            guard !isRehearsal else { return found }
            try Self.check(survey, above: former)
            if found.level > former {
                try await core.proposer.proposeToDirectory(.raiseFeatureLevel(found.level), call: &call)
            }
            return found
        }
    }

    /// A federation that has no placement yet begins with everything that its nodes know. While some of them have not
    /// joined, they get a moment; whoever comes later is waited for by `upgrade`.
    func beginWithCommonLevel(in context: RequestContext) async {
        let limit = min(context.deadline - .milliseconds(500), .now + .seconds(5))
        while directory.groups.isEmpty, let level = directory.cluster?.featureLevel, level < FeatureLevel.highest {
            if await isComplete() {
                let survey = await surveyPrograms()
                if survey.commonLevel > level { return (try? await raise(to: survey.commonLevel, in: context)) ?? () }
                if survey.silent.isEmpty { return }
            }
            guard ContinuousClock.now < limit else { return }
            try? await Task.sleep(for: .milliseconds(50))
        }
    }

    /// Whether every member of the directory's group has registered.
    private func isComplete() async -> Bool {
        let state = directory
        return await members().numbers.allSatisfy { state.node($0) != nil }
    }

    /// The members of the directory's group, as this node's replica has them.
    package func members() async -> TopologySteps.Members {
        let status = await core.cluster.statuses().first { $0.group == GroupID.directory }
        return TopologySteps.Members(of: status?.membership ?? Membership())
    }

    private func surveyPrograms() async -> ProgramSurvey {
        await ProgramSurvey.take(of: directory.nodes, own: core.cluster.replica.rawValue, on: network)
    }

    private func raise(to level: UInt32, in context: RequestContext) async throws(KMSError) {
        _ = try await controller.propose(
            .raiseFeatureLevel(level), principal: context.principal, deadline: context.deadline)
    }

    private static func check(_ survey: ProgramSurvey, above former: UInt32) throws(KMSError) {
        guard survey.silent.isEmpty else {
            throw KMSError(
                reason: .nodeUnreachable,
                "the upgrade requires the feature level of every node, and these do not answer: "
                    + survey.silent.joined(separator: ", "))
        }
        let older = survey.programs.filter { $0.highestLevel < FeatureLevel.highest }.map(\.node)
        guard older.isEmpty || survey.commonLevel > former else {
            throw KMSError(
                reason: .upgradeRequired,
                "these nodes run an older program; upgrade them first: "
                    + older.joined(separator: ", "))
        }
    }
}
