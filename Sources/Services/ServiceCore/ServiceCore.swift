package import Audit
package import Cluster
import KeyCrypto
package import KeyModel
package import KeyReplication
import Raft
import Synchronization

/// The use cases. Every protocol calls these and nothing below them.
///
/// Crypto calls are synchronous and hand back their audit record; everything else is `async` and answers after its
/// record is durable.
package final class KeyService: Sendable {
    package let node: String
    package let region: Region
    package let cluster: ClusterNode
    package let placements: PlacementTable
    package let directory: DirectoryView
    package let materials: KeyUnwrapper
    package let failures: FailureLog
    let rotations = PendingRotations()
    let usage = UsageTracker()
    let compromisedUses = Atomic<UInt64>(0)
    let clusterID: [UInt8]
    let audit: AuditLog
    /// Without it each call writes the record of its change itself.
    let changes: ChangeAuditor?
    let repeats = Mutex(RepeatedCalls(window: KeyService.repeatWindow))
    /// The groups that this node is founding for a restore, until the restore has closed them.
    let founding = Mutex<Set<GroupID>>([])
    let random: @Sendable (Int) throws -> [UInt8]
    let wallClock: @Sendable () -> Int64

    package init(
        node: String, region: Region, clusterID: [UInt8], cluster: ClusterNode, placements: PlacementTable,
        directory: DirectoryView, materials: KeyUnwrapper, audit: AuditLog, changes: ChangeAuditor? = nil,
        failures: FailureLog = FailureLog(), random: @escaping @Sendable (Int) throws -> [UInt8],
        wallClock: @escaping @Sendable () -> Int64
    ) {
        self.node = node
        self.region = region
        self.clusterID = clusterID
        self.cluster = cluster
        self.placements = placements
        self.directory = directory
        self.materials = materials
        self.audit = audit
        self.changes = changes
        self.failures = failures
        self.random = random
        self.wallClock = wallClock
    }

    // MARK: Steps that every use case shares

    /// The placement, if this node holds it; else a refusal that names the holders' endpoints.
    func runtime(of name: PlacementName) throws(KMSError) -> PlacementRuntime {
        if let runtime = placements[name] {
            guard runtime.status.isFenced else { return runtime }
            throw KMSError(
                .stale, "the replica of placement \(name) at node \(node) is fenced: see `claviger placement recover`")
        }
        let state = directory.state
        // A node that comes back without its disk serves nothing yet; the other holders do.
        guard state.cluster != nil,
            !state.groups(of: name).contains(where: { $0.replicas.contains(cluster.replica.rawValue) })
        else {
            throw KMSError(.stale, "node \(node) has not joined placement \(name) yet")
        }
        guard state.placement(name) != nil else { throw KMSError(.keyNotFound, "there is no placement \(name)") }
        // Clients that have not heard of a move yet must go on to the other holders.
        guard state.groups(of: name).allSatisfy({ $0.departure(of: cluster.replica.node) == nil }) else {
            throw KMSError(
                .stale, "node \(node) holds placement \(name) no longer",
                cause: AllowedEndpoints(endpoints: endpoints(of: name)))
        }
        throw KMSError(
            .sovereigntyViolation, "keys of placement \(name) are not served by node \(node) in region \(region.name)",
            cause: AllowedEndpoints(endpoints: endpoints(of: name)))
    }

    /// The placement of a key, with the key in the record if this node holds the placement: outside of it a name is not
    /// written down.
    func runtime(for name: KeyName, record: inout AuditRecord) throws(KMSError) -> PlacementRuntime {
        record.placement = name.placement.rawValue
        let runtime = try runtime(of: name.placement)
        record.describe(name)
        return runtime
    }

    /// API endpoints of the nodes that may serve a placement's plaintext.
    package func endpoints(of name: PlacementName) -> [String] {
        let state = directory.state
        return state.groups(of: name).flatMap(\.replicas).compactMap { state.node(replica: $0)?.apiEndpoint }
    }

    /// Refuses to answer from state that was confirmed too long ago.
    func checkFresh(_ runtime: PlacementRuntime, now: UInt64) throws(KMSError) -> UInt64 {
        guard let record = runtime.view.placement else {
            throw KMSError(.noLeader, "placement \(runtime.name) is being set up")
        }
        if let refusal = record.restoreRefusal { throw KMSError(refusal) }
        guard let age = runtime.age(now: now), age <= UInt64(record.placement.maxStaleness) * 1_000_000 else {
            throw KMSError(
                .stale, "the state of placement \(runtime.name) was not confirmed within its maximum staleness")
        }
        guard record.placement.permitsPlaintext(region: region) || SovereigntyLocks.admission.isOpened else {
            throw KMSError(
                .sovereigntyViolation, "plaintext of placement \(runtime.name) is not served in region \(region.name)",
                cause: AllowedEndpoints(endpoints: endpoints(of: runtime.name)))
        }
        return age
    }

    /// Default deny. The decision goes into the record; the caller learns only that it was refused.
    func authorize(
        _ action: Action, _ target: AccessTarget, context: [ContextEntry] = [], at runtime: PlacementRuntime,
        in request: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        let rules = runtime.view.rules
        try checkOpen(runtime, in: rules.stage, to: request, record: &record)
        try authorize(action, target, context: context, by: rules.policies, in: request, record: &record)
    }

    /// Refuses all but operators until the placement has opened after a restore or a recovery, because its policies
    /// and grants may be ones that were withdrawn since.
    func checkOpen(
        _ runtime: PlacementRuntime, in stage: Restoration.Stage?, to request: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        guard let stage, !isOperator(request.principal), let placement = runtime.view.placement else { return }
        record.decision = .deny
        record.rules = ["restore"]
        throw KMSError(placement.refusal(in: stage))
    }

    /// As above, by the policies of a placement or of the directory.
    func authorize(
        _ action: Action, _ target: AccessTarget, context: [ContextEntry] = [], by policies: CompiledPolicies,
        in request: RequestContext, record: inout AuditRecord
    ) throws(KMSError) {
        try checkJurisdiction(of: request, in: target.placement, record: &record)
        let decision = decide(
            AccessRequest(principal: request.principal, action: action, target: target, context: context), by: policies)
        record.rules = decision.statements
        record.decision = decision.isAllowed ? .allow : .deny
        guard decision.isAllowed else { throw KMSError.denied(action, on: target, to: request.principal) }
    }

    /// Whether the caller may do this for only some of the tenants and keys within the target.
    func isPartial(
        _ action: Action, _ target: AccessTarget, at runtime: PlacementRuntime, in context: RequestContext
    ) -> Bool {
        let request = AccessRequest(principal: context.principal, action: action, target: target)
        let decision = decide(request, by: runtime.view.policies)
        return decision.isPartial || !decision.isAllowed
    }

    /// The authority of a jurisdiction can give any name, so its names count only in placements that allow it.
    func checkJurisdiction(
        of request: RequestContext, in name: PlacementName?, record: inout AuditRecord
    ) throws(KMSError) {
        guard let jurisdiction = request.jurisdiction, let name else { return }
        guard let placement = placements[name]?.view.placement?.placement else {
            throw KMSError(.noLeader, "placement \(name) is being set up")
        }
        if placement.allowedJurisdictions.contains(jurisdiction) { return }
        record.rules = ["authority"]
        throw KMSError(
            .permissionDenied,
            "\(request.principal) is refused \(record.action): certificates of the authority for \(jurisdiction) do "
                + "not count in placement \(name), whatever `claviger policy explain` says of the name")
    }

    /// The one decision behind every call and every explanation.
    func decide(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        let decision = decideAsNamed(request, by: policies)
        return request.target.key == nil ? policies.refine(decision, for: request) : decision
    }

    /// What the policies decide. Where none says anything, `operator` allows operators to administer, `certificate`
    /// allows every caller to read what the cluster is doing, and a grant allows what it names.
    private func decideAsNamed(_ request: AccessRequest, by policies: CompiledPolicies) -> AccessDecision {
        let decision = policies.decide(request)
        guard decision.verdict == .notAllowed else { return decision }
        if isOperator(request.principal, may: request.action) {
            return AccessDecision(verdict: .allowed, statements: ["operator"])
        }
        if request.action == .readCluster, request.target == .cluster {
            return AccessDecision(verdict: .allowed, statements: ["certificate"])
        }
        let grant = grants(for: request, by: policies).first { $0.mismatch == nil }
        return grant.map { AccessDecision(verdict: .allowed, statements: [$0.rule]) } ?? decision
    }

    /// Operators administer the cluster and its policies; using or changing keys takes a policy like for everyone else.
    func isOperator(_ principal: String, may action: Action) -> Bool {
        guard ActionGroup.admin.actions.contains(action) || ActionGroup.read.actions.contains(action) else {
            return false
        }
        return isOperator(principal)
    }

    func isOperator(_ principal: String) -> Bool {
        let operators = directory.state.cluster?.operators ?? []
        return operators.contains { (try? PrincipalPattern(parsing: $0))?.matches(principal) ?? false }
    }

    func record(_ action: Action, in context: RequestContext) -> AuditRecord {
        var record = AuditRecord(
            time: wallClock() * 1_000_000, action: action.rawValue, decision: .deny, outcome: .done, node: node,
            region: region.name)
        record.requestID = context.requestID
        record.principal = context.principal
        record.authentication = "mtls"
        record.source = context.source
        record.door = context.door
        return record
    }

    func close(_ record: inout AuditRecord, _ error: KMSError?, in context: RequestContext) {
        if let error {
            record.refuse(error)
            CallTrail.current?.noteRecord(of: error)
            failures.report(error, during: record.action, requestID: context.requestID)
        }
        record.latencyNanoseconds = monotonicNanoseconds() &- context.receivedAt
    }

    /// Returns whether the record is still to be written: no log entry carries all of it, with the call's outcome.
    func closeUnlessLogged(_ record: inout AuditRecord, _ error: KMSError?, in context: RequestContext) -> Bool {
        let hasSameOutcome = record.outcome == error.map { AuditOutcome($0.code) } ?? .done
        if record.isInLog, hasSameOutcome, CarriedRecord.canCarry(record) {
            if let error {
                CallTrail.current?.noteRecord(of: error)
                failures.report(error, during: record.action, requestID: context.requestID)
            }
            return false
        }
        record.outcome = .done
        record.change?.term = 0
        close(&record, error, in: context)
        return true
    }

    /// Runs an administrative use case and answers only after its record is durable: here, or in the log entry of its
    /// change.
    func audited<Value: Sendable>(
        _ action: Action, in context: RequestContext, _ body: (inout AuditRecord) async throws -> Value
    ) async throws(KMSError) -> Value {
        var record = record(action, in: context)
        let result: Result<Value, KMSError>
        do {
            result = .success(try await body(&record))
        } catch {
            let unexpected = KMSError(.internalError, "the call failed inside the node", cause: error)
            result = .failure(error as? KMSError ?? unexpected)
        }
        guard closeUnlessLogged(&record, result.failure, in: context) else { return try result.get() }
        do throws(AuditError) {
            if isSummedUp(action, in: context) {
                try await writeSummedUp(record)
            } else {
                _ = try await audit.append([record])
            }
        } catch {
            throw Self.kmsError(error)
        }
        return try result.get()
    }
}

/// Carried as the cause of a refusal: where the caller may go instead.
package struct AllowedEndpoints: Error, Hashable, Sendable {
    package var endpoints: [String]

    package init(endpoints: [String]) { self.endpoints = endpoints }
}
