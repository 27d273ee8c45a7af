import Audit
import Backup
package import FederationOperations
package import KeyCrypto
package import KeyModel
package import KeyReplication
package import RemnantOperations
package import ServiceCore

/// How a backup is to be restored into a whole placement.
package struct RestoreOptions: Sendable {
    /// What is done with the backup.
    package enum Mode: Sendable {
        /// It is opened in a scratch copy, whatever the state of the placement.
        case drill
        /// As `drill`, after every check of the real run.
        case rehearsal
        case real
    }

    package var mode: Mode
    package var opening = Restoration.Opening()
    /// Whether a restore or a recovery that has not opened yet is given up for this one.
    package var replaces = false
    /// With `replaces`: whether any rows give way, and become a remnant. Below its feature level it has no effect.
    package var givesWay = false
    /// The least number of restores that the placement's history counts afterwards.
    package var generation: UInt64 = 0
    /// Subjects that the backup revokes and that are not to be revoked again.
    package var skippedRevocations: [String] = []
    /// Policies of the backup's federation that a later write has changed.
    package var skippedPolicies: [String] = []
    /// Whether this federation becomes a copy of the backup's, which may still run.
    package var asCopy = false
    let reach: RevocationReachOf

    package init(_ mode: Mode, reach: @escaping RevocationReachOf) {
        self.mode = mode
        self.reach = reach
    }

    func givesWay(at runtime: PlacementRuntime) -> Bool {
        replaces && givesWay && runtime.view.featureLevel >= FeatureLevel.markedHistories
    }

    /// A drill shows its caller nothing, so whoever may make backups may try them.
    var action: Action { mode == .drill ? .createBackup : .restoreBackup }
}

/// What a caller is told at the beginning of a restore.
package struct StartedRestore: Sendable {
    /// Empty where all rows are there already, so that only the redo is left.
    package var session: [UInt8] = []
    /// How many approvers the real run would wait for.
    package var missingApprovals: UInt32 = 0
    package var chunks = 0
    /// Nil unless a remnant's own approvers must sign. A real run begins only once they have.
    package var consent: RemnantConsent?
}

/// What a caller is told at the end of a restore.
package struct FinishedRestore: Sendable {
    /// How many versions a rehearsal has opened.
    package var versions: Int
    /// Nil for a drill, and for a backup that has nothing of the federation.
    package var federation: FederationRestorePlan?
    /// Nil except in a rehearsal.
    package var protections: RestoredProtections?
    /// How many resources the backup has, by the name of their kind.
    package var resources: [String: Int] = [:]
}

/// What guards a placement once a backup is restored. An old backup may have less than the placement had.
package struct RestoredProtections: Sendable {
    package let approvers: ApproverSet
    /// The minimum in milliseconds, or zero.
    package let auditRetention: Int64
}

