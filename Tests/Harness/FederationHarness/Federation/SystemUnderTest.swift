import TestSupport

/// What a scenario is played on: processes that faults can hit, and clients that reach them. One for each run.
///
/// Everything throws `TestFailure` with what could not be done; none of it leaves a process behind after `end`.
package protocol SystemUnderTest: LoadEnvironment {
    /// Starts everything and waits until it serves, for two minutes at most.
    func start() async throws
    /// Ends everything and undoes all faults, however things stand. May be called twice.
    func end() async

    /// Called as things happen, from any thread: processes that start, are ready, end, begin to lead.
    func observe(_ body: @escaping @Sendable (RunRecord.Event) -> Void)
    /// From now on `now` counts from zero.
    func beginClock()

    /// Names of all nodes, in the topology's order.
    var nodes: [String] { get }
    /// The region of a node.
    func region(of node: String) -> String
    /// Who is meant at this moment; `same` was resolved before.
    func resolve(_ targets: [Target]) async throws -> FaultTargets

    func kill(_ nodes: [String]) async throws
    /// Kills all of them at the same moment, and takes from their disks what they had not synced.
    func losePower(_ nodes: [String]) async throws
    func stop(_ nodes: [String]) async throws
    /// Starts those that do not run; returns when all are ready, and throws when one is not within a minute.
    func start(_ nodes: [String]) async throws
    func pause(_ nodes: [String]) throws
    func resume(_ nodes: [String]) throws
    /// Nil: all of its time again.
    func slowProcessor(_ nodes: [String], share: Double?) throws
    func killModules(of nodes: [String]) throws
    func setHSM(_ which: NodeHSM, of nodes: [String], isAway: Bool) throws
    func setKeyService(_ which: NodeKeyService, of nodes: [String], isAway: Bool) throws
    func wipe(_ nodes: [String]) async throws
    func rejoin(_ node: String) async throws
    func transfer(placement: String, to node: String) async throws
    /// Returns when the change is complete. Throws unless the nodes themselves show it then.
    func change(_ change: FederationChange) async throws
    /// Those that were completed so far.
    var restores: [RunRecord.Restore] { get }
    /// Runs `claviger doctor`, and adds its verdict to `operations`. The run counts from the time `since`.
    func consultDoctor(expecting checks: [String], since: Int64) async throws
    /// Runs a hard drill, and adds it to `operations`. Returns when the region's nodes answer again.
    func drill(_ region: String, hold: Duration, killsCommand: Bool) async throws
    /// Has the node drain, and returns when it has ended.
    func drain(_ node: String) async throws
    /// Nil unless the placement is in two regions.
    func witnessedRegions(of placement: String) -> WitnessedRegions?
    /// Returns the node that has shown the state: the leader, or a stale voter.
    func waitFor(_ wanted: RegionState, in placement: String) async throws -> String
    /// What is known so far.
    var operations: RunRecord.Operations { get }
    /// Of all holders of the placements that were restored or recovered, each placement's at one log entry.
    func replicaDigests() async throws -> [RunRecord.ReplicaDigest]

    /// The second federation of the scenario. This system starts and ends it, and takes faults for its nodes too.
    var partner: (any SystemUnderTest)? { get }
    /// Publishes keys to the partner. Policies need approval from then on, so the other loads are prepared first.
    func preparePartnerLoad() async throws
    /// Waits for that load to end, and looks at what it has left on both sides.
    func finishPartnerLoad() async throws -> RunRecord.PartnerRun?

    /// A fault of the network; the number undoes it.
    func disturb(_ fault: NetworkFault) throws -> Int
    func mend(_ number: Int)
    /// Undoes all that `disturb` did.
    func mendAll()

    func apply(_ fault: DiskFault, to nodes: [String]) throws
    func stepClock(of nodes: [String], by step: Duration) throws
    func setClockRate(of nodes: [String], _ rate: Double) throws
    /// Undoes all faults of the nodes' disks and clocks.
    func resetFaults(of nodes: [String]) throws

    /// Tries in every way that an operator has to get material of the placement from nodes outside it. Returns what was
    /// given out.
    func pull(placement: String, from nodes: [String], ciphertexts: [[UInt8]]) async throws -> [String]

    /// Searches disks and memory of running nodes outside a placement for what must not be there: names of its keys,
    /// `patterns` by a label.
    func leakScan(patterns: [(label: String, bytes: [UInt8], placement: String)]) async throws -> [String]
    /// The audit records of all nodes, after they were ended in order; nodes whose records are not whole.
    func auditRows() async throws -> (rows: [RunRecord.AuditRow], unreadable: Set<String>)
    /// The version of what is tested, for the report.
    var version: String { get }
}

