import Audit
import Bytes
import Cluster
package import Compliance
import Dispatch
package import KeyCrypto
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Synchronization
import YAMLGuard

/// A part of a signed report.
package struct ReportPage: Sendable {
    package let bytes: [UInt8]
    /// The size of the whole report, in bytes.
    package let size: Int
    package let findingCount: Int
}

/// Makes and signs reports, and keeps each while its caller reads it in pages. Of a large one it keeps the image of
/// the placement instead, and writes each page again from that.
package final class ReportService: Sendable {
    private struct Job {
        let placement: PlacementName
        let principal: String
        var lastAsked = ContinuousClock.now
        var result: Result<SignedReport, KMSError>?
        /// It stays all the same, since the last page may be lost, but gives way to a new one.
        var isRead = false
    }

    private static let pageSize = 512 * 1024
    /// What a page counts for among the slow operations.
    private static let pageCost = 16
    private static let maximumJobs = 4
    private static let patience = Duration.seconds(60)

    private let core: NodeCore
    private let signingKey: HybridSigningKey
    private let clusterName: String
    private let seals: SealSurvey?
    private let jobs = Mutex<[[UInt8]: Job]>([:])
    /// One report at a time, and on no thread that serves calls: a large one takes seconds.
    private let queue = DispatchQueue(label: "claviger.reports", qos: .utility)

    package init(core: NodeCore, signingKey: HybridSigningKey, clusterName: String = "", seals: SealSurvey? = nil) {
        self.core = core
        self.signingKey = signingKey
        self.clusterName = clusterName
        self.seals = seals
    }

    package var node: String { core.node }

    /// Begins a report on the state that a quorum confirms now, and returns its id. `policy` is the text of a file, or
    /// empty for the defaults. `sizeLimit` is the most bytes that the caller accepts, or zero for the released limit.
    package func create(
        _ kind: Report.Kind, as format: ReportFormat, of placement: String, tenant: String, policy: String,
        sizeLimit: UInt64 = 0, in context: RequestContext
    ) async throws(KMSError) -> [UInt8] {
        try await core.serve(.createReport, in: context) { call in
            let runtime = try await core.enterPlacement(placement, call: &call)
            let tenant = tenant.isEmpty ? nil : try TenantName(tenant)
            let target = AccessTarget(placement: runtime.name, tenant: tenant)
            call.record.describe(target)
            try core.authorize(target, call: &call)
            let visibility = core.access.visibility(of: runtime, by: .createReport, in: context)
            // A right for some names or tags must not tell which tenants exist.
            if let tenant, visibility.shows(target), runtime.view.tenant(tenant) == nil {
                throw KMSError(reason: .notFound(.tenant), "placement \(runtime.name) has no tenant \(tenant)")
            }
            let policy = try Self.policy(policy)
            let image = runtime.view.image()
            let source = try self.source(image, at: runtime, for: context.principal)
            let asked = kind == .residency ? image.holders : []
            let seals = await self.seals?.take(of: asked, as: core.cluster.replica.rawValue) ?? [:]
            let id = try core.randomBytes(16)
            try self.admit(id, job: Job(placement: runtime.name, principal: context.principal))
            call.record.effect = .node(.reportBegun(id: id, kind: kind.rawValue, index: source.logIndex))
            let limit =
                sizeLimit == 0 ? ReportSignature.largest : min(Int(clamping: sizeLimit), ReportSignature.largestInPages)
            self.queue.async {
                self.make(id, as: format, limit: limit, from: runtime.view) {
                    var source = source
                    source.seals = seals
                    source.keys = ReportedKeys(at: image.keySlots, read: { image.key(at: $0) })
                    source.usage = image.indexUsage()
                    try source.addResources(of: image, for: kind, kinds: self.core.resourceCatalog)
                    if !visibility.isComplete { source.restrict(to: visibility, in: runtime.view) }
                    return source.report(kind, against: policy, tenant: tenant)
                }
            }
            return id
        }
    }

    /// The page that begins at `offset`; nil if the report is not finished within a second.
    package func read(
        _ id: [UInt8], of placement: String, from offset: UInt64, in context: RequestContext
    ) async throws(KMSError) -> ReportPage? {
        try await core.serve(.createReport, in: context) { call in
            let runtime = try await core.admitToPlacement(placement, call: &call)
            let end = ContinuousClock.now + min(.seconds(1), context.remaining / 2)
            while .now < end, try self.result(of: id, in: runtime.name, for: context.principal) == nil {
                try await Task.sleep(for: .milliseconds(20))
            }
            let signed = try self.result(of: id, in: runtime.name, for: context.principal)
            guard let signed else {
                call.record.effect = .read(.reportPending(id: id))
                return nil
            }
            call.record.effect = .read(.reportPage(id: id, offset: offset, digest: signed.digest))
            guard offset < signed.size else {
                throw KMSError(.invalidRequest, "the offset is past the end of the report")
            }
            let start = Int(offset)
            let bytes = try await WorkerPool.operations.run(for: nil, in: runtime.name, cost: Self.pageCost) { _ in
                try signed.bytes(from: start, limit: Self.pageSize)
            }
            call.record.bytesOut = UInt64(bytes.count)
            if start + bytes.count == signed.size { self.jobs.withLock { $0[id]?.isRead = true } }
            return ReportPage(bytes: bytes, size: signed.size, findingCount: signed.findingCount)
        }
    }

    /// This node's public keys and the other present holders', and the holders whose keys the placement lacks.
    package func publicKeys(
        of placement: String, in context: RequestContext
    ) async throws(KMSError) -> (keys: [HolderKeys.Entry], missing: [String]) {
        try await core.serve(.createReport, in: context) { call in
            let view = try await core.admitToPlacement(placement, call: &call).view
            call.record.effect = .read(.listed(.reportKeys))
            let own = self.core.cluster.replica.rawValue
            let anchors = view.auditAnchors
            // A former holder's anchor stays, and its key must not verify the reports that it goes on to sign.
            let others = anchors.filter { $0.replica != own }.compactMap { anchor in
                view.holder(anchor.replica).map { HolderKeys.Entry(node: $0.node, publicKeys: anchor.publicKeys) }
            }
            let known = Set(anchors.map(\.replica) + [own])
            return (
                [HolderKeys.Entry(node: self.node, publicKeys: self.signingKey.publicKeys)] + others,
                view.holders.filter { !known.contains($0.replica) }.map(\.node)
            )
        }
    }

    /// Frees the reports that nobody has asked for in a while, until cancelled.
    package func expireReports() async {
        while (try? await Task.sleep(for: Self.patience / 4)) != nil {
            let former = jobs.withLock { jobs in
                let kept = jobs.filter { .now - $0.value.lastAsked < Self.patience }
                return exchange(&jobs, with: kept)
            }
            // A report may be the last to hold many rows, and those are freed outside the lock.
            withExtendedLifetime(former) {}
        }
    }

    // MARK: Steps

    private static func policy(_ text: String) throws(KMSError) -> CompliancePolicy {
        do {
            return text.isEmpty ? CompliancePolicy() : try CompliancePolicy(parsing: text, source: "the policy")
        } catch {
            throw KMSError(.invalidRequest, "\(error)")
        }
    }

    /// Gathers the facts of a report, except for the keys, which take long to list.
    private func source(
        _ image: KeyImage, at runtime: PlacementRuntime, for principal: String
    ) throws(KMSError) -> ReportSource {
        if let damage = runtime.view.damage { throw KMSError(.corruption, damage) }
        guard let record = image.placement else {
            throw KMSError(.noLeader, "placement \(runtime.name) is being set up")
        }
        var state = PlacementState(record)
        state.holders = image.holders
        state.epochs = image.epochs.filter(\.isOpen)
        state.lifecycle = image.lifecycle
        state.backup = image.backupSettings
        state.escrows = image.escrows
        state.featureLevel = runtime.view.featureLevel
        state.giveUpHolders(where: core.directory.state.isFenced(replica:))
        var source = ReportSource(state, now: core.wallClock())
        source.tenants = image.tenants
        source.policies = image.policies.policies
        source.grants = image.grants
        source.limits = image.limits.all
        source.approvers = image.approvers
        source.operators = core.directory.state.cluster?.operators ?? []
        source.cluster = Hexadecimal.encode(core.clusterID)
        source.logIndex = image.position.index.rawValue
        source.holder = core.node
        source.requester = principal
        source.revocations = image.revocations
        let revoked = core.access.revocations + source.revocations
        source.grantStatus = { [now = source.now, policies = image.policies] in
            $0.status(on: $1, at: now, policies: policies, revocations: revoked)
        }
        source.clusterName = clusterName
        return source
    }

    /// Each placement has a limit of its own, so that it cannot block the reports of another.
    private func admit(_ id: [UInt8], job: Job) throws(KMSError) {
        try jobs.withLock { jobs throws(KMSError) in
            let present = jobs.filter { $0.value.placement == job.placement }
            if present.count >= Self.maximumJobs {
                guard let read = present.filter(\.value.isRead).min(by: { $0.value.lastAsked < $1.value.lastAsked })
                else {
                    throw KMSError(
                        .overloaded, "\(Self.maximumJobs) reports of this placement are in progress: retry later")
                }
                jobs[read.key] = nil
            }
            jobs[id] = job
        }
    }

    private func make(
        _ id: [UInt8], as format: ReportFormat, limit: Int, from view: KeyView, _ assess: () throws -> Report
    ) {
        let isWanted: @Sendable () -> Bool = { self.jobs.withLock { $0[id] != nil } }
        guard isWanted() else { return }
        let result = Result<SignedReport, any Error> {
            let signed = try assess().signed(as: format, by: signingKey, limit: limit, isWanted: isWanted)
            // A row that cannot be read would be missing from the report.
            if let damage = view.damage { throw KMSError(.corruption, damage) }
            return signed
        }.mapError { $0 as? KMSError ?? KMSError(fromCrypto: $0) }
        jobs.withLock { $0[id]?.result = result }
    }

    /// The signed report, or nil while it is being made. Only the principal who requested it may read it.
    private func result(
        of id: [UInt8], in placement: PlacementName, for principal: String
    ) throws(KMSError) -> SignedReport? {
        try jobs.withLock { jobs throws(KMSError) in
            guard let job = jobs[id], job.placement == placement, job.principal == principal else {
                throw KMSError(
                    reason: .notFound(.report), "node \(node) has no such report, or it has expired: request a new one")
            }
            jobs[id]?.lastAsked = .now
            if case .failure = job.result { jobs[id]?.isRead = true }
            return try job.result?.get()
        }
    }
}

