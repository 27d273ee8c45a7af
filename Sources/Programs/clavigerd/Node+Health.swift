import Audit
import AuditOperations
import Cluster
import FederationOperations
import Files
import KeyModel
import KeyReplication
import LeaseOperations
import MetricsPort
import NodeEndpoints
import Raft
import RecoveryOperations
import Sealing
import ServiceCore
import Serving
import Synchronization
import Telemetry
import Topology
import Transport
import Verification

/// Gathers the node's facts, and gives their judgement to `NodeStatus`, `/metrics` and `/healthz`.
extension Node {
    /// Why an Encrypt in the placement would be refused now; nil if it would be served. Anyone may read the text.
    func refusal(in placement: PlacementName) -> String? {
        if let reason = refusalOfAllCalls(audit: auditState()) { return reason }
        // Whether a placement exists elsewhere is not for callers without a certificate.
        guard placements[placement] != nil || NodeHealth(core: core).assignedPlacements.contains(placement) else {
            return "this node does not hold placement \(placement)"
        }
        do throws(KMSError) {
            try NodeHealth(core: core).checkServing(placement)
            return nil
        } catch {
            return error.nativeMessage
        }
    }

    /// The judgement as a caller of `NodeStatus` may see it.
    func report(for context: RequestContext, under jurisdictions: [String], groups: [GroupCondition]) -> HealthReport {
        let facts = facts(groups: groups)
        let open = jurisdictions.isEmpty ? nil : placementsOpen(under: jurisdictions)
        var visible = Diagnosis()
        for finding in Diagnosis(of: facts, now: Self.wallClock()).findings where finding.isShown(ifOpen: open) {
            let action = finding.check.requiredAction
            let placement = finding.placement.flatMap { try? PlacementName($0) }
            if let exporter = finding.exporter {
                // Whoever may not learn of the exporter gets the note on the placement's exports, and no count of them.
                if mayLearn(of: exporter, in: placement, context) { visible.add(finding) }
                continue
            }
            guard let action, !NodeHealth(core: core).allows(action, in: placement, to: context) else {
                visible.add(finding)
                continue
            }
            // Even the number of findings about shares or partners would tell something.
            let isNoted = visible.findings.contains { $0.check == .partner && $0.placement == finding.placement }
            if finding.check == .shares || finding.check == .partner && isNoted { continue }
            guard !Diagnosis.Check.watches.contains(finding.check) else { continue }
            visible.add(Self.denial(of: finding.check, finding.subject, in: finding.placement, needing: action))
        }
        for note in deniedWatches(for: context) where note.isShown(ifOpen: open) { visible.add(note) }
        let automatic = seals.keyring.status.filter { $0.isEnrolled && $0.kind != .escrow }.map { seal in
            AutomaticSeal(
                seal.name, service: seal.key?.failureDomain ?? "", keyDigest: (try? seal.key?.digest()) ?? [],
                keyVersion: seal.keyVersion)
        }
        return HealthReport(standing: facts.standing, findings: visible.findings, seals: automatic)
    }

    /// A watch has findings only while something is wrong, so its note must not depend on them.
    private func deniedWatches(for context: RequestContext) -> [Diagnosis.Finding] {
        let health = NodeHealth(core: core)
        return placements.all.map(\.name).flatMap { name in
            Diagnosis.Check.watches.compactMap { check -> Diagnosis.Finding? in
                guard let action = check.requiredAction, !health.allows(action, in: name, to: context) else {
                    return nil
                }
                return Self.denial(of: check, name.rawValue, in: name.rawValue, needing: action)
            }
        }
    }

    private static func denial(
        of check: Diagnosis.Check, _ subject: String, in placement: String?, needing action: Action
    ) -> Diagnosis.Finding {
        Diagnosis.Finding(
            .note, check, subject,
            "not checked: this requires the permission \(action.rawValue) in \(placement ?? "the federation")",
            advice: "run the check as an operator", placement: placement ?? "")
    }

