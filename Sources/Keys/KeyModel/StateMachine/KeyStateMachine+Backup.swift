import Sovereignty

extension KeyStateMachine {
    static func apply<Table: KeyTable>(
        _ command: BackupCommand, _ gate: ApprovalGate, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try check(command, in: &table)
        let principal = gate.command.header.principal
        var settings = table.backupSettings()
        switch command {
        case .setCustodians(let custodians, let required):
            if custodians != settings.custodians || required != settings.required { closeEscrows(in: &table) }
            settings.custodians = custodians
            settings.required = required
        case .setDestination(let location, let jurisdictions):
            settings.destinations.removeAll { $0.location == location }
            if !jurisdictions.isEmpty {
                settings.destinations.append(
                    BackupDestination(
                        location: location, jurisdictions: jurisdictions, signedBy: principal, signedAt: now))
            }
        case .issueShares(let epochs, _, let locations):
            for epoch in epochs.compactMap({ table.epoch($0) }) {
                issueShares(of: epoch, to: settings.custodians, at: locations, now: now, in: &table)
            }
        case .completeBackup(0, let interval) where table.featureLevel() >= FeatureLevel.safeRestores:
            settings.interval = interval
        case .completeBackup(let issuedAt, let interval):
            settings.lastBackupAt = max(min(settings.lastBackupAt, now), min(issuedAt, now))
            if interval > 0 { settings.interval = interval }
        case .confirmWipe(let checkValue, let custodian):
            guard var escrow = table.escrow(checkValue) else { break }
            for place in escrow.shares.indices
            where escrow.shares[place].custodian == custodian && escrow.shares[place].confirmedAt == nil {
                escrow.shares[place].confirmedAt = now
                escrow.shares[place].attestedBy = principal == custodian ? "" : principal
            }
            table.put(escrow)
        case .beginRestore(let backup): return try beginRestore(of: backup, in: &table)
        case .restore(let items): return try restore(items, in: &table)
        case .finishRestore: return try finishRestore(&table)
        case .restoration(let step): return try apply(step, gate, now: now, in: &table)
        case .history(let command): return try apply(command, gate, now: now, in: &table)
        case .merge(let step, let source): return try apply(step, of: source, gate, now: now, in: &table)
        case .recordBackup(let backup, let issuedAt, let interval):
            if interval > 0 { settings.interval = interval }
            forgetMissingShares(of: backup.epochKeys, in: &table)
            noteShared(byBackupAt: backup.position, in: &table)
            guard settings.newest.map({ $0.position <= backup.position }) ?? true else { break }
            settings.newest = backup
            settings.lastBackupAt = max(0, min(issuedAt, now))
        case .reportShares(let present, let missing):
            for value in present { report(value, isMissing: false, by: principal, now: now, in: &table) }
            for value in missing { report(value, isMissing: true, by: principal, now: now, in: &table) }
        }
        if settings != table.backupSettings() { table.setBackupSettings(settings) }
        return .accepted
    }

    /// Refuses a malformed command. The gate asks too, so that nobody is asked to approve one.
    static func check<Table: KeyTable>(_ command: BackupCommand, in table: inout Table) throws(Refusal) {
        let placement = try placement(of: &table).placement
        try FeatureLevel.validate(FeatureLevel.keyLifecycle, inForce: table.featureLevel())
        let settings = table.backupSettings()
        switch command {
        case .setCustodians(let custodians, let required): try check(custodians, required: required)
        case .setDestination(let location, let jurisdictions):
            try check(locations: [location])
            let isKnown = settings.destinations.contains { $0.location == location }
            guard !jurisdictions.isEmpty else {
                guard isKnown else { throw Refusal(.noSuchDestination, .name(location)) }
                return
            }
            if let problem = Jurisdictions.problem(jurisdictions) { throw problem }
            guard placement.permits(jurisdictions: jurisdictions) else {
                throw Refusal(
                    .destinationOutsidePlacement, .placement(placement.name), .names(placement.allowedJurisdictions))
            }
            guard isKnown || settings.destinations.count < BackupSettings.maximumDestinations else {
                throw Refusal(.tooManyDestinations, .count(BackupSettings.maximumDestinations))
            }
        case .issueShares(let epochs, let custodians, let locations):
            try check(locations: locations)
            guard !custodians.isEmpty, custodians == settings.custodians.map(\.principal),
                epochs.allSatisfy({ table.epoch($0)?.state == .active })
            else { throw Refusal(.custodiansOrEpochsChanged) }
            guard epochs.last.flatMap({ table.epoch($0) }).flatMap({ table.escrow($0.keyCheckValue) })?.isClosed != true
            else { throw Refusal(.escrowClosed) }
        case .completeBackup(_, let interval):
            guard (0...366 * Milliseconds.day).contains(interval) else {
                throw Refusal(.backupIntervalOutOfRange)
            }
        case .confirmWipe(let checkValue, let custodian):
            guard table.escrow(checkValue)?.shares.contains(where: { $0.custodian == custodian }) == true else {
                throw Refusal(.noSuchShare)
            }
        case .beginRestore, .restore, .finishRestore:
            // A node that has not seen the feature level rise must not join an attempt that it does not know.
            guard table.placement()?.restoration == nil else { throw Refusal(.restoreTakenOver) }
            if case .beginRestore(let backup) = command { try checkRestorable(backup, in: &table) }
        case .restoration(let step): try check(step, in: &table)
        case .history(let command): try check(command, in: &table)
        case .merge: try FeatureLevel.validate(FeatureLevel.markedHistories, inForce: table.featureLevel())
        case .recordBackup(_, let issuedAt, let interval):
            try FeatureLevel.validate(FeatureLevel.safeRestores, inForce: table.featureLevel())
            try check(.completeBackup(issuedAt: issuedAt, interval: interval), in: &table)
        case .reportShares: try FeatureLevel.validate(FeatureLevel.safeRestores, inForce: table.featureLevel())
        }
    }

