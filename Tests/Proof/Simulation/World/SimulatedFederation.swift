import Cluster
import KeyModel
import KeyReplication
import Peering
import Raft
import Storage
import Wire

/// A whole federation in one thread and in virtual time. Its plan decides everything: the same seed gives the same run,
/// step by step, in every process.
///
/// The nodes run the production `ShardCore` with `Raft`, `KeyReplication` and the formats of the log. The network, the
/// disks, the clocks and the people are simulated. After each step a `InvariantChecker` looks at what changed.
package final class SimulatedFederation {
    enum Phase { case setup, trouble, healing }

    package let plan: SimulationPlan
    let checker = InvariantChecker()
    let streams: RandomStreams
    var now: UInt64 = 1_000_000_000
    private var queue = EventQueue()
    /// Whether the operators had their turn just now.
    private var isManaged = false
    /// Those in service.
    var nodes: [SimulatedNode] = []
    /// By number: also those that are not added yet, or removed.
    private(set) var machines: [SimulatedNode] = []
    var target: TargetTopology
    var network: SimulatedNetwork
    var clients: [SimulatedClient] = []
    var manager: SimulatedManager
    var phase = Phase.setup
    var healingSince: UInt64 = 0
    var troubleEnds: UInt64 = 0
    /// Until then no fault strikes and the network loses nothing.
    var quietUntil: UInt64 = 0
    var operations: [UInt64: Purpose] = [:]
    var lastOperation: UInt64 = 0
    var lastMessage: UInt64 = 0
    package internal(set) var events = RareEventCounts()
    /// What the cores handled: messages, heartbeats and ticks of single groups.
    package internal(set) var steps: UInt64 = 0
    package internal(set) var trace: Trace
    var log = CallLog()
    var disaster = Disaster()
    var database = SimulatedDatabase()
    var flood = Flood()
    /// Nil unless the federation shares keys with another one.
    weak var partnership: SimulatedPartnership?

    /// Who waits for an answer.
    enum Purpose {
        case client(Int)
        case manager(GroupID)
        case offer(SnapshotDelivery)
        case chunk(SnapshotDelivery)
        case intrusion
        case controller(GroupID)
        case removalWithKeys
        /// Is told whether the command was accepted.
        case maintenance((Bool) -> Void)
        /// Is told the outcome, or nil where that is not known.
        case recovery((AppliedProposal?) -> Void)
        /// Is told whether a quorum read, or the start of a history, has succeeded.
        case command((Bool) -> Void)
    }

    package init(plan: SimulationPlan, keeping: Trace.Keeping = .nothing) {
        let plan = plan.completed
        self.plan = plan
        target = TargetTopology(plan: plan)
        streams = RandomStreams(plan: plan)
        network = SimulatedNetwork(nodes: plan.machines, streams: streams)
        manager = SimulatedManager(plan: plan)
        trace = Trace(nodes: plan.machines, keeping: keeping)
        let olderPrograms = plan.olderPrograms
        for number in 1...plan.machines {
            let rate = plan.faults.contains(.clockRates) ? UInt64(800 + streams[.clockRates].draw(below: 401)) : 1000
            let clock = SimulatedClock(rate: rate, offset: UInt64(streams[.clocks].draw(below: 1_000_000_000)))
            let node = SimulatedNode(
                number: number, region: plan.region(ofNode: number).name, clock: clock, storeID: newStoreID())
            if !olderPrograms.contains(number) { node.featureLevel = plan.newestFeatureLevel }
            node.isOutdated = plan.faults.contains(.upgrades) && number <= plan.nodes
            node.file = target.endpoints
            machines.append(node)
        }
        nodes = Array(machines.prefix(plan.nodes))
        for place in 0..<plan.clients { clients.append(SimulatedClient(number: place)) }
    }

    func node(_ number: Int) -> SimulatedNode { machines[number - 1] }

    func newStoreID() -> [UInt8] { streams[.storeIDs].bytes(16) }

    func record(
        _ kind: TraceStep.Kind, _ node: SimulatedNode?, about group: GroupID? = nil, isRoutine: Bool = false,
        _ words: @autoclosure () -> String = ""
    ) {
        trace.record(kind, node: node.map { UInt16($0.number) }, group: group?.rawValue, isRoutine: isRoutine, words())
    }

    // MARK: The run

    /// Runs to the end: standing up, trouble, healing. Returns what did not hold, or nil.
    package func run() -> Violation? {
        defer { end() }
        begin()
        while true {
            if case .ended(let violation) = step() { return violation }
        }
    }

    /// Whether the run goes on after an event.
    enum Progress {
        case running
        /// With what did not hold, or nil.
        case ended(Violation?)
    }

    /// When the next event is due.
    var nextEventAt: UInt64 { queue.firstTime ?? 0 }

    /// Lets the next event happen.
    func step() -> Progress {
        guard let (at, happen) = queue.popFirst() else { return .ended(Violation("I23", "nothing is left to happen")) }
        now = max(now, at)
        trace.begin(at: now)
        isManaged = false
        happen()
        if let violation = checker.violation { return .ended(violation) }
        if isManaged, phase == .healing, isHealed { return .ended(finish()) }
        return lateness.map { .ended($0) } ?? .running
    }

    /// What is still to happen holds the federation.
    func end() {
        queue = EventQueue()
        operations = [:]
    }

    func begin() {
        let voters = SimulatedManager.directoryVoters(of: nodes.count)
        let members = Membership(
            voters: nodes.prefix(voters).map(\.replica), learners: nodes.dropFirst(voters).map(\.replica))
        checker.begin(SimulationPlan.directory, membership: members)
        for placement in plan.placements { checker.begin(placement.group, membership: founders(of: placement)) }
        for node in nodes {
            putDisk(into: node)
            boot(node, after: .kept)
            create(SimulationPlan.directory, members, on: node)
        }
        for placement in plan.placements {
            let membership = founders(of: placement)
            for number in placement.holders {
                node(number).epochKeys[placement.group] = [.first: WrapHistory.firstEpochKey]
                create(placement.group, membership, on: node(number))
            }
        }
        for client in clients.indices { schedule(at: now + UInt64(client) * 1_000_000) { self.act(client) } }
        schedule(at: now, manageAgain)
    }

    private func founders(of placement: SimulationPlan.PlacementPlan) -> Membership {
        let holders = placement.holders.map(node)
        var members = Membership(voters: holders.map(\.replica))
        guard plan.hasTwoRegions else { return members }
        members.regions = plan.regions(of: placement.holders).map { region in
            RegionVoters(region, voters: holders.filter { $0.region == region }.map(\.replica))
        }
        return members
    }

    /// Lets something happen at a time, after all that was scheduled for it before.
    func schedule(at time: UInt64, _ happening: @escaping () -> Void) { queue.add(happening, at: time) }

    private func manageAgain() {
        manage()
        isManaged = true
        schedule(at: now + 100_000_000, manageAgain)
    }

    /// How long healing may take; nanoseconds of virtual time. With one entry for each round trip, the many nodes of
    /// two regions fill the log for minutes, and every repair queues behind that.
    private var patience: UInt64 {
        let isCongested = plan.hasTwoRegions && plan.limits.append == 1 && plan.limits.inflight == 1
        return isCongested ? 360_000_000_000 : 180_000_000_000
    }

    private var lateness: Violation? {
        switch phase {
        case .setup: now > 120_000_000_000 ? Violation("I23", "the federation did not stand up") : nil
        case .trouble: nil
        case .healing: now > healingSince + patience ? Violation(unhealed.invariant, unhealed.text) : nil
        }
    }

    /// The last look, when everything has come to rest.
    private func finish() -> Violation? {
        for placement in plan.placements { checkRest(placement.group) }
        checkRest(SimulationPlan.directory)
        events.note(.repeatedWithSameOutcome, checker.repeats)
        checkAuditRows()
        checkRecordsAfterFlood()
        for client in clients { if let pending = client.pending { log.gaveUp(pending, client.number) } }
        let (verdicts, overtakenRefusals) = log.judge(in: checker.groups)
        events.note(.appliedAfterRefusal, overtakenRefusals)
        for verdict in verdicts {
            switch verdict {
            case .linearizable: events.note(.historyOrdered)
            case .unknown: events.note(.historyUnknown)
            case .violated(let violation): checker.fail("linearizability", "\n\(violation.diagram)")
            }
        }
        return checker.violation
    }

    private func checkRest(_ group: GroupID) {
        checkKeys(of: group)
        if plan.followsPlans { checkNothingIsOwed(in: group) }
        for node in nodes where node.condition == .running { checkStoredBodies(of: group, at: node) }
        for key in checker.groups[group]?.wraps.view.tenants.compactMap(\.current) ?? [] {
            events.note(.tenantKeyReplaced, UInt64(key.number.rawValue - 1))
        }
        guard let known = checker.groups[group], let last = known.acknowledged.last?.index else { return }
        checker.require(
            known.lastApplied.index >= last, "I4",
            "group \(group.rawValue) acknowledged index \(last.rawValue), and nobody applied it")
    }
}