extension ReportSource {
    /// Leaves out the keys, secrets, logins, tenants, grants, limits and statements that the caller is not shown.
    fileprivate mutating func restrict(to visibility: Visibility, in view: KeyView) {
        isPartial = true
        revocations = []
        var owners: Set<TenantName> = []
        var sharing: Set<String> = []
        var hiddenCopies = Set(subscriptions.compactMap(\.key))
        // Grants and usage are only ever looked up for these keys.
        let shown = keys.selecting { key in
            guard visibility.shows(AccessTarget(key)) else { return false }
            owners.insert(key.tenant)
            sharing.formUnion(key.publications.map(\.partner))
            if let origin = key.origin { sharing.insert(origin.partner) }
            hiddenCopies.remove(key.id)
            return true
        }
        keys = shown
        tenants = tenants.filter {
            owners.contains($0.name) || visibility.shows(AccessTarget(placement: visibility.placement, tenant: $0.name))
        }
        let showsAll = { (tenant: TenantName) in
            visibility.shows(AccessTarget(placement: visibility.placement, tenant: tenant))
        }
        credentials = credentials.filter { showsAll($0.tenant) }
        secrets = secrets.filter { showsAll($0.tenant) }
        schedules = schedules.filter { showsAll($0.tenant) }
        secretRules = secretRules.filter { showsAll($0.tenant) }
        loginRoles = loginRoles.filter { showsAll($0.tenant) }
        tokens = tokens.filter { showsAll($0.tenant) }
        bindings = bindings.filter { showsAll($0.binding.tenant) }
        databases = databases.filter { showsAll($0.tenant) }
        leases = leases.filter { showsAll($0.tenant) }
        partners = partners.filter { sharing.contains($0.name) }
        subscriptions = subscriptions.filter { subscription in
            subscription.key.map { !hiddenCopies.contains($0) } ?? showsAll(subscription.name.tenant)
        }
        limits = limits.filter { visibility.shows($0, in: view) }
        policies = visibility.filter(policies, keys: keys)
    }
}
