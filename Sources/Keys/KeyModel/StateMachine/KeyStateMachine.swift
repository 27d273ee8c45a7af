/// Applies the commands of a placement group: a pure function of rows and command. It makes no keys, opens no wraps,
/// reads no clock and never traps on a command's contents, because every replica would die on the same entry again and
/// again.
///
/// Every command is checked in full before it writes, so a refusal leaves no trace but the clock, the mark of its
/// term and its idempotency record, or the request for approval that it names.
package enum KeyStateMachine {
    /// The newest behaviour that this program knows.
    package static let highestFeatureLevel = FeatureLevel.highest
    /// How long a repeated request gets its first answer, in milliseconds.
    package static let idempotencyRetention: Int64 = 24 * 3600 * 1000
    /// How many of its newest idempotency records a group keeps. From `FeatureLevel.sharedIdempotency` it keeps as many
    /// older ones too, and shares that room out among principals.
    package static let maximumIdempotencyRecords = 10_000

    /// Whether a program that knows behaviour up to `highest` can apply the command. It must not answer "no" by a
    /// refusal: a newer program would accept, and the replicas would part. The group halts instead.
    package static func understands(_ command: KeyCommand, upTo highest: UInt32 = highestFeatureLevel) -> Bool {
        if case .raiseFeatureLevel(let level) = command.body { level <= highest } else { true }
    }

    /// Applies one command at a log position. The same rows and command give the same rows and outcome everywhere.
    /// `didUseApproval` is told the id of the request that the command has used up, and who had approved it.
    package static func apply<Table: KeyTable>(
        _ command: KeyCommand, at position: (term: UInt64, index: UInt64), to table: inout Table,
        enforcement: PlacementEnforcement = .strict, verifier: (any ApprovalVerifier)? = nil,
        didUseApproval: (_ request: [UInt8], _ approvers: [String]) -> Void = { _, _ in }
    ) -> CommandOutcome {
        if let problem = command.header.problem { return .rejected(.coded(problem)) }
        let clock = table.clock()
        let now = max(clock, command.header.proposedAt)
        if now != clock { table.setClock(now) }
        let gate = ApprovalGate(command: command, index: position.index, now: now, injectedVerifier: verifier)
        var isCarriedOut = false
        // The command may raise the feature level, or replace the trail.
        defer { mark(command.header, at: position, isWrite: isCarriedOut && command.body.isWrite, in: &table) }

        guard let idempotency = command.header.idempotency else {
            let outcome = outcome(of: command, inTerm: position.term, gate, in: &table, enforcement, didUseApproval)
            isCarriedOut = !outcome.isRejection
            return outcome
        }
        if let record = table.idempotencyRecord(principal: command.header.principal, key: idempotency.key) {
            if !hasExpired(record, at: now) {
                return record.requestDigest == idempotency.requestDigest
                    ? record.outcome
                    : .rejected(.coded(Refusal(.idempotencyKeyReused)))
            }
            table.remove(record)
        }
        var outcome = outcome(of: command, inTerm: position.term, gate, in: &table, enforcement, didUseApproval)
        isCarriedOut = !outcome.isRejection
        if case .rejected(.coded(let refusal)) = outcome {
            // The proposer wraps anew, reads again or waits, and repeats the request under the same key.
            let isRetried = refusal.code == .stale || refusal.code == .approvalRequired
            if isRetried || refusal.reason == .resourceChanged || refusal.reason == .noNewKeysWhileAlone {
                return outcome
            }
            outcome = .rejected(Rejection(storing: refusal, atFeatureLevel: table.featureLevel()))
        }
        table.put(
            IdempotencyRecord(
                principal: command.header.principal, key: idempotency.key, requestDigest: idempotency.requestDigest,
                outcome: outcome, index: position.index, at: now))
        forgetOldRecords(at: now, index: position.index, in: &table)
        return outcome
    }

    private static func outcome<Table: KeyTable>(
        of command: KeyCommand, inTerm term: UInt64, _ gate: ApprovalGate, in table: inout Table,
        _ enforcement: PlacementEnforcement, _ didUseApproval: ([UInt8], [String]) -> Void
    ) -> CommandOutcome {
        do {
            try checkNotRestoring(command, in: &table)
            try checkNotAlone(command.body, in: &table)
            try checkExpectedKey(of: command, in: &table)
            try checkNotAboutCopy(command.body, in: &table)
            try checkGeneration(command, in: &table)
            try checkOverrides(of: command, in: &table)
            let date = date(of: command.header, clock: gate.now, in: &table)
            try checkUncached(command, now: date, in: &table)
            let approval = try gate.admit(in: &table)
            // The command may replace the approvers.
            let voters = approval?.voters(approving: true, among: table.approvers()) ?? []
            let outcome = try dispatch(command.body, inTerm: term, gate, now: date, in: &table, enforcement)
            if let approval {
                table.remove(approval)
                didUseApproval(approval.id, voters)
            }
            noteNewKeys(of: command.body, in: &table)
            noteUnshared(command.body, at: gate.index, in: &table)
            noteExport(of: command, approval: approval?.id ?? [], now: date, in: &table)
            return outcome
        } catch {
            return .rejected(.coded(error))
        }
    }

    /// The time that a command writes into rows and judges dates by. The group's clock never runs back, so a single
    /// jump leaves it ahead for good: where it is far ahead, the proposer's counts.
    static func date<Table: KeyTable>(of header: CommandHeader, clock: Int64, in table: inout Table) -> Int64 {
        guard table.featureLevel() >= FeatureLevel.keyLifecycle else { return clock }
        return min(clock - header.proposedAt > Milliseconds.minute ? header.proposedAt : clock, Milliseconds.latest)
    }

    private static func dispatch<Table: KeyTable>(
        _ body: KeyCommand.Body, inTerm term: UInt64, _ gate: ApprovalGate, now: Int64, in table: inout Table,
        _ enforcement: PlacementEnforcement
    ) throws(Refusal) -> CommandOutcome {
        switch body {
        case .initialize(let placement, let regions, let holders):
            let record = PlacementRecord(placement: placement, regions: regions)
            return try initialize(record, holders: holders, in: &table, enforcement)
        case .admitHolder(let holder): return try admit(holder, in: &table, enforcement)
        case .removeHolder(let replica): return try removeHolder(replica, in: &table)
        case .updatePlacement(let placement, let regions):
            let rule = approvedPart(of: placement, in: &table)
            return try update(PlacementRecord(placement: rule, regions: regions), in: &table)
        case .beginEpoch(let number, let checkValue):
            return try beginEpoch(number, keyCheckValue: checkValue, now: now, in: &table)
        case .recordReceipt(let number, let replica, let digest):
            return try recordReceipt(number, replica: replica, digest: digest, in: &table)
        case .activateEpoch(let number): return try activateEpoch(number, now: now, in: &table)
        case .retireEpoch(let number): return try retireEpoch(number, in: &table)
        case .putTenantKey(let command): return try putTenantKey(command, now: now, in: &table)
        case .createKey(let command): return try createKey(command, now: now, in: &table)
        case .rotateKey(let name, let expected, let wrapped, let cause):
            return try rotateKey(name, expected: expected, wrapped: wrapped, cause: cause, now: now, in: &table)
        case .importVersion(let command): return try importVersion(command, now: now, in: &table)
        case .activateVersion(let name, let number): return try activateVersion(name, number, now: now, in: &table)
        case .disableKey(let name): return try setEnabled(false, key: name, now: now, in: &table)
        case .enableKey(let name): return try setEnabled(true, key: name, now: now, in: &table)
        case .setTags(let name, let tags): return try setTags(name, tags, in: &table)
        case .changeTags(let name, let change):
            return try setTags(name, tags(of: name, after: change, in: &table), in: &table)
        case .transit(let command): return try apply(command, now: now, in: &table)
        case .putPolicy(let policy): return try putPolicy(policy, now: now, in: &table)
        case .deletePolicy(let name): return try deletePolicy(name, in: &table)
        case .raiseFeatureLevel(let level): return try raiseFeatureLevel(level, in: &table)
        case .assignReplicas(let assignment, let regions): return try assign(assignment, regions: regions, in: &table)
        case .close: return try close(&table)
        case .beginMode(let change): return try beginMode(change, inTerm: term, at: gate.index, now: now, in: &table)
        case .lifecycle(let command):
            return try apply(command, overriding: gate.command.header.overriddenClusters, now: now, in: &table)
        case .maintenance(let command): return try apply(command, gate, now: now, in: &table)
        case .backup(let command): return try apply(command, gate, now: now, in: &table)
        case .access(let command): return try apply(command, gate, in: &table)
        case .resources(let changes): return try apply(changes, now: now, in: &table)
        case .secret(let command): return try apply(command, now: now, in: &table)
        case .object(let command): return try apply(command, now: now, in: &table)
        case .publication(let command): return try apply(command, gate, now: now, in: &table)
        }
    }

    // MARK: - Repeated requests

    private static func hasExpired(_ record: IdempotencyRecord, at now: Int64) -> Bool {
        // Both are checked not to be negative, so the difference cannot overflow.
        now - record.at >= idempotencyRetention
    }

    /// Bounded work per command. Over the limit two go for each that came; expired ones are looked for at every 64th
    /// index, and more may go then than came since.
    private static func forgetOldRecords<Table: KeyTable>(at now: Int64, index: UInt64, in table: inout Table) {
        var capacity = table.idempotencyLimit
        if table.idempotencyCount() > capacity, table.featureLevel() >= FeatureLevel.sharedIdempotency {
            capacity *= 2
            // So a principal who writes much pushes out its own records, and not those of others.
            if table.idempotencyCount() > capacity, let record = table.oldestRecordOfBusiestPrincipal() {
                table.remove(record)
            }
        }
        let isFull = table.idempotencyCount() > capacity
        guard isFull || index.isMultiple(of: 64) else { return }
        for _ in 0..<(isFull ? 2 : 128) {
            guard let record = table.oldestIdempotencyRecord(),
                table.idempotencyCount() > capacity || hasExpired(record, at: now)
            else { return }
            table.remove(record)
        }
    }

    // MARK: - Shared checks

    /// The group's placement. Throws `invalidKeyState` before `initialize`.
    static func placement<Table: KeyTable>(of table: inout Table) throws(Refusal) -> PlacementRecord {
        guard let record = table.placement() else {
            throw Refusal(.groupNotInitialized)
        }
        return record
    }

    /// The generation that the caller saw, where the command names one.
    private static func checkGeneration<Table: KeyTable>(
        _ command: KeyCommand, in table: inout Table
    ) throws(Refusal) {
        let expected = command.header.expectedGeneration
        guard expected != 0 else { return }
        try FeatureLevel.validate(FeatureLevel.guardedCommands, inForce: table.featureLevel())
        switch command.body {
        case .disableKey(let name), .enableKey(let name), .setTags(let name, _),
            .lifecycle(.changeState(let name, _, _)), .lifecycle(.setFloor(let name, _)),
            .lifecycle(.setRotation(let name, _)), .object(.setAttributes(let name, _, _)),
            .object(.setDate(let name, _, _)), .object(.revoke(let name, _, _)):
            let key = try key(name, in: &table)
            guard key.generation == expected else {
                throw Refusal(.keyGenerationChanged, .number(key.generation))
            }
        case .deletePolicy(let name):
            try PolicyRows.check(expected, of: name, present: table.policy(named: name))
        case .createKey, .rotateKey, .importVersion, .transit, .resources, .maintenance(.rewrap):
            guard table.featureLevel() >= FeatureLevel.safeRestores else { throw Refusal(.unexpectedGeneration) }
            guard try placement(of: &table).generation &+ 1 == expected else { throw Refusal(.restoreTakenOver) }
        default: throw Refusal(.unexpectedGeneration)
        }
    }

    private static func raiseFeatureLevel<Table: KeyTable>(_ level: UInt32, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        _ = try placement(of: &table)
        guard level >= table.featureLevel() else {
            throw Refusal(.featureLevelFalls)
        }
        table.setFeatureLevel(level)
        return .accepted
    }
}
