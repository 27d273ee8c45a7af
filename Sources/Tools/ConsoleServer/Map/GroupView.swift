import Administration
import ClientAPI
import Sovereignty
import Verification

/// What all rows of one map are made from.
struct MapFacts {
    let survey: FederationSurvey
    let health: FederationHealth
    let regions: [MapPicture.Region]
    let reports: [String: MapModel.Report]
    let now: Int64
    let isDescriptionCurrent: Bool
    /// Those of this machine.
    let jurisdictions: [String]
}

/// Makes the row of one group. Majorities are counted as the doctor counts them.
struct GroupView {
    /// A quorum may confirm a replica for so long after the console has first missed the other voters.
    private static let confirmationDelay: Int64 = 1000

    /// Nil for the directory.
    private let placement: Claviger_V1_Placement?
    private let facts: MapFacts
    private let health: GroupHealth
    /// The replicas on the nodes that answer now and take part, by node.
    private let replicas: [String: Claviger_V1_Group]
    private let working: [String]
    /// The node that says it leads, in the newest term that any replica knows.
    private let leader: String?

    init?(of placement: Claviger_V1_Placement?, _ facts: MapFacts) {
        let id = placement?.group ?? FederationSurvey.directoryGroup
        // Without the right to read the federation's state, nothing is known of the directory.
        guard placement != nil || !facts.survey.federation.groups.isEmpty,
            let group = facts.health.groups.first(where: { $0.id == id })
        else { return nil }
        var replicas: [String: Claviger_V1_Group] = [:]
        for node in facts.health.nodes where node.takesPart {
            replicas[node.name] = facts.survey.answer(of: node.name)?.status.groups.first { $0.id == id }
        }
        let health = GroupHealth(group, among: facts.health.nodes)
        let absent = health.absent
        let running = replicas.filter { $0.value.stopped.isEmpty }
        let term = running.values.map(\.term).max()
        self.placement = placement
        self.facts = facts
        self.health = health
        self.replicas = replicas
        working = health.voters.filter { !absent.contains($0) }
        leader = running.filter { $0.value.leader == $0.key && $0.value.term == term }.keys.min()
    }

    var row: MapPicture.Row {
        let state = state
        let isServing = state == .healthy || state == .degraded
        return MapPicture.Row(
            name: placement?.name ?? "directory", isDirectory: placement == nil,
            jurisdictions: placement?.jurisdictions ?? [],
            isOpen: placement?.isOpen(under: facts.jurisdictions) ?? true,
            goal: placement?.survive.unlessEmpty, state: state, leader: isServing ? leader : nil,
            voters: health.voters.count, working: isServing ? working.count : runningVoters.count,
            survives: isServing ? survival : nil, mode: mode,
            cells: facts.regions.map { cell(in: $0, isServing: isServing) })
    }

    // MARK: - The group

    /// Nil unless the placement is in two regions, and could not go on in either.
    private var mode: String? { placement?.witness.flatMap { $0.mode == .both ? nil : $0.text } }

    private var runningVoters: [String] { health.voters.filter { replicas[$0]?.stopped.isEmpty == true } }

    private func canGoOn(with voters: [String]) -> Bool { health.electorate().canGoOn(with: voters.contains) }

    private var state: MapPicture.Row.State {
        guard canGoOn(with: runningVoters) else { return isOutOfSight ? .unknown : .noQuorum }
        guard leader != nil, canGoOn(with: working) else { return .noLeader }
        let hasFailover = placement?.regionMode.map { $0 == .both } ?? true
        return working.count == health.voters.count && hasFailover ? .healthy : .degraded
    }

    /// Whether the group may well have a quorum that this machine cannot see.
    private var isOutOfSight: Bool {
        let nodes = facts.survey.federation.nodes.filter { health.voters.contains($0.name) }
        let unasked = nodes.filter { facts.survey.answers[$0.name] == nil }.map(\.name)
        guard !canGoOn(with: runningVoters + unasked) else { return true }
        guard !replicas.isEmpty else {
            return !facts.isDescriptionCurrent || canGoOn(with: nodes.filter { $0.health != .down }.map(\.name))
        }
        let missedSince = nodes.compactMap { facts.reports[$0.name]?.failure?.since }.max() ?? facts.now
        let window = min(MapModel.maximumAge, facts.now - missedSince - Self.confirmationDelay)
        return runningVoters.contains { voter in
            let age = facts.now - (facts.reports[voter]?.status?.time ?? 0)
            return Int64(clamping: replicas[voter]?.freshnessMilliseconds ?? .max) < window - age
        }
    }

    private func remaining(without regions: [MapPicture.Region]) -> Int {
        working.count { voter in !regions.contains { $0.nodes.contains { $0.name == voter } } }
    }

