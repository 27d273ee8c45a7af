extension KeyStateMachine {
    static func beginEpoch<Table: KeyTable>(
        _ number: EpochNumber, keyCheckValue: [UInt8], now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        _ = try placement(of: &table)
        guard (1...64).contains(keyCheckValue.count) else {
            throw Refusal(.epochCheckValueLength)
        }
        var status = table.epochStatus()
        if let last = table.epoch(status.last), last.state == .pending {
            if last.number == number, last.keyCheckValue == keyCheckValue { return .epoch(last) }
            throw Refusal(.epochPending, .epoch(last.number))
        }
        guard status.last.rawValue < .max, number.rawValue == status.last.rawValue + 1 else {
            throw Refusal(.epochOutOfSequence, .epoch(status.last))
        }
        let epoch = Epoch(number: number, keyCheckValue: keyCheckValue, createdAt: now)
        status.last = number
        table.setEpochStatus(status)
        table.put(epoch)
        return .epoch(epoch)
    }

    static func recordReceipt<Table: KeyTable>(
        _ number: EpochNumber, replica: UInt64, digest: [UInt8], in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        _ = try placement(of: &table)
        var epoch = try self.epoch(number, in: &table)
        guard (1...64).contains(digest.count) else {
            throw Refusal(.receiptDigestLength)
        }
        guard let holder = table.holder(replica) else {
            throw Refusal(.receiptFromNonHolder)
        }
        guard epoch.state != .retired else { throw Refusal(.epochRetired, .epoch(number)) }
        epoch.receipts.removeAll { $0.replica == replica }
        epoch.receipts.append(EpochReceipt(replica: replica, region: holder.region, digest: digest))
        epoch.receipts.sort { $0.replica < $1.replica }
        table.put(epoch)
        return .epoch(epoch)
    }

    static func activateEpoch<Table: KeyTable>(
        _ number: EpochNumber, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        let record = try placement(of: &table)
        var epoch = try self.epoch(number, in: &table)
        switch epoch.state {
        case .active: return .epoch(epoch)
        case .retired: throw Refusal(.epochRetired, .epoch(number))
        case .pending: break
        }
        if let obstacle = epoch.obstacle(holders: table.holders(), in: record) {
            throw obstacle
        }
        if table.featureLevel() >= FeatureLevel.keyLifecycle {
            for var old in table.epochsInUse() where old.number < number && !old.isSuperseded {
                old.isSuperseded = true
                table.put(old)
            }
        }
        epoch.state = .active
        epoch.activatedAt = now
        table.put(epoch)
        table.setEpochStatus(EpochStatus(last: table.epochStatus().last, current: number))
        return .epoch(epoch)
    }

    static func retireEpoch<Table: KeyTable>(_ number: EpochNumber, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        _ = try placement(of: &table)
        var epoch = try self.epoch(number, in: &table)
        if epoch.state == .retired { return .epoch(epoch) }
        guard number != table.epochStatus().current else {
            throw Refusal(.epochIsCurrent, .epoch(number))
        }
        guard epoch.tenantKeys == 0 else {
            throw Refusal(.epochHasTenantKeys, .number(epoch.tenantKeys), .epoch(number))
        }
        if epoch.state == .active, table.featureLevel() >= FeatureLevel.keyLifecycle {
            let holders = table.holders()
            if let silent = holders.first(where: { !epoch.rewrapConfirmations.contains($0.replica) }) {
                throw Refusal(.rewrapNotConfirmed, .name(silent.node), .epoch(number))
            }
            guard table.epochsInUse().first?.number == number else {
                throw Refusal(.earlierEpochNotRetired, .epoch(number))
            }
            epoch.receipts = []
            epoch.rewrapConfirmations = []
            epoch.wipes = holders.map { Wipe($0) }
        }
        epoch.state = .retired
        table.put(epoch)
        return .epoch(epoch)
    }

    static func putTenantKey<Table: KeyTable>(
        _ command: KeyCommand.PutTenantKey, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        _ = try placement(of: &table)
        guard (1...WrappedKeyMaterial.largest).contains(command.wrapped.bytes.count), command.checkValue.count <= 64
        else {
            throw Refusal(.tenantWrapLength, .count(WrappedKeyMaterial.largest))
        }
        guard case .epoch(let number) = command.wrapped.wrapping else {
            throw Refusal(.tenantKeyNotUnderEpoch)
        }
        guard number == table.epochStatus().current, var epoch = table.epoch(number), epoch.state == .active else {
            throw Refusal(.epochNotCurrent, .epoch(number))
        }
        guard epoch.tenantKeys < .max else { throw Refusal(.epochFull, .epoch(number)) }
        var tenant = table.tenant(command.tenant) ?? Tenant(name: command.tenant, keys: [])
        if let replaced = command.replacing {
            try rewrap(command, from: replaced, to: number, of: &tenant, in: &table)
        } else {
            try addKey(command, to: &tenant, now: now)
        }
        epoch.tenantKeys += 1
        table.put(epoch)
        table.put(tenant)
        return .accepted
    }

    private static func addKey(_ command: KeyCommand.PutTenantKey, to tenant: inout Tenant, now: Int64) throws(Refusal)
    {
        guard tenant.keys.count < 1000 else { throw Refusal(.tooManyTenantKeys) }
        guard Int(command.number.rawValue) == Int(tenant.current?.number.rawValue ?? 0) + 1 else {
            throw tenant.key(command.number) == nil
                ? Refusal(.tenantKeyOutOfSequence, .count(tenant.keys.count))
                : Refusal(.tenantKeyExists, .tenantKey(command.number))
        }
        tenant.keys.append(
            TenantKey(number: command.number, wrapped: command.wrapped, checkValue: command.checkValue, createdAt: now))
    }

    private static func rewrap<Table: KeyTable>(
        _ command: KeyCommand.PutTenantKey, from replaced: EpochNumber, to number: EpochNumber, of tenant: inout Tenant,
        in table: inout Table
    ) throws(Refusal) {
        guard let place = tenant.keys.firstIndex(where: { $0.number == command.number }) else {
            throw Refusal(.noSuchTenantKey, .tenantKey(command.number))
        }
        guard tenant.keys[place].epoch == replaced, replaced < number else {
            throw Refusal(.tenantKeyRewrapped, .tenantKey(command.number), .epoch(replaced))
        }
        guard tenant.keys[place].checkValue == command.checkValue else {
            throw Refusal(.rewrapOfAnotherKey)
        }
        if table.featureLevel() >= FeatureLevel.keyLifecycle {
            guard place == tenant.keys.count - 1, !table.lifecycle().isOutgoing(tenant.keys[place]) else {
                throw Refusal(.tenantKeyOutgoing, .tenantKey(command.number))
            }
        }
        tenant.keys[place].wrapped = command.wrapped
        if var old = table.epoch(replaced), old.tenantKeys > 0 {
            old.tenantKeys -= 1
            table.put(old)
        }
    }

    static func epoch<Table: KeyTable>(_ number: EpochNumber, in table: inout Table) throws(Refusal) -> Epoch {
        guard let epoch = table.epoch(number) else { throw Refusal(.noSuchEpoch, .epoch(number)) }
        return epoch
    }
}
