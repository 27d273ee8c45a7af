import AccessOperations
import Audit
import Cluster
import EpochOperations
import FederationOperations
import Files
import KeyModel
import KeyOperations
import KeyReplication
import LeaseOperations
import MetricsPort
import NodeEndpoints
import Peering
import Raft
import ServiceCore
import Serving
import Storage
import Telemetry
import Topology
import UnaryGRPC
import Verification

extension Node {
    /// Gauges that are read when somebody scrapes.
    func registerMetrics() {
        ProcessMetrics.register(in: metrics, version: Self.version, node: settings.node.name)
        let descriptors = Double(settings.descriptors.limit)
        metrics.observe(MetricName.descriptorLimit, help: "File descriptors that the process may have.") {
            [MetricSample(descriptors)]
        }
        metrics.observe(MetricName.compromisedUses, help: "Calls that a compromised version served.", isCounter: true) {
            [keys] in [MetricSample(Double(keys.crypto.compromisedUseCount))]
        }
        let cluster = cluster
        let perGroup: (@escaping @Sendable (PublishedGroupStatus) -> Double) -> @Sendable () -> [MetricSample] = {
            value in { cluster.publishedStatuses.map { MetricSample(value($0), ["group": "\($0.group.rawValue)"]) } }
        }
        metrics.observe(
            MetricName.groupLeader, help: "Node number of the group's leader, 0 for none.",
            perGroup { $0.isStopped ? 0 : Double($0.leader.node) })
        metrics.observe(MetricName.groupTerm, help: "Election term.", perGroup { Double($0.term.rawValue) })
        metrics.observe(MetricName.groupCommit, help: "Committed index.", perGroup { Double($0.commit.rawValue) })
        metrics.observe(MetricName.groupApplied, help: "Applied index.", perGroup { Double($0.applied.rawValue) })
        metrics.observe(
            MetricName.groupLag, help: "Committed entries not yet applied here.",
            perGroup { Double($0.commit.rawValue) - Double(min($0.commit.rawValue, $0.applied.rawValue)) })
        metrics.observe(
            MetricName.groupHalted, help: "1 when the group stopped on this node.", perGroup { $0.isStopped ? 1 : 0 })
        metrics.observe(MetricName.groupFreshness, help: "Seconds since a quorum confirmed the group's state here.") {
            cluster.publishedStatuses.compactMap { status in
                cluster.freshness(of: status.group).map {
                    MetricSample($0 / .seconds(1), ["group": "\(status.group.rawValue)"])
                }
            }
        }
        if let space = cluster.space {
            metrics.observe(MetricName.storageFree, help: "Free bytes of the disk under the store.") {
                [MetricSample(Double(space.free))]
            }
            metrics.observe(
                MetricName.storageLevel, help: "Room under the store: 0 good, 1 no new writes, 2 no entries at all."
            ) { [MetricSample(Double(space.level.rawValue))] }
        }
        let network = network
        metrics.observe(MetricName.peerConnected, help: "Peers with an open consensus connection.") {
            [MetricSample(Double(network.statistics.connectedPeers))]
        }
        settings.threads.register(in: metrics)
        NodeMemory.register(in: metrics)
        seals.register(in: metrics)
        registerCertificateMetrics()
        registerPlacementMetrics()
        registerLeaseMetrics()
        registerRegionMetrics()
        registerHealthMetric()
        registerHeldReplyMetrics()
    }

    private func registerHeldReplyMetrics() {
        let server = server
        metrics.observe(MetricName.heldReplyBytes, help: "Bytes that wait for callers to read their replies.") {
            [MetricSample(Double(server.heldReplies.heldBytes))]
        }
        metrics.observe(MetricName.deferredCalls, help: "Calls that waited behind unread replies.", isCounter: true) {
            [MetricSample(Double(server.heldReplies.deferredCalls))]
        }
        metrics.observe(MetricName.droppedCalls, help: "Calls that a limit on unread replies ended.", isCounter: true) {
            let dropped = server.heldReplies.droppedCalls
            return HeldReplyLimits.Limit.allCases.map { MetricSample(Double(dropped[$0] ?? 0), ["limit": $0.rawValue]) }
        }
    }

    private func registerPlacementMetrics() {
        let placements = placements
        let approvals = ApprovalService(core: core)
        func observe(_ name: String, _ help: String, _ value: @escaping @Sendable (PlacementRuntime) -> Int) {
            metrics.observe(name, help: help) {
                placements.all.map { MetricSample(Double(value($0)), ["group": "\($0.group.rawValue)"]) }
            }
        }
        let epochs: @Sendable (PlacementRuntime) -> EpochFacts = { EpochFacts($0.view, now: Self.wallClock()) }
        observe(MetricName.epochAge, "Seconds since the current epoch was activated.") { Int(epochs($0).age / 1000) }
        observe(MetricName.epochPeriod, "Seconds between turnovers of the epoch, 0 for none.") {
            Int(epochs($0).period / 1000)
        }
        observe(MetricName.oldEpochs, "Replaced epochs whose key a holder may still have.") { epochs($0).oldEpochs }
        observe(MetricName.unwipedHolders, "Former holders whose wipe is neither confirmed nor attested.") {
            epochs($0).unwipedDisks
        }
        observe(MetricName.pendingDestruction, "Versions whose destruction is scheduled.") {
            $0.view.versionsPendingDestruction
        }
        observe(MetricName.approvalsPending, "Requests that wait for approvers.") { approvals.pendingApprovals(at: $0) }
        observe(MetricName.secretSchedules, "Secrets that get generated versions on a schedule.") {
            $0.view.resourceCount(of: .secretSchedule)
        }
        observe(MetricName.overdueSchedules, "Schedules whose next version is half an hour late.") {
            $0.view.overdueScheduleCount(now: Self.wallClock())
        }
        metrics.observe(MetricName.throttled, help: "Uses of keys that a rate limit refused.", isCounter: true) {
            placements.all.flatMap { runtime in
                RateLimit.Scope.allCases.map {
                    let labels: MetricLabels = ["group": "\(runtime.group.rawValue)", "scope": $0.rawValue]
                    return MetricSample(Double(runtime.throttled[$0] ?? 0), labels)
                }
            }
        }
    }