    /// Only a whole backup has written its shares again.
    private static func forgetMissingShares<Table: KeyTable>(of checkValues: [[UInt8]], in table: inout Table) {
        for var escrow in checkValues.compactMap({ table.escrow($0) }) where escrow.shares.contains(where: \.isMissing)
        {
            for place in escrow.shares.indices where escrow.shares[place].isMissing {
                escrow.shares[place].isMissing = false
                escrow.shares[place].checkedAt = 0
            }
            table.put(escrow)
        }
    }

    private static func report<Table: KeyTable>(
        _ checkValue: [UInt8], isMissing: Bool, by custodian: String, now: Int64, in table: inout Table
    ) {
        guard var escrow = table.escrow(checkValue),
            let place = escrow.shares.firstIndex(where: { $0.custodian == custodian })
        else { return }
        escrow.shares[place].checkedAt = now
        escrow.shares[place].isMissing = isMissing
        table.put(escrow)
    }

    private static func check(_ custodians: [Custodian], required: UInt32) throws(Refusal) {
        guard custodians.count <= BackupSettings.maximumCustodians, required >= 2, required <= custodians.count else {
            throw Refusal(.custodianCount, .count(BackupSettings.maximumCustodians))
        }
        for (position, custodian) in custodians.enumerated() {
            try PrincipalPattern.checkExact(custodian.principal)
            guard custodian.publicKey.count == 1216 else {
                throw Refusal(.malformedCustodianKey, .name(custodian.principal))
            }
            for other in custodians[..<position]
            where other.principal == custodian.principal || other.publicKey == custodian.publicKey {
                throw Refusal(.duplicateCustodian, .name(custodian.principal))
            }
        }
    }

    private static func check(locations: [String]) throws(Refusal) {
        guard locations.count <= 2,
            locations.allSatisfy({ NameRules.isPrintable($0, 1...BackupDestination.longestLocation) })
        else {
            throw Refusal(.malformedLocation, .count(BackupDestination.longestLocation))
        }
    }

    /// Has every key replaced that the present shares lead to, so that they open no later backup.
    private static func closeEscrows<Table: KeyTable>(in table: inout Table) {
        for var escrow in table.epochsInUse().compactMap({ table.escrow($0.keyCheckValue) }) {
            escrow.isClosed = true
            table.put(escrow)
            replaceEpochAndTenantKeys(in: &table)
        }
    }

    static func replaceEpochAndTenantKeys<Table: KeyTable>(in table: inout Table) {
        var lifecycle = table.lifecycle()
        lifecycle.outgoingEpoch = table.epochStatus().last
        lifecycle.outgoingTenantKeys = lifecycle.outgoingEpoch
        table.setLifecycle(lifecycle)
    }

    private static func issueShares<Table: KeyTable>(
        of epoch: Epoch, to custodians: [Custodian], at locations: [String], now: Int64, in table: inout Table
    ) {
        var escrow = table.escrow(epoch.keyCheckValue) ?? .init(checkValue: epoch.keyCheckValue, epoch: epoch.number)
        escrow.lastBackupAt = max(escrow.lastBackupAt, now)
        escrow.wipeAfter = max(
            escrow.wipeAfter, min(now + table.lifecycle().settings.backupRetention, Milliseconds.latest))
        escrow.locations = (escrow.locations.filter { !locations.contains($0) } + locations)
            .suffix(EpochEscrow.maximumLocations)
        // A wipe that was confirmed says nothing of a share that is written again.
        let before = escrow.shares
        escrow.shares.removeAll { share in custodians.contains { $0.principal == share.custodian } }
        for custodian in custodians {
            var share =
                before.first { $0.custodian == custodian.principal } ?? ShareWipe(custodian: custodian.principal)
            share.confirmedAt = nil
            share.attestedBy = ""
            escrow.shares.append(share)
        }
        table.put(escrow)
    }
}
