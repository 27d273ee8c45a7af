package import ClientAPI
import Compliance
import KeyModel
import Topology
import Verification

/// The drill that somebody asks for.
package struct DrillOrder: Sendable {
    package static let defaultAround = Duration.seconds(5)
    package static let defaultWritesBack = Duration.seconds(10)
    package static let defaultCryptoGap = Duration.seconds(5)
    private static let defaultHold = Duration.seconds(30)
    /// The longest silence that any node accepts.
    private static let longestSilence = Duration.seconds(3600)

    private let region: String?
    private let cloud: String?
    private let isHard: Bool
    /// Nil for the default, or for less where `maxStaleness` requires that.
    package var hold: Duration?
    package var around = defaultAround
    package var writesBack = defaultWritesBack
    package var cryptoGap = defaultCryptoGap
    package var failedCalls: UInt32?
    package var auditRPO: Duration?
    /// Whether a soft drill runs in spite of objections.
    package var isForced = false

    /// Takes either a region or a cloud.
    package init(region: String?, cloud: String?, isHard: Bool) {
        self.region = region
        self.cloud = cloud
        self.isHard = isHard
    }

    /// Checks that the federation can afford the drill, and makes its keys. `connect` makes a client that prefers the
    /// regions given.
    package func prepare(
        by client: FailoverClient, announce: @escaping @Sendable (String) -> Void,
        connect: ([String]) async throws -> FailoverClient
    ) async throws -> RegionLossDrill {
        let survey = try await FederationSurvey.take(client)
        let plan = try plan(survey)
        guard isForced || plan.objections.isEmpty else {
            let objections = plan.objections.joined(separator: "; ")
            let advice = isHard ? "see 'claviger doctor'" : "use --force to run it anyway"
            throw CommandFailure("the drill is refused: \(objections); \(advice)")
        }
        for objection in plan.objections { Invocation.notify(objection) }
        let limit = isHard ? try silenceLimit(of: plan, in: survey) : Self.longestSilence
        let length = hold ?? min(Self.defaultHold, limit)
        let others = survey.federation.nodes.map(\.name).filter { !plan.leaving.contains($0) }
            .compactMap { survey.answer(of: $0)?.status }
        let settings = RegionLossDrill.Settings(
            isHard: isHard, hold: length, around: around, objectives: objectives, announce: announce)
        return try await RegionLossDrill(plan, settings, control: client) { log, listener in
            guard isHard else { return SoftOutage(of: plan.leaving, for: length, control: client, log: log) }
            return HardOutage(
                of: plan.leaving, for: length, limit: limit, watching: others, control: client, listener: listener,
                log: log)
        } connect: {
            try await connect($0)
        }
    }

    private var objectives: DrillRecord.Objectives {
        let milliseconds = { (time: Duration) in (time / .seconds(1)).milliseconds }
        var objectives = DrillRecord.Objectives()
        objectives.recoveryTime = milliseconds(writesBack)
        objectives.cryptoGap = milliseconds(cryptoGap)
        objectives.failedCalls = failedCalls ?? (isHard ? 0 : nil)
        objectives.auditRecoveryPoint = isHard ? milliseconds(auditRPO ?? .seconds(1)) : nil
        objectives.requiresExporter = auditRPO != nil
        return objectives
    }

    private func plan(_ survey: FederationSurvey) throws -> DrillPlan {
        let known = survey.federation
        let clouds = Dictionary(known.regions.map { ($0.name, $0.cloud) }) { first, _ in first }
        let nodes = FederationStatus(survey).nodes.map { node in
            // A degraded node can be told to leave; where it stays, nothing may depend on it.
            let leaves = node.region == region || cloud != nil && clouds[node.region] == cloud
            let isFit = node.health == .good || node.health == .degraded && leaves
            let level = survey.answer(of: node.node)?.status.highestFeatureLevel ?? 0
            let isOld = level < FeatureLevel.guardedEvidence
            let age = isHard && isOld ? "runs a version before 0.3, which has no hard drills" : nil
            return DrillPlan.Node(
                name: node.node, region: node.region, cloud: clouds[node.region] ?? "",
                problem: isFit ? age : "is \(node.health.rawValue)")
        }
        // A caller who may not see the groups leaves the directory to the nodes' own check.
        let directory = known.groups.first { $0.id == FederationSurvey.directoryGroup }
        return try DrillPlan(
            cloud.map(DrillPlan.Target.cloud) ?? .region(region ?? ""), nodes: nodes,
            placements: known.placements.map {
                .init(name: $0.name, holders: $0.voters, nonVoters: $0.nonVoters, mode: $0.regionMode)
            },
            directoryVoters: isHard ? directory?.replicas.filter(\.isVoter).map(\.node) : nil)
    }

    /// The least `maxStaleness` of the placements that lose a holder. Throws if --hold exceeds it.
    private func silenceLimit(of plan: DrillPlan, in survey: FederationSurvey) throws -> Duration {
        let placements = plan.placements.compactMap { survey.placement(named: $0.name) }
        let strictest = placements.min { $0.maximumStalenessMilliseconds < $1.maximumStalenessMilliseconds }
        guard let strictest else { return Self.longestSilence }
        let limit = min(Self.longestSilence, .milliseconds(strictest.maximumStalenessMilliseconds))
        if let hold, hold > limit {
            throw CommandFailure(
                "the drill is refused: --hold \(DurationText.describe(hold)) exceeds "
                    + "\(DurationText.describe(limit)), the maxStaleness of "
                    + "placement \(strictest.name); choose a shorter --hold")
        }
        return limit
    }
}