/// What is to happen, by time; things due at the same time come in the order in which they were added. A binary heap.
private struct EventQueue {
    private struct Item {
        var at: UInt64
        var number: UInt64
        var happening: () -> Void

        func precedes(_ other: Item) -> Bool { at == other.at ? number < other.number : at < other.at }
    }

    private var heap: [Item] = []
    private var nextNumber: UInt64 = 0

    var firstTime: UInt64? { heap.first?.at }

    mutating func add(_ happening: @escaping () -> Void, at time: UInt64) {
        heap.append(Item(at: time, number: nextNumber, happening: happening))
        nextNumber += 1
        var child = heap.count - 1
        while child > 0, heap[child].precedes(heap[(child - 1) / 2]) {
            heap.swapAt(child, (child - 1) / 2)
            child = (child - 1) / 2
        }
    }

    mutating func popFirst() -> (at: UInt64, happening: () -> Void)? {
        guard let first = heap.first, let last = heap.popLast() else { return nil }
        guard !heap.isEmpty else { return (first.at, first.happening) }
        // The last one takes the place of the first and sinks to where it belongs.
        heap[0] = last
        var parent = 0
        while 2 * parent + 1 < heap.count {
            var child = 2 * parent + 1
            if child + 1 < heap.count, heap[child + 1].precedes(heap[child]) { child += 1 }
            guard heap[child].precedes(heap[parent]) else { break }
            heap.swapAt(child, parent)
            parent = child
        }
        return (first.at, first.happening)
    }
}