/// Restores backups, and rehearses that. Shares come together here, inside the jurisdiction, and nowhere else.
package final class RestoreService: Sendable {
    let core: NodeCore
    let keys: NodeKeys
    let federation: FederationRestore
    let partialSessions = Sessions<PartialRestoreJob>()
    let mergeSessions = Sessions<MergeJob>()
    let remnants: RemnantKeeper
    let founder: GroupFounder
    private let sessions = Sessions<RestoreJob>()

    package init(federation: FederationService, keys: NodeKeys, remnants: RemnantKeeper) {
        core = federation.core
        self.federation = FederationRestore(federation: federation)
        self.keys = keys
        self.remnants = remnants
        founder = GroupFounder(core: core)
    }

    /// Ends forgotten sessions until cancelled.
    package func run() async {
        await repeatUntilCancelled(every: .seconds(60)) {
            sessions.closeIdle()
            partialSessions.closeIdle()
            mergeSessions.closeIdle()
        }
    }

    /// The public key that shares are released to, if this node is to hold the placement.
    package func releaseKey(for placement: String) throws(KMSError) -> [UInt8] {
        _ = try core.runtime(of: try PlacementName(placement))
        return keys.publicKey
    }

    /// Opens a backup by released shares, or by epoch keys that this node still has.
    package func begin(
        _ file: [UInt8], shares: [[UInt8]], options: RestoreOptions, in context: RequestContext
    ) async throws(KMSError) -> StartedRestore {
        try await serve(options.action, in: context) { call in
            let manifest = try BackupManifest(file: file)
            let runtime = try await core.enter(.placement(PlacementName(manifest.placement)), call: &call)
            let placement = try authorize(options.action, at: runtime, call: &call)
            let released = try shares.map(EpochShare.init(file:))
            let custodians = Set(released.map(\.label.custodian)).sorted()
            call.record.effect = .restore(
                .begun(backup: manifest.id, custodians: custodians, isRehearsal: options.mode != .real))
            let source = try RestoreSource(
                file, shares: released, for: placement, at: runtime, of: core, nodeKeys: keys)
            return try await begin(source, options: options, into: placement, at: runtime, call: &call)
        }
    }

    /// As above for a remnant, whose chunks the node reads itself. `votes` are those of the remnant's own approvers.
    package func begin(
        remnant name: SourceName, of placement: String, votes: [ApprovalVote], options: RestoreOptions,
        in context: RequestContext
    ) async throws(KMSError) -> StartedRestore {
        try await serve(.restoreBackup, in: context) { call in
            let runtime = try await core.enter(.placement(PlacementName(placement)), call: &call)
            let placement = try authorize(.restoreBackup, at: runtime, call: &call)
            call.record.effect = .restore(
                .begun(backup: name.description, custodians: [], isRehearsal: options.mode != .real))
            let level = core.directory.state.cluster?.featureLevel ?? 0
            try FeatureLevel.require(FeatureLevel.markedHistories, inForce: level)
            let remnant = try await remnants.open(name, of: runtime.name)
            let source = try RestoreSource(remnant, for: placement, at: runtime, of: core)
            let consent = remnant.source.consent(to: .restore, votes: votes, at: runtime, in: context)
            guard options.mode != .real || consent?.isGiven != false else {
                call.record.effect = .restore(.begun(backup: name.description, custodians: [], isRehearsal: true))
                return StartedRestore(consent: consent)
            }
            var started = try await begin(source, options: options, into: placement, at: runtime, call: &call)
            started.consent = consent
            return started
        }
    }

    private func begin(
        _ source: RestoreSource, options: RestoreOptions, into placement: Placement, at runtime: PlacementRuntime,
        call: inout Call
    ) async throws -> StartedRestore {
        let context = call.context
        var started = StartedRestore(chunks: source.chunkCount)
        var attempt: UInt64?
        if options.mode != .drill { try await checkFeatureLevel(for: source, options) }
        let start = { try await RestoreStart(source, options, at: runtime, of: self.core, in: context) }
        switch options.mode {
        case .drill: break
        case .rehearsal:
            try await founder.check(runtime, for: source.origin.position)
            started.missingApprovals = try await start().missingApprovals(for: context.principal)
        case .real:
            let step = try await founder.prepare(runtime, for: source.origin.position, in: context) {
                let start = try await start()
                if start.step != .redo { attempt = try await start.carryOut(keepingRowsIn: remnants, call: &call) }
                return start.step
            }
            if step == .redo { return started }
        }
        started.session = try core.randomBytes(16)
        let job = try RestoreJob(source, options: options, attempt: attempt, into: placement, at: runtime, of: core)
        sessions.open(job, as: started.session, for: context)
        return started
    }

    private func checkFeatureLevel(for source: RestoreSource, _ options: RestoreOptions) async throws(KMSError) {
        let level = { self.core.directory.state.cluster?.featureLevel ?? 0 }
        var needed = source.backup?.featureLevel ?? FeatureLevel.markedHistories
        if options.replaces || options.opening.firstStage != nil { needed = max(needed, FeatureLevel.safeRestores) }
        if options.asCopy { needed = max(needed, FeatureLevel.markedHistories) }
        guard needed > FeatureLevel.first, level() < needed else { return }
        try await core.cluster.confirmDirectoryForRecovery()
        try FeatureLevel.require(needed, inForce: level())
    }

    /// Takes a chunk. Policies are not asked again: the backup's own ones take their place on the way.
    package func take(
        _ chunk: [UInt8], as number: Int, of session: [UInt8], in context: RequestContext
    ) async throws(KMSError) {
        try await continued(session, in: context) { job, call in
            call.record.effect = .restore(.chunk(number, backup: job.source.origin.backup))
            call.record.bytesIn = UInt64(chunk.count)
            try await job.take(chunk, as: number, in: context)
        }
    }

    /// Lets the placement serve, or enter its next stage.
    package func finish(_ session: [UInt8], in context: RequestContext) async throws(KMSError) -> FinishedRestore {
        try await continued(session, in: context) { job, call in
            try await job.checkWhole()
            let name = job.source.origin.backup
            let keys = if let backup = job.source.backup { backup.keys } else { await job.keyCount }
            let isReal = job.options.mode == .real
            call.record.effect = .restore(.finished(backup: name, keys: keys, isRehearsal: !isReal))
            var finished = FinishedRestore(versions: await job.versions)
            finished.resources = await job.resourceCounts
            if job.options.mode == .rehearsal {
                try await job.checkContainsSurvivor()
                finished.protections = await job.protections
            }
            if job.options.mode != .drill {
                let image = try await job.federationImage()
                var plan = try await federation.plan(
                    image, of: name, into: job.runtime.name, job.options, in: context)
                if isReal { try await federation.carryOut(plan, of: name, at: job.runtime, in: context) }
                plan.time = job.source.origin.time
                if image != nil { finished.federation = plan }
            }
            if isReal {
                try await job.addLaterHolders(in: context)
                try await job.noteDirectoryWrites(in: context)
                let command: BackupCommand =
                    job.attempt.map { .restoration(.finish(job.options.opening, attempt: $0)) } ?? .finishRestore
                try await core.proposer.propose(.backup(command), idempotencyKey: session, call: &call)
            }
            sessions.close(session)
            return finished
        }
    }

    private func continued<Value: Sendable>(
        _ session: [UInt8], in context: RequestContext, _ body: (RestoreJob, inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        let found = Result { () throws(KMSError) in try sessions.find(session, for: context) }
        return try await serve((try? found.get())?.options.action ?? .restoreBackup, in: context) { call in
            let job = try found.get()
            call.allow(at: job.runtime, by: ["session"])
            return try await body(job, &call)
        }
    }

    /// As `NodeCore.serve`, and what is wrong with a backup is the caller's error.
    func serve<Value: Sendable>(
        _ action: Action, in context: RequestContext, _ body: (inout Call) async throws -> Value
    ) async throws(KMSError) -> Value {
        try await core.serve(action, in: context) { call in
            do {
                return try await body(&call)
            } catch let error as BackupError {
                throw KMSError(.invalidRequest, error.description)
            } catch let error as CodecError {
                throw KMSError(.invalidRequest, "the backup contains data that this version cannot read: \(error)")
            }
        }
    }

    /// A replica without rows has no rule of its own, and goes by the directory's.
    @discardableResult
    func authorize(
        _ action: Action, at runtime: PlacementRuntime, call: inout Call
    ) throws(KMSError) -> Placement {
        let target = AccessTarget(placement: runtime.name)
        let principal = call.context.principal
        guard let placement = runtime.view.placement?.placement ?? core.directory.state.placement(runtime.name),
            call.context.jurisdiction.map(placement.allowedJurisdictions.contains) ?? true
        else { throw KMSError.denied(action, on: target, to: principal) }
        let rules = runtime.view.rules
        if rules.stage == .held { try requireOperator(in: .held, call: &call) }
        // Policies that are half restored cannot be changed, so they must not lock out who would go on.
        let areIncomplete = rules.stage == .loading || rules.stage == .discarding
        let request = call.context.request(action, on: target)
        let decision = core.access.decide(request, by: areIncomplete ? CompiledPolicies([]) : rules.policies)
        try core.apply(decision, to: request, call: &call)
        return placement
    }

    /// As `NodeCore.requireOpen`, with a refusal that clients do not retry: these calls have minutes of time.
    func requireOperator(in stage: Restoration.Stage?, call: inout Call) throws(KMSError) {
        do {
            try core.requireOpen(in: stage, call: &call)
        } catch {
            throw KMSError(
                reason: .operatorsOnly(error.reason),
                "\(call.context.principal) is refused \(call.action.rawValue): \(error.message)")
        }
    }
}
