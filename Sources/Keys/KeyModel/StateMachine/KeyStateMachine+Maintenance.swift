import Bytes
import Sovereignty

extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: MaintenanceCommand, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try FeatureLevel.validate(FeatureLevel.keyLifecycle, inForce: table.featureLevel())
        switch command {
        case .tick(let elapsed):
            var record = table.lifecycle()
            guard elapsed <= min(record.elapsed + Deadline.longestTick, Milliseconds.latest) else {
                throw Refusal(.tickTooLong)
            }
            record.elapsed = max(record.elapsed, elapsed)
            table.setLifecycle(record)
        case .destroyDue(let name): return try destroyDue(name, now: now, in: &table)
        case .rewrap(let items):
            for item in items { apply(item, now: now, in: &table) }
        case .confirmRewrap(let number, let replica): try confirmRewrap(of: number, by: replica, in: &table)
        case .confirmWipe(let number, let replica): try confirmWipe(of: number, by: replica, now: now, in: &table)
        case .confirmDeparture(let replica): confirmDeparture(of: replica, now: now, in: &table)
        case .recordUsage(let reports):
            for report in reports { record(report, in: &table) }
        case .anchorAudit(let anchor): try put(anchor, by: gate.verifier, in: &table)
        case .expireResources(let ids): try expire(ids, now: now, in: &table)
        case .endLeases(let id): return try endLeases(of: id, index: gate.index, now: now, in: &table)
        }
        return .accepted
    }

    static func record<Table: KeyTable>(_ report: KeyUsage, in table: inout Table) {
        guard let key = table.key(report.key) else { return }
        var usage = table.usage(of: key.id) ?? KeyUsage(key: key.id)
        let callers = report.callers.filter {
            key.position(of: $0.version) != nil && NameRules.isName($0.region)
                && NameRules.isPrintable($0.principal, 1...PrincipalPattern.longest)
                && (0...Milliseconds.latest).contains($0.lastUsed)
                && (0...(key.isReleasable ? Milliseconds.latest : 0)).contains($0.lastReleased)
        }
        let totals = report.totals.filter { key.position(of: $0.version) != nil }
        usage.add(KeyUsage(key: key.id, callers: callers, totals: totals))
        table.put(usage)
    }

    /// Signatures are for the verifier to judge. Here a head must follow the one before, so that none can be dropped.
    private static func put<Table: KeyTable>(
        _ anchor: AuditAnchor, by verifier: any ApprovalVerifier, in table: inout Table
    ) throws(Refusal) {
        guard let holder = table.holder(anchor.replica) else {
            throw Refusal(.anchorFromNonHolder)
        }
        guard (1...1024).contains(anchor.statement.count),
            [anchor.publicKeys, anchor.signature].allSatisfy({ (1...4096).contains($0.count) })
        else { throw Refusal(.malformedAuditHead) }
        let last = table.auditAnchor(of: anchor.replica)
        guard last != anchor else { return }
        guard anchor.publicKeys == last?.publicKeys ?? anchor.publicKeys else {
            throw Refusal(.auditKeysChanged)
        }
        guard anchor.previous == last.map({ verifier.digest($0.previous + $0.statement) }) ?? [] else {
            throw Refusal(.auditHeadOutOfSequence)
        }
        guard continues(anchor, of: holder.node, after: last) else {
            throw Refusal(.auditHeadDiscontinuous)
        }
        table.put(anchor)
    }

    /// A verifier sees the statement alone, and may lack the one before. So the statement itself must say truly whose
    /// it is, what it follows and where that ended, and must not end earlier.
    private static func continues(_ anchor: AuditAnchor, of node: String, after last: AuditAnchor?) -> Bool {
        // Of a position, only the record's number. Bytes are split, since that depends on no Unicode tables.
        func field(_ name: String, of anchor: AuditAnchor) -> String {
            let found = anchor.statement.split(separator: UInt8(ascii: " ")).first { $0.starts(with: "\(name)=".utf8) }
            let value = found?.dropFirst(name.utf8.count + 1).prefix { $0 != UInt8(ascii: ":") }
            return String(decoding: value ?? [], as: UTF8.self)
        }
        func number(_ name: String, of anchor: AuditAnchor?) -> UInt64? {
            guard let anchor else { return 0 }
            return UInt64(field(name, of: anchor))
        }
        guard let after = number("after", of: anchor), let end = number("end", of: anchor),
            let count = number("number", of: anchor), count > 0
        else { return false }
        return field("node", of: anchor).utf8.elementsEqual(node.utf8)
            && number("replica", of: anchor) == anchor.replica
            && field("previous", of: anchor).utf8.elementsEqual(Hexadecimal.encode(anchor.previous).utf8)
            && count - 1 == number("number", of: last) && after == number("end", of: last) && end >= after
    }

    // MARK: - Rewrapping

    private static func apply<Table: KeyTable>(_ item: Rewrap, now: Int64, in table: inout Table) {
        switch item {
        case .tenantKey(let command): _ = try? putTenantKey(command, now: now, in: &table)
        case .versions(let id, let versions):
            guard var key = table.key(id) else { return }
            for version in versions {
                // A version without a wrap was destroyed meanwhile, and stays so.
                guard let place = key.position(of: version.number), let old = key.versions[place].wrapped,
                    old.wrapping != version.wrapped.wrapping,
                    (try? check(version.wrapped, of: key.algorithm, tenant: key.tenant, in: &table)) != nil
                else { continue }
                key.versions[place].wrapped = version.wrapped
            }
            // The generation stays: nothing changed that a caller can see.
            table.put(key)
        case .dataKey(let id, let old, let new): rewrapDataKey(of: id, from: old, to: new, in: &table)
        case .dropTenantKey(let name, let number):
            guard var tenant = table.tenant(name), tenant.current?.number != number,
                table.versionCount(under: number, of: name) == 0, table.dataKeyCount(under: number, of: name) == 0,
                var epoch = tenant.key(number)?.epoch.flatMap({ table.epoch($0) }), epoch.tenantKeys > 0
            else { return }
            tenant.keys.removeAll { $0.number == number }
            epoch.tenantKeys -= 1
            table.put(tenant)
            table.put(epoch)
        }
    }

    // MARK: - Wiping

    private static func confirmRewrap<Table: KeyTable>(
        of number: EpochNumber, by replica: UInt64, in table: inout Table
    ) throws(Refusal) {
        var epoch = try epoch(number, in: &table)
        guard table.holder(replica) != nil else { throw Refusal(.confirmationFromNonHolder) }
        guard !epoch.isNeeded else { throw Refusal(.epochStillNeeded, .epoch(number)) }
        guard epoch.state == .active, !epoch.rewrapConfirmations.contains(replica) else { return }
        epoch.rewrapConfirmations = (epoch.rewrapConfirmations + [replica]).sorted()
        table.put(epoch)
    }

    private static func confirmWipe<Table: KeyTable>(
        of number: EpochNumber, by replica: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) {
        var epoch = try epoch(number, in: &table)
        guard let place = epoch.wipes.firstIndex(where: { $0.replica == replica }) else {
            throw Refusal(.wipeNotRequested, .epoch(number))
        }
        guard epoch.wipes[place].confirmedAt == nil else { return }
        epoch.wipes[place].confirmedAt = now
        table.put(epoch)
        // A replica that left and came back has nothing older either.
        confirmDeparture(of: replica, now: now, in: &table)
    }

    /// False where no such wipe was open.
    @discardableResult
    static func confirmDeparture<Table: KeyTable>(
        of replica: UInt64, attestedBy principal: String = "", now: Int64, in table: inout Table
    ) -> Bool {
        var record = table.lifecycle()
        let open = record.formerHolders.indices.filter {
            record.formerHolders[$0].wipe.replica == replica && record.formerHolders[$0].wipe.confirmedAt == nil
        }
        guard !open.isEmpty else { return false }
        for place in open {
            record.formerHolders[place].wipe.confirmedAt = now
            record.formerHolders[place].wipe.attestedBy = principal
        }
        table.setLifecycle(record)
        return true
    }

    /// Lets a holder go once the voters who stay have the epoch keys, and has every key replaced that it knew above the
    /// versions.
    static func release<Table: KeyTable>(
        _ holder: Holder, of placement: PlacementRecord, in table: inout Table
    ) throws(Refusal) {
        let staying = table.holders().filter { placement.assignment?.replicas.contains($0.replica) ?? ($0 != holder) }
        let epochs = table.openEpochs()
        for epoch in epochs where epoch.state == .active && epoch.isNeeded {
            if staying.isEmpty || staying.contains(where: { epoch.isMissing(at: $0.replica) }),
                let obstacle = epoch.obstacle(holders: staying, in: placement)
            {
                throw Refusal(.holderStillNeeded, .name(holder.node), .detail(obstacle))
            }
        }
        let isOwed = { (wipe: Wipe) in wipe.replica == holder.replica && wipe.confirmedAt == nil }
        let held = epochs.filter { $0.state != .retired || $0.wipes.contains(where: isOwed) }
        guard let oldest = held.first?.number else { return }
        for var epoch in held {
            epoch.wipes.removeAll(where: isOwed)
            epoch.rewrapConfirmations.removeAll { $0 == holder.replica }
            table.put(epoch)
        }
        var record = table.lifecycle()
        record.formerHolders.append(FormerHolder(Wipe(holder), oldestEpoch: oldest))
        record.outgoingEpoch = table.epochStatus().last
        record.outgoingTenantKeys = record.outgoingEpoch
        table.setLifecycle(record)
    }
}
