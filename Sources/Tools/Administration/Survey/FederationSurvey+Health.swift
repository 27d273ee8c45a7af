package import ClientAPI
import Files
import FoundationEssentials
import Sovereignty
package import Verification

/// The answers of a survey as the facts that `doctor` and `federation status` judge.
extension FederationSurvey {
    package var health: FederationHealth {
        var health = bareHealth
        health.recovery = RecoveryHints(disasterFacts(health))
        return health
    }

    /// Without the plan of a recovery, which is made from it.
    var bareHealth: FederationHealth {
        // A node that holds nothing knows no voters, so the answering node's list comes first.
        let described = federation.groups.first { $0.id == Self.directoryGroup }?.replicas.filter(\.isVoter).map(\.node)
        let directory = FederationHealth.Group(
            id: Self.directoryGroup, placement: "", holders: described ?? federation.nodes.map(\.name))
        let placements = federation.placements.map { placement in
            var group = FederationHealth.Group(
                id: placement.group, placement: placement.name, holders: placement.voters,
                survive: FailureDomain(rawValue: placement.survive), nonVoters: placement.nonVoters,
                wiped: placement.wiped)
            group.witness = placement.witness
            return group
        }
        return FederationHealth(
            nodes: federation.nodes.map(health(of:)), groups: [directory] + placements, featureLevel: featureLevel)
    }

    /// Whether what the node says of its groups counts. A fenced node's view is of a history that was given up.
    package func takesPart(_ node: Claviger_V1_Node) -> Bool {
        guard let status = answer(of: node.name)?.status else { return false }
        switch Self.standing(of: node, by: status) {
        case .fenced, .turnedAway: return false
        default: return true
        }
    }

    private func health(of entry: Claviger_V1_Node) -> FederationHealth.Node {
        var node = FederationHealth.Node(
            entry.name, region: entry.region, cloud: region(named: entry.region)?.cloud ?? "")
        guard let status = answer(of: entry.name)?.status else {
            node.silence = silence(of: entry.name) ?? "the node does not answer"
            return node
        }
        node.version = status.version
        node.highestLevel = max(1, status.highestFeatureLevel)
        node.facts.standing = Self.standing(of: entry, by: status)
        node.facts.isDraining = status.isDraining
        node.facts.isIsolated = status.isolatedSeconds > 0
        node.facts.replicas = status.groups.map(replica(from:))
        node.facts.certificateEnds = status.certificateEnds > 0 ? status.certificateEnds : nil
        node.facts.host = status.hasHost ? HostState(status.host) : nil
        if status.hasHealth {
            node.report = status.health.findings.map { Diagnosis.Finding($0, of: entry.name) }
            node.namesPartialExporters = status.health.namesPartialExporters
            node.seals = status.health.seals.map {
                AutomaticSeal($0.name, service: $0.service, keyDigest: Array($0.keyDigest), keyVersion: $0.keyVersion)
            }
        } else {
            node.facts.placements = status.groups.compactMap { placement(from: $0, at: status) }
        }
        return node
    }

    private static func standing(of node: Claviger_V1_Node, by status: Claviger_V1_NodeStatusResponse)
        -> NodeFacts.Standing
    {
        if !status.fence.isEmpty || status.health.standing == .fenced { return .fenced(status.fence) }
        let isReplaced = status.incarnation != 0 && status.incarnation < node.incarnation
        if isReplaced, !status.groups.isEmpty {
            return .fenced("the directory has replaced incarnation \(status.incarnation) with \(node.incarnation)")
        }
        return switch status.health.standing {
        case .turnedAway: .turnedAway
        case .unknown: .unknown
        case .notJoined: .notJoined
        case .unregistered: .unregistered
        default: status.groups.isEmpty ? .notJoined : .member
        }
    }

    private func replica(from group: Claviger_V1_Group) -> NodeFacts.Replica {
        let placement = federation.placements.first { $0.group == group.id }
        var replica = NodeFacts.Replica(group: group.id, placement: placement?.name ?? group.storedPlacement)
        replica.leader = group.leader
        replica.term = group.term
        replica.lastTerm = group.lastTerm
        replica.applied = group.applied
        replica.voters = group.replicas.filter(\.isVoter).map { voterName($0.node) }
        replica.generation = group.hasGeneration ? group.generation : nil
        replica.stopped = group.stopped.unlessEmpty
        replica.isFenced = group.isFenced
        replica.hasDiverged = group.hasDiverged_p
        replica.leadsAlone = group.leadsAlone
        replica.age = group.freshnessMilliseconds == .max ? nil : group.freshnessMilliseconds
        replica.maximumAge = placement.flatMap {
            $0.maximumStalenessMilliseconds > 0 ? $0.maximumStalenessMilliseconds : nil
        }
        return replica
    }

    /// Nodes call a replica whose incarnation was replaced `replica-NUMBER.INCARNATION`. It must not count as the
    /// node's present one.
    private func voterName(_ name: String) -> String {
        let owner = federation.nodes.first { name.hasPrefix("replica-\($0.number).") }
        return owner.map { GroupHealth.formerVoter(of: $0.name) } ?? name
    }

    /// Whether an older node serves, as far as it tells.
    private func placement(from group: Claviger_V1_Group, at status: Claviger_V1_NodeStatusResponse)
        -> NodeFacts.Placement?
    {
        guard let placement = federation.placements.first(where: { $0.group == group.id }) else { return nil }
        let service: NodeFacts.Service =
            if status.isDraining || status.isolatedSeconds > 0 {
                .refuses("the node is out of service")
            } else if !group.stopped.isEmpty || replica(from: group).isStale {
                .refuses("its replica has stopped, or was not confirmed within the maximum staleness")
            } else {
                .serves
            }
        return NodeFacts.Placement(placement.name, service: service)
    }
}

extension Diagnosis.Finding {
    /// What a newer node reports under names that are not known here is shown as a warning about the node.
    fileprivate init(_ message: Claviger_V1_HealthFinding, of node: String) {
        let check = Diagnosis.Check(rawValue: message.check) ?? .node
        self.init(
            Diagnosis.Severity(rawValue: message.severity) ?? .warning, check,
            check.isAboutPlacement ? message.placement : node, message.text, advice: message.advice,
            placement: message.placement, exporter: message.exporter)
    }
}

extension HostState {
    fileprivate init(_ host: Claviger_V1_Host) {
        self.init()
        if host.hasStore { store = Disk(free: host.store.freeBytes, total: host.store.totalBytes) }
        if host.hasAudit { audit = Disk(free: host.audit.freeBytes, total: host.audit.totalBytes) }
        isAuditBesideStore = host.isAuditBesideStore
        if host.hasDescriptorLimit { descriptorLimit = host.descriptorLimit }
        if host.hasOpenDescriptors { openDescriptors = host.openDescriptors }
        if host.hasLockLimitBytes { lockLimit = host.lockLimitBytes }
    }
}

extension Diagnosis {
    /// This machine's clock, in milliseconds since 1970.
    package static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }
}

extension Claviger_V1_Placement {
    /// Nil unless the placement is in two regions.
    package var witness: WitnessFacts? { regionMode.map { WitnessFacts($0, since: twoRegions.since) } }
}