    /// Whether the caller may know that policies hide records from an exporter. The policies themselves tell that too,
    /// so an operator learns of it even if the same statement hides those records from the operator.
    private func mayLearn(of exporter: String, in placement: PlacementName?, _ context: RequestContext) -> Bool {
        let health = NodeHealth(core: core)
        return exporter == context.principal || health.allows(.readAudit, in: placement, to: context)
            || health.allows(.getPolicy, in: placement, to: context)
    }

    /// A placement may hold back a wider rule of the directory, so both must allow the jurisdictions.
    private func placementsOpen(under jurisdictions: [String]) -> Set<String> {
        let open = directory.state.placements.filter { listed in
            let inForce = placements[listed.name]?.view.placement?.placement ?? listed
            return listed.permits(jurisdictions: jurisdictions) && inForce.permits(jurisdictions: jurisdictions)
        }
        return Set(open.map(\.name.rawValue))
    }

    func registerHealthMetric() {
        let help = "The worst finding of a check: 0 ok, 1 note, 2 warning, 3 failure."
        metrics.observe(MetricName.health, help: help) { [weak self] in
            guard let self else { return [] }
            let facts = facts(groups: [])
            let worst = Diagnosis(of: facts, now: Self.wallClock()).worstFindings
            var samples = worst.map { Self.sample($0.severity, $0.check, $0.placement ?? "") }
            // Alerts name these checks, so their series exist before their first finding does.
            for check in [.remnant] + Diagnosis.Check.watches {
                let found = Set(worst.filter { $0.check == check }.map(\.placement))
                let without = facts.placements.map(\.name).filter { !found.contains($0) }
                samples += without.map { Self.sample(.ok, check, $0) }
            }
            return samples
        }
    }

    private static func sample(
        _ severity: Diagnosis.Severity, _ check: Diagnosis.Check, _ placement: String
    ) -> MetricSample {
        MetricSample(Double(severity.rank), ["check": check.rawValue, "placement": placement])
    }

    /// Whether a soft or a hard drill has taken the node out of service.
    var isInDrill: Bool { isolation.isActive || silence.isActive }

    // MARK: Facts

    /// `groups` adds why replicas have stopped, which only their threads can tell.
    private func facts(groups: [GroupCondition]) -> NodeFacts {
        var facts = NodeFacts(settings.node.name)
        let auditState = auditState()
        let refusal = refusalOfAllCalls(audit: auditState)
        facts.standing = standing
        facts.isDraining = runner.isDraining
        facts.isIsolated = isInDrill
        facts.replicas = replicaFacts(groups: groups)
        facts.placements = NodeHealth(core: core).assignedPlacements.map { placementFacts(of: $0, refusal: refusal) }
        facts.remnants = RemnantFacts.all(of: controllers.remnants)
        facts.seals = seals.keyring.status.filter(\.isEnrolled).map { NodeFacts.Seal($0) }
        facts.audit = auditState
        facts.auditHeads = NodeFacts.AuditHeads(
            wait: auditing.service.unanchoredMilliseconds, fault: auditing.service.headFault)
        facts.exports = ([""] + placements.all.map(\.name.rawValue)).map(exportFacts(of:))
        facts.host = Self.hostState(settings, cluster)
        facts.usableDescriptors = UInt64(clamping: settings.descriptors.limit)
        facts.memory = NodeMemory.facts
        facts.certificateEnds = certificateEnd.milliseconds
        facts.authorityDaysLeft = identityReloader.admission.authorityDaysLeft
        facts.renewalFailures = identityReloader.renewer?.failures ?? 0
        facts.certificateProblem = identityReloader.problem
        if identityReloader.refusesFiles { facts.refusedFiles.append("identity") }
        if http?.certificate.refusesFiles == true { facts.refusedFiles.append("HTTP certificate") }
        if kmip?.certificate.refusesFiles == true { facts.refusedFiles.append("KMIP certificate") }
        facts.foreignAuthorities = identityReloader.foreignAuthorities
        facts.kmip = kmip?.facts
        return facts
    }