    private func registerLeaseMetrics() {
        let placements = placements
        metrics.observe(MetricName.leases, help: "Leases of database accounts.") {
            placements.all.flatMap { runtime in
                AccountLease.State.allCases.map { state in
                    let labels: MetricLabels = ["placement": runtime.name.rawValue, "state": state.rawValue]
                    return MetricSample(Double(runtime.view.resourceCount(of: state.kind)), labels)
                }
            }
        }
        metrics.observe(MetricName.leasesOverdue, help: "Leases that ended over a minute ago and keep their account.") {
            placements.all.map { runtime in
                let count = runtime.view.overdueLeases(at: Self.wallClock()) ?? 0
                return MetricSample(Double(count), ["placement": runtime.name.rawValue])
            }
        }
    }

    private func registerCertificateMetrics() {
        let identity = identityReloader
        let directory = directory
        metrics.observe(MetricName.certificateDays, help: "Days until this node's certificate expires.") {
            [MetricSample(Double(identity.daysLeft))]
        }
        metrics.observe(MetricName.authorityDays, help: "Days until the authority of this node's certificate ends.") {
            [MetricSample(Double(identity.admission.authorityDaysLeft))]
        }
        metrics.observe(MetricName.renewalFailures, help: "Attempts at the signer that failed in a row.") {
            [MetricSample(Double(identity.renewer?.failures ?? 0))]
        }
        metrics.observe(MetricName.revokedCertificates, help: "Entries in the list of revoked certificates.") {
            [MetricSample(Double(directory.state.cluster?.revocations.count ?? 0))]
        }
    }

    /// What `claviger doctor` is told of this machine.
    static func hostState(_ settings: NodeSettings, _ cluster: ClusterNode) -> HostState {
        var state = HostState(storePath: settings.storePath, auditPath: settings.auditPath)
        // The store's own figure knows of quotas.
        if let space = cluster.space { state.store?.free = space.free }
        state.openDescriptors = ProcessMetrics.openDescriptors().map { UInt64($0) }
        return state
    }

    /// What an operator does about a node that its peers turn away. Only the doctor sees whether a recovery needs its
    /// replicas.
    var recovery: String {
        guard cluster.fence == nil else {
            return CommandLineAdvice.forFencedNode(fence.node, canReturn: fence.canReturn)
        }
        if case .removed = cluster.diskRefusal?.cause {
            return "a removed node cannot return: give it a new number in the topology, and apply that"
        }
        return cluster.publishedStatuses.isEmpty
            ? "run `claviger node rejoin \(settings.node.name)`"
            : "keep its disk and run `claviger recover`, which says what must come before `claviger node rejoin "
                + "\(settings.node.name)`"
    }

    /// Ready when the node is in the directory, and a quorum has confirmed each of its placements once. It stays ready
    /// without a quorum, since rolling upgrades and Services depend on that; `refusal(in:)` says whether it serves.
    func readiness() -> Readiness {
        var reasons: [String] = []
        if let refusal = cluster.fence ?? cluster.diskRefusal?.text {
            reasons.append("\(refusal); \(recovery)")
        }
        if let problem = identityReloader.problem { reasons.append("node \(settings.node.name): \(problem)") }
        if runner.isDraining { reasons.append("the node is draining") }
        if !openFlag.isSet { reasons.append("the node does not accept calls yet") }
        if isInDrill { reasons.append("the node is out of service for a drill") }
        switch cluster.space?.level ?? .good {
        case .good: break
        case .low: reasons.append("the disk of node \(settings.node.name) is nearly full: the node accepts no writes")
        case .full:
            reasons.append(
                "the disk of node \(settings.node.name) is full: the node accepts no log entries from other nodes")
        }
        reasons += controllers.epochs.sealedPlacements.map { "an epoch key of placement \($0) is missing" }
        if audit.isDegraded { reasons.append("the audit log is failing or slow") }
        if cluster.diskAcceptance.isUnknown(as: settings.node.name), !controllers.directory.isRegistered {
            reasons.append("the federation does not know this node: apply a topology that includes it")
        }
        if !controllers.directory.isRegistered { reasons.append("the node is not registered in the directory yet") }
        for status in cluster.publishedStatuses where status.isStopped {
            reasons.append("group \(status.group.rawValue) stopped on this node; see the node's log for the reason")
        }
        for runtime in placements.all where runtime.age(now: monotonicNow()) == nil {
            reasons.append("placement \(runtime.name) has not been confirmed by a quorum yet")
        }
        // With one voter in each region, the next restart of a rolling upgrade would stop the placement.
        for group in directory.state.groups where group.replicas.count == 2 && awaitsBothRegions(in: group) {
            reasons.append(QuorumStanding.reason(awaitingBothRegionsOf: group.placement.rawValue))
        }
        return Readiness(isReady: reasons.isEmpty, reasons: reasons)
    }
}
