import KeyModel
import Sovereignty

/// The one plan for the directory and all placements. Whoever carries it out takes the steps that are ready, collects
/// the facts again, and plans again, so a plan needs no memory and goes on after a kill.
/// docs/design/recovery.md has the reasons.
package struct DisasterPlan: Hashable, Sendable {
    /// A step, and whether the steps before it are done.
    package struct Entry: Hashable, Sendable {
        package let step: PlanStep
        package let isReady: Bool
    }

    /// How far the date of the node that recovers the directory may be off, in milliseconds.
    package static let clockTolerance = 5 * Milliseconds.minute

    /// In their order. Later steps may follow from those that are listed.
    package private(set) var entries: [Entry] = []
    package private(set) var needs: [PlanNeed] = []
    package private(set) var waits: [PlanWait] = []

    package var isEmpty: Bool { entries.isEmpty && needs.isEmpty && waits.isEmpty }
    package var readySteps: [PlanStep] { entries.filter(\.isReady).map(\.step) }

    package init(_ facts: DisasterFacts) {
        // Such a node is not lost, so no step may fence it or go on without its disk.
        for node in facts.nodes(.silent) where facts.heardNodes.contains(node) { add(.restart(node: node), facts) }
        planDirectory(facts)
        let hasDirectory = facts.directory.hasMajority && !facts.directory.hasRivalLeaders
        planNodes(facts, isReady: hasDirectory)
        if hasDirectory { planRevocations(facts, isReady: readySteps.isEmpty && waits.isEmpty) }
        // A disk that is on its way back may have the longest log of any placement.
        let areNodesBack = hasDirectory && readySteps.isEmpty && waits.isEmpty
        for placement in facts.placements where placement.name == facts.orders.placement ?? placement.name {
            plan(placement, facts, isReady: areNodesBack)
        }
        planSilentNodes(facts, isReady: areNodesBack && readySteps.isEmpty)
    }

    /// Returns false if the step has turned out to wait for a person.
    @discardableResult
    mutating func add(_ step: PlanStep, isReady: Bool, _ facts: DisasterFacts) -> Bool {
        guard let obstacle = facts.obstacles[step] else {
            entries.append(Entry(step: step, isReady: isReady))
            return true
        }
        add(obstacle)
        return false
    }

    mutating func add(_ need: PlanNeed) { if !needs.contains(need) { needs.append(need) } }

    mutating func add(_ wait: PlanWait, _ facts: DisasterFacts) {
        if facts.overdueWaits.contains(wait) {
            add(.stalled(wait))
        } else if !waits.contains(wait) {
            waits.append(wait)
        }
    }

    // MARK: The directory

    private mutating func planDirectory(_ facts: DisasterFacts) {
        let group = facts.directory
        if group.hasRivalLeaders { return add(.network(nil)) }
        guard !group.hasMajority else { return }
        if facts.canElect(group) { return add(.election(nil), facts) }
        let survivor = facts.survivors(of: group).first { $0.condition == .running }
        guard let base = survivor ?? facts.replicas(of: group, at: facts.nodes(.fenced)).first else {
            return add(.setUp(absent: facts.nodes(.silent)))
        }
        guard facts.node(base.node)?.clockOffset.magnitude ?? 0 <= Self.clockTolerance else {
            return add(.setClock(node: base.node))
        }
        // A fenced node cannot know who votes in the history that it abandons.
        let lost = survivor == nil ? facts.nodes.map(\.name).filter { $0 != base.node } : facts.lostVoters(of: group)
        let step = PlanStep.recoverDirectory(at: base.node, isFenced: survivor == nil, givingUp: lost)
        add(step, isReady: waits.isEmpty, facts)
    }

    /// Each subject has its own step, so that one which is refused holds no other one up.
    private mutating func planRevocations(_ facts: DisasterFacts, isReady: Bool) {
        for remnant in facts.directoryRemnants {
            switch remnant.state {
            case .notCompared: add(.directoryComparison(at: remnant.node, with: nil), facts)
            case .unreadable: add(.brokenDirectoryRemnant(file: remnant.file, node: remnant.node))
            case .compared where remnant.isOfStranger && !(remnant.revoked.isEmpty && remnant.writes.isEmpty):
                add(.diskOfStranger(file: remnant.file, node: remnant.node))
            case .compared: break
            }
        }
        for subject in Set(facts.ownDirectoryRemnants.flatMap(\.revoked)).sorted() {
            add(.revoke(subject: subject), isReady: isReady, facts)
        }
    }

    // MARK: Nodes

    private mutating func planNodes(_ facts: DisasterFacts, isReady: Bool) {
        let base = entries.first?.step.node
        for node in facts.nodes where node.name != base {
            switch node.state {
            case .silent: break
            case .empty: add(.rejoinEmpty(node: node.name), isReady: isReady, facts)
            case .foreign where !node.displacedBy.isEmpty: add(.stopFormerDisks(node.displacedBy, displaced: node.name))
            case .foreign: add(.salvage(node: node.name))
            case .fenced where node.highestLevel < FeatureLevel.markedHistories: add(.upgradeNode(node.name))
            // The directory cannot offer a node its own disk yet, and cannot be upgraded while the node is fenced.
            case .fenced where facts.featureLevel < FeatureLevel.safeRestores: add(.salvage(node: node.name))
            case .fenced: add(.rejoinWithStores(node: node.name), isReady: isReady, facts)
            case .member, .joining:
                let groups = [facts.directory] + facts.placements.map(\.group)
                if groups.contains(where: { $0.replicas.contains { $0.node == node.name && $0.condition == .diverged } }
                ) {
                    // A fence takes the node from all its groups, so it waits until none needs the node.
                    let isSpare = groups.allSatisfy { group in
                        let electorate = group.electorate(hasWitness: facts.directory.hasMajority)
                        return !group.hasMajority
                            || electorate.canGoOn { group.working.contains($0) && $0 != node.name }
                    }
                    let step = PlanStep.fence(node: node.name)
                    guard node.highestLevel >= FeatureLevel.markedHistories else {
                        add(.upgradeNode(node.name))
                        continue
                    }
                    add(step, isReady: isReady && isSpare && !readySteps.contains { $0.kind == step.kind }, facts)
                } else if node.state == .joining, isReady {
                    add(.joining(node: node.name), facts)
                }
            }
        }
    }

    /// They come last, because a placement does not wait for a node that may never return.
    private mutating func planSilentNodes(_ facts: DisasterFacts, isReady: Bool) {
        let replacements = facts.orders.replacements.filter { facts.node($0.key) != nil }
        let unknown = replacements.values.filter { facts.node($0) == nil }.sorted()
        for node in unknown { add(.addNode(node)) }
        let others = facts.nodes(.silent).filter { replacements[$0] == nil }
        // A recovered directory takes its voters back in one step, and no other change passes that one.
        let isPossible = unknown.isEmpty && (facts.directory.voters.count > 1 || others.allSatisfy(facts.isNonVoter))
        if !replacements.isEmpty { add(.replaceNodes(replacements), isReady: isReady && isPossible, facts) }
        for node in others {
            let blocked = facts.placements.filter { facts.absentFounders(of: $0).contains(node) }
            if blocked.isEmpty, let left = facts.placements.first(where: { facts.lastCopies(of: $0).contains(node) }) {
                add(.startFormerHolder(node, of: left.name))
            } else {
                add(
                    facts.isSpareNonVoter(node) ? .startNonVoter(node) : .startNode(node, neededBy: blocked.map(\.name))
                )
            }
        }
    }
}