/// What a system says to faults that it has no means for.
extension SystemUnderTest {
    private func cannot(_ what: String) -> TestFailure { TestFailure("this system", "has no way to \(what)") }

    package func losePower(_ nodes: [String]) async throws { throw cannot("take the power from a disk") }
    package func pause(_ nodes: [String]) throws { throw cannot("pause a node") }
    package func resume(_ nodes: [String]) throws { throw cannot("pause a node") }
    package func slowProcessor(_ nodes: [String], share: Double?) throws {
        if !nodes.isEmpty { throw cannot("slow a node down") }
    }
    package func killModules(of nodes: [String]) throws { throw cannot("kill a module") }
    package func setHSM(_ which: NodeHSM, of nodes: [String], isAway: Bool) throws { throw cannot("lose an HSM") }
    package func setKeyService(_ which: NodeKeyService, of nodes: [String], isAway: Bool) throws {
        throw cannot("lose a key service")
    }
    package func wipe(_ nodes: [String]) async throws { throw cannot("replace a disk") }
    package func rejoin(_ node: String) async throws { throw cannot("readmit a node") }
    package func transfer(placement: String, to node: String) async throws { throw cannot("choose a leader") }
    package func change(_ change: FederationChange) async throws { throw cannot("be changed") }
    package var restores: [RunRecord.Restore] { [] }
    package func consultDoctor(expecting checks: [String], since: Int64) async throws { throw cannot("ask a doctor") }
    package func drill(_ region: String, hold: Duration, killsCommand: Bool) async throws { throw cannot("drill") }
    package func drain(_ node: String) async throws { throw cannot("drain a node") }
    package func witnessedRegions(of placement: String) -> WitnessedRegions? { nil }
    package func waitFor(_ wanted: RegionState, in placement: String) async throws -> String {
        throw cannot("work in one of two regions")
    }
    package var operations: RunRecord.Operations { RunRecord.Operations() }
    package func replicaDigests() async throws -> [RunRecord.ReplicaDigest] { [] }

    package var partner: (any SystemUnderTest)? { nil }
    package func preparePartnerLoad() async throws {}
    package func finishPartnerLoad() async throws -> RunRecord.PartnerRun? { nil }

    package func disturb(_ fault: NetworkFault) throws -> Int { throw cannot("disturb its network") }
    package func mend(_ number: Int) {}
    package func mendAll() {}

    package func apply(_ fault: DiskFault, to nodes: [String]) throws { throw cannot("disturb a disk") }
    package func stepClock(of nodes: [String], by step: Duration) throws { throw cannot("change a clock") }
    package func setClockRate(of nodes: [String], _ rate: Double) throws { throw cannot("change a clock") }
    package func resetFaults(of nodes: [String]) throws {}

    package func pull(placement: String, from nodes: [String], ciphertexts: [[UInt8]]) async throws -> [String] {
        throw cannot("ask for a placement's material")
    }
    package func leakScan(
        patterns: [(label: String, bytes: [UInt8], placement: String)]
    ) async throws -> [String] { [] }
    package func auditRows() async throws -> (rows: [RunRecord.AuditRow], unreadable: Set<String>) { ([], []) }
}

/// Nodes, and regions whose clients are meant.
package struct FaultTargets: Sendable, Equatable {
    package var nodes: [String]
    package var clients: [String]

    package init(nodes: [String] = [], clients: [String] = []) {
        self.nodes = nodes
        self.clients = clients
    }

    /// Adds what is not in it yet.
    package mutating func add(_ other: FaultTargets) {
        nodes += other.nodes.filter { !nodes.contains($0) }
        clients += other.clients.filter { !clients.contains($0) }
    }
}

/// Something wrong between hosts. A side names nodes, and regions whose clients are meant.
package enum NetworkFault: Sendable, Equatable {
    case cut(FaultTargets, FaultTargets, isOneWay: Bool)
    /// Nobody of one group reaches one of another; clients that no group names go on reaching everybody.
    case split([FaultTargets])
    case link(FaultTargets, FaultTargets, delay: Duration, loss: Double)
}