    private var standing: NodeFacts.Standing {
        if let fence = cluster.fence { return .fenced(fence) }
        if cluster.diskRefusal != nil { return .turnedAway }
        guard !controllers.directory.isRegistered else { return .member }
        if cluster.diskAcceptance.isUnknown(as: settings.node.name) { return .unknown }
        return directory.state.cluster == nil && placements.all.isEmpty ? .notJoined : .unregistered
    }

    /// The log learns of a full disk only when it writes, so an idle node looks for itself.
    private func auditState() -> NodeFacts.AuditState {
        let statistics = audit.statistics
        let free = HostState(storePath: settings.storePath, auditPath: settings.auditPath).audit?.free ?? .max
        if statistics.isFailing || free < Diagnosis.auditReserve { return .failing }
        return statistics.isDegraded ? .slow : .good
    }

    private func refusalOfAllCalls(audit: NodeFacts.AuditState) -> String? {
        if cluster.fence != nil { return "the node is fenced" }
        if !openFlag.isSet { return "the node does not accept calls yet" }
        if runner.isDraining { return "the node is draining" }
        if isInDrill { return "the node is out of service for a drill" }
        if let problem = identityReloader.problem { return problem }
        return audit == .failing ? "the audit log is failing" : nil
    }

    private func replicaFacts(groups: [GroupCondition]) -> [NodeFacts.Replica] {
        let runtimes = Dictionary(placements.all.map { ($0.group, $0) }) { first, _ in first }
        let reasons = Dictionary(groups.map { ($0.id, $0.stopped) }) { first, _ in first }
        return cluster.publishedStatuses.compactMap { status -> NodeFacts.Replica? in
            let runtime = runtimes[status.group]
            // A group has no runtime for a moment while it is made or removed, and for good if its removal has failed.
            let name =
                runtime?.name ?? (status.isStopped ? directory.state.group(status.group.rawValue)?.placement : nil)
            guard name != nil || status.group == GroupID.directory else { return nil }
            var replica = NodeFacts.Replica(group: status.group.rawValue, placement: name?.rawValue ?? "")
            replica.leader = status.leader == .none ? "" : "node \(status.leader.node)"
            if status.isStopped {
                replica.stopped = reasons[status.group.rawValue].flatMap { $0 } ?? "see the node's log for the reason"
            }
            replica.hasDiverged = status.hasDiverged
            replica.age = cluster.freshness(of: status.group).map { UInt64(max(0, $0 / .milliseconds(1))) }
            replica.maximumAge = runtime?.view.placement.map { UInt64(max(0, $0.placement.maxStaleness)) }
            return replica
        }
    }

    private func placementFacts(of name: PlacementName, refusal: String?) -> NodeFacts.Placement {
        var facts = NodeFacts.Placement(name.rawValue, service: refusal.map { .refuses($0) } ?? service(in: name))
        guard let runtime = placements[name], !runtime.status.isStopped, let record = runtime.view.placement else {
            return facts
        }
        facts.restore =
            switch record.restoration?.stage {
            case .loading: .loading
            case .redoing: .redoing
            case .held: .held
            case .discarding: .discarding
            case nil: record.restoring.isEmpty ? nil : .loading
            }
        facts.departures = compliance.departures(of: name)
        facts.flaggedPrincipals = compliance.flaggedCount(in: name)
        let isConfirmed = runtime.age(now: monotonicNow()).map { $0 / 1_000_000 <= record.placement.maxStaleness }
        if isConfirmed == true, record.restoreRefusal == nil {
            facts.backups = BackupFacts(runtime.view, generation: record.generation, in: core.directory.state)
            facts.unsharedWrites = record.mode.unshared.count
            facts.epochs = EpochFacts(runtime.view, now: Self.wallClock())
            facts.heldDestructions = runtime.view.keysWithHeldDestruction
            if runtime.view.resourceCount(of: .secretSchedule) > 0 {
                facts.overdueSchedules = runtime.view.overdueScheduleCount(now: Self.wallClock())
            }
            facts.overdueLeases = runtime.view.overdueLeases(at: Self.wallClock())
            facts.partners = PartnerFacts.all(
                in: runtime.view, rule: record.placement, revocations: core.access.revocations, now: Self.wallClock())
        }
        return facts
    }