extension DisasterFacts {
    /// The most advanced first.
    func replicas(of group: Group, at nodes: [String]) -> [Replica] {
        let usable = group.replicas.filter { nodes.contains($0.node) && [.running, .kept].contains($0.condition) }
        return usable.sorted { ($0.position, $1.node) > ($1.position, $0.node) }
    }

    /// The replicas that a recovery can continue now, the most advanced first.
    func survivors(of group: Group) -> [Replica] { replicas(of: group, at: nodes.filter(\.takesPart).map(\.name)) }

    /// Whether the voters that run could do without a recovery. Empty replicas elect nobody.
    func canElect(_ group: Group) -> Bool {
        let running = survivors(of: group).filter { $0.condition == .running }.map(\.node)
        // A directory that needs a recovery grants nothing afterwards.
        let hasWitness = group.mode != nil && (directory.hasMajority || canElect(directory))
        return group.electorate(hasWitness: hasWitness).canGoOn(with: running.contains)
    }

    /// The nodes that a recovery of the group fences.
    func lostVoters(of group: Group) -> [String] {
        group.voters.filter { voter in node(voter) != nil && !survivors(of: group).contains { $0.node == voter } }
    }

    /// Whether the node holds placements only without a vote.
    func isNonVoter(_ node: String) -> Bool {
        placements.contains { $0.nonVoters.contains(node) } && !placements.contains { $0.holders.contains(node) }
    }

    /// Whether the node can be removed without a successor. A removal needs a majority in each group.
    func isSpareNonVoter(_ node: String) -> Bool {
        let groups = [directory] + placements.map(\.group)
        return isNonVoter(node) && groups.allSatisfy { $0.hasMajority && !$0.voters.contains(node) }
    }

    /// The former holders that may still have a placement of which no node that answers has a replica.
    func lastCopies(of placement: Placement) -> [String] {
        placement.group.hasMajority || !placement.group.replicas.isEmpty ? [] : placement.unwiped
    }

    /// The silent holders of a placement that has no replica left. A restore requires each to say that it is empty.
    func absentFounders(of placement: Placement) -> [String] {
        guard !placement.group.hasMajority, survivors(of: placement.group).isEmpty else { return [] }
        return (placement.holders + placement.nonVoters).filter { node($0)?.state == .silent }
    }
}