    /// The directory loses its voters there too, and may be the witness.
    private func isFatal(lossOf regions: [MapPicture.Region]) -> Bool {
        health.margin(without: health.absent + regions.flatMap(\.nodes).map(\.name)) < 0
    }

    private var survival: MapPicture.Survival {
        let used = facts.regions.filter { remaining(without: [$0]) < working.count }
        let clouds = Dictionary(grouping: facts.regions.filter { !$0.cloud.isEmpty }, by: \.cloud)
        return MapPicture.Survival(
            anyNode: health.margin(without: health.absent) > 0,
            fatalRegions: used.filter { isFatal(lossOf: [$0]) }.map(\.name),
            fatalClouds: clouds.filter { isFatal(lossOf: $0.value) }.keys.sorted())
    }

    // MARK: - Cells

    private func cell(in region: MapPicture.Region, isServing: Bool) -> MapPicture.Cell {
        let isAllowed = placement.map { Jurisdictions.all(region.jurisdictions, in: $0.jurisdictions) } ?? true
        var cell = MapPicture.Cell(isAllowed: isAllowed)
        cell.replicas = region.nodes.compactMap { replica(at: $0, isServing: isServing) }
        if let placement, !isAllowed {
            let inventories = region.nodes.map { facts.reports[$0.name]?.inventory }
            cell.violators = zip(region.nodes, inventories).filter { $1?.message.holds(placement) == true }.map(
                \.0.name)
            let isComplete = cell.violators.isEmpty && inventories.allSatisfy { $0 != nil }
            cell.emptyAge = isComplete ? inventories.compactMap { $0?.time }.min().map { facts.now - $0 } : nil
        }
        guard isServing else { return cell }
        cell.remaining = remaining(without: [region])
        if isFatal(lossOf: [region]) {
            cell.loss = .noQuorum
        } else if goesAlone(without: region) {
            cell.loss = .goesAlone
        } else if region.nodes.contains(where: { $0.name == leader }) {
            cell.loss = .election
        } else {
            cell.loss = cell.remaining < working.count ? .fewerVoters : .nothing
        }
        return cell
    }

    /// Whether the group works in both of its regions, and would go on in the other one.
    private func goesAlone(without region: MapPicture.Region) -> Bool {
        let electorate = health.electorate()
        let rest = working.filter { voter in !region.nodes.contains { $0.name == voter } }
        return electorate.outlook(with: working.contains) == .goesOn
            && electorate.outlook(with: rest.contains) != .goesOn
    }

    private func replica(at node: MapPicture.Node, isServing: Bool) -> MapPicture.Replica? {
        guard let role = role(of: node.name, isServing: isServing) else { return nil }
        var replica = MapPicture.Replica(node: node.name, role: role)
        guard facts.survey.answer(of: node.name) != nil else {
            replica.age = node.age
            return replica
        }
        replica.isCurrent = true
        guard let own = replicas[node.name] else {
            replica.problem = node.health == .fenced ? "the node is fenced" : "the node has no working replica"
            return replica
        }
        let commit = replicas.values.map(\.commit).max() ?? 0
        let limit = placement?.maximumStalenessMilliseconds ?? 0
        replica.lag = commit - min(commit, own.applied)
        replica.freshness = own.freshnessMilliseconds == .max ? nil : own.freshnessMilliseconds
        if !own.stopped.isEmpty {
            replica.problem = "stopped: \(own.stopped)"
        } else if limit > 0, own.freshnessMilliseconds > limit {
            replica.problem = "not confirmed within maxStaleness, so it refuses calls"
        }
        return replica
    }

    /// Nil if the node has no part in the group.
    private func role(of node: String, isServing: Bool) -> MapPicture.Replica.Role? {
        let isListed = placement?.holders.contains(node) == true
        if placement?.nonVoters.contains(node) == true, !health.voters.contains(node) { return .nonVoter }
        guard !replicas.isEmpty else { return isListed || health.voters.contains(node) ? .holder : nil }
        if isServing, node == leader { return .leader }
        if health.voters.contains(node) { return .voter }
        let members = leader.flatMap { replicas[$0] }.map { [$0] } ?? Array(replicas.values)
        if members.contains(where: { $0.replicas.contains { $0.node == node } }) { return .learner }
        return isListed || replicas[node] != nil ? .holder : nil
    }
}

extension Claviger_V1_InventoryResponse {
    /// A replica, the placement's name and an epoch key each count.
    fileprivate func holds(_ placement: Claviger_V1_Placement) -> Bool {
        groups.contains { $0.id == placement.group || $0.placement == placement.name }
            || placements.contains(placement.name) || epochs.contains { $0.placement == placement.name }
    }
}