    private func service(in name: PlacementName) -> NodeFacts.Service {
        do throws(KMSError) {
            try NodeHealth(core: core).checkServing(name)
            return .serves
        } catch {
            return error.code == .sovereigntyViolation ? .excluded : .refuses(error.nativeMessage)
        }
    }

    private func exportFacts(of placement: String) -> ExportFacts {
        let readers = auditing.exports.readers(of: placement)
        let now = monotonicNow()
        let milliseconds = { (nanoseconds: UInt64) in Int64(nanoseconds / 1_000_000) }
        let exporters = readers.map { reader in
            var exporter = ExportFacts.Exporter(
                position: reader.position, silence: milliseconds(now - reader.lastReadAt))
            exporter.span = milliseconds(reader.lastReadAt - reader.firstReadAt)
            exporter.longestPause = milliseconds(reader.longestPause)
            exporter.stall = milliseconds(reader.stall)
            return exporter
        }
        let partial = partialExporters(of: placement)
        var facts = ExportFacts(placement: placement, exporters: exporters, partialExporters: partial)
        if let lag = auditing.exports.lag(of: placement), lag.isFollowed {
            facts.followerLag = milliseconds(lag.nanoseconds)
        }
        return facts
    }

    private func partialExporters(of placement: String) -> [PartialExporter] {
        let readers = auditing.partialExports.readers(of: placement)
        let now = monotonicNow()
        return readers.map { reader in
            let outcome: PartialExporter.Outcome =
                switch reader.outcome {
                case .noticed: .noticed
                case .unnoticed: .unnoticed
                case .refused: .refused
                }
            return PartialExporter(
                reader.principal, outcome: outcome, silence: .nanoseconds(now - reader.lastReadAt),
                longestPause: .nanoseconds(reader.longestPause))
        }
    }
}

/// Lets the server, which is made before its node is complete, ask for the node's judgement.
final class HealthReporter: Sendable {
    private struct State {
        weak var node: Node?
    }

    private let state = Mutex(State())

    func attach(_ node: Node) { state.withLock { $0.node = node } }

    /// Whether the node would serve an Encrypt in the placement.
    func serves(_ placement: PlacementName) -> Bool {
        state.withLock { $0.node }.map { $0.refusal(in: placement) == nil } ?? false
    }

    var isReady: Bool { state.withLock { $0.node }?.readiness().isReady ?? false }

    func report(for context: RequestContext, under jurisdictions: [String], groups: [GroupCondition]) -> HealthReport? {
        state.withLock { $0.node }?.report(for: context, under: jurisdictions, groups: groups)
    }
}

extension NodeFacts.Seal {
    /// The cause of a failure stays on the machine, because it names files and devices.
    init(_ status: SealStatus) {
        let proof: Proof = status.proof.problem != nil ? .failed : status.proof.provedAt == nil ? .notTried : .passed
        self.init(status.name, proof: proof, isEscrow: status.kind == .escrow)
        keyVersion = status.keyVersion
        isRewrapFailing = status.rewrap.problem != nil
        switch status.binding {
        case .isIgnored: flaws.append(status.kind == .pkcs11 ? .tokenIgnoresBinding : .serviceIgnoresBinding)
        case .gotNoAnswer: flaws.append(.bindingUntested)
        case .holds, nil: break
        }
        if status.key?.hasGlobalEndpoint == true { flaws.append(.globalEndpoint) }
    }
}

extension Diagnosis.Check {
    /// What a caller needs besides `readCluster` to see its findings.
    fileprivate var requiredAction: Action? {
        switch self {
        case .backup, .shares: .describeBackups
        case .export, .anomaly: .readAudit
        case .destruction: .getKeyUsage
        case .partner: .getPolicy
        case .epoch: .describeEpochs
        case .compliance: .createReport
        case .node, .membership, .version, .clock, .disk, .certificate, .limits, .seal, .audit, .kmip, .quorum,
            .history, .remnant, .serving, .restore, .schedule, .lease, .loss, .recovery, .jurisdiction, .regions:
            nil
        }
    }
}
