/// The rows that tell what a command has changed: a part of `KeyTable`.
package protocol RedoRows {
    mutating func key(_ id: KeyID) -> Key?
    mutating func key(named name: KeyName) -> Key?
    mutating func resource(_ id: ResourceID) -> Resource?
}

extension Redo {
    /// What a command asks for that was carried out. `rows` are those after it, or later ones of the same history.
    /// `key` is the key of its outcome, and `clock` the group's clock at its entry, if they are known.
    package init(of command: KeyCommand, key: Key? = nil, clock: Int64? = nil, in rows: inout some RedoRows) {
        let header = command.header
        var secret: Secret?
        var subject = key
        switch command.body {
        case .secret(let change):
            if case .destroy = change.change {
                secret = rows.resource(change.resourceID).flatMap { Secret(body: $0.body) }
            }
        case .transit(let transit): subject = key ?? rows.key(transit.key)
        case .maintenance(.destroyDue(let name)): subject = key ?? rows.key(named: name)
        default:
            guard let name = command.body.keyName else { break }
            // An export is noted after the outcome was made.
            if case .access(.export) = command.body { subject = nil }
            subject = subject ?? header.expectedKey.flatMap { rows.key($0) } ?? rows.key(named: name)
        }
        self.init(of: command, key: subject, secret: secret, clock: clock)
    }

    /// The same from the key or the secret that the command is about, as they are after it.
    package init(of command: KeyCommand, key: Key?, secret: Secret? = nil, clock: Int64? = nil) {
        let start = min(max(command.header.proposedAt, 0), Milliseconds.latest)
        // A command gets the date of the group's clock, unless that is more than a minute ahead of its own.
        let end = clock.map { $0 - start > Milliseconds.minute ? start : max($0, start) } ?? start + Milliseconds.minute
        self = WrittenChange(header: command.header, dates: start...end, key: key, secret: secret).redo(command.body)
    }
}

/// Decides for each command. No switch has a default, so a new command does not compile without an answer.
struct WrittenChange {
    /// A change of a whole key with more versions than this is one step, because a record has no room for more.
    private static let listedVersions = 32

    let header: CommandHeader
    /// The command's date in the rows is one of these.
    let dates: ClosedRange<Int64>
    let key: Key?
    let secret: Secret?

    func redo(_ body: KeyCommand.Body) -> Redo {
        switch body {
        case .initialize, .admitHolder, .removeHolder, .updatePlacement, .assignReplicas, .raiseFeatureLevel, .close,
            .beginEpoch, .recordReceipt, .activateEpoch, .retireEpoch, .putTenantKey, .createKey, .rotateKey,
            .importVersion, .activateVersion, .enableKey, .object(.activate), .object(.setAttributes), .beginMode:
            .harmless
        case .disableKey: step { .disableKey($0) }
        case .object(.revoke(_, let isCompromised, _)): versions(isCompromised ? .compromised : .deactivated, nil)
        case .object(.setDate): .narrowing
        // Policies select keys by their tags. Even the deletion of a policy can permit, so no step repeats it.
        case .setTags, .changeTags, .putPolicy, .deletePolicy: .narrowing
        case .lifecycle(let command): redo(command)
        case .maintenance(let command): redo(command)
        case .access(let command): redo(command)
        case .backup(let command): redo(command)
        case .resources(let changes): redo(changes)
        case .secret(let command): redo(command)
        case .transit(let command): redo(command.step)
        case .publication(let command): redo(command)
        }
    }

    private func redo(_ command: LifecycleCommand) -> Redo {
        switch command {
        case .changeState(_, let number, .deactivate): versions(.deactivated, number)
        case .changeState(_, let number, .compromise): versions(.compromised, number)
        case .changeState(_, let number, .scheduleDestruction): versions(.scheduledForDestruction, number)
        case .changeState(_, let number, .destroy): versions(.destroyed, number)
        case .changeState(_, let number, .cancelDestruction): cancelling(number, .harmless)
        case .cancelAndDisable: cancelling(nil, step { .disableKey($0) })
        case .setFloor: .narrowing
        case .configure(_, _, let auditRetention): Redo(narrows: auditRetention != nil)
        case .setCaching(_, let policy): step { .limitCaching($0, policy) }
        case .setTenantCaching(let tenant, let policy): Redo(steps: [RedoStep(.limitTenantCaching(tenant, policy))])
        case .setRotation, .setTenantRotation, .requestTurnover, .attestWipe: .harmless
        }
    }

    private func redo(_ command: MaintenanceCommand) -> Redo {
        switch command {
        case .destroyDue: versions(.destroyed, nil)
        case .tick, .rewrap, .confirmRewrap, .confirmWipe, .confirmDeparture, .recordUsage, .anchorAudit,
            .expireResources, .endLeases:
            .routine
        }
    }

    private func redo(_ command: AccessCommand) -> Redo {
        switch command {
        case .setApprovers, .setLimit, .removeLimit: .narrowing
        case .vote(_, let vote): Redo(narrows: !vote.approves)
        case .export(_, let number, let recipient): export(of: number, to: recipient)
        case .revokeGrant(_, let grant): step { .revokeGrant($0, id: grant) }
        case .loosenRule, .createGrant, .releaseAudit: .harmless
        }
    }

    private func redo(_ command: BackupCommand) -> Redo {
        switch command {
        case .setCustodians: .narrowing
        case .setDestination(_, let jurisdictions): Redo(narrows: jurisdictions.isEmpty)
        case .issueShares, .completeBackup, .recordBackup, .reportShares, .confirmWipe, .beginRestore, .restore,
            .finishRestore:
            .routine
        case .restoration(let step): redo(step)
        case .history(let command): redo(command)
        // Its source counts as unmerged again if this is lost.
        case .merge: .routine
        }
    }

    private func redo(_ step: RestoreStep) -> Redo {
        switch step {
        case .redo(let changes, _): Redo(steps: changes.map { RedoStep($0) })
        case .add, .addResources: .harmless
        case .begin, .load, .finish, .close, .finishRedo, .open, .abandon, .discard, .beginPartial, .finishPartial:
            .routine
        }
    }

    private func redo(_ command: HistoryCommand) -> Redo {
        switch command {
        case .redo(let writes):
            Redo(steps: writes.flatMap(\.steps), narrows: writes.contains { !$0.warning.isEmpty })
        case .noteRemnant, .forgetRemnant, .noteBackup, .acknowledge, .awaitSources, .conclude, .giveWay, .beginMerge,
            .finishMerge, .discard:
            .routine
        }
    }

    private func redo(_ command: SecretCommand) -> Redo {
        switch command.change {
        case .update(let update): return Redo(narrows: update.settings != SecretSettings.Change())
        case .delete: return .narrowing
        case .undelete: return .harmless
        case .discardUpload: return .routine
        case .destroy(let id, let numbers):
            let own = secret.flatMap { $0.id == id ? $0 : nil }
            let period = own?.writingPeriod(of: numbers, now: dates.upperBound) ?? 0...dates.upperBound
            return Redo(steps: [RedoStep(.destroySecret(command.resourceID, id, numbers, writtenIn: period))])
        }
    }

    private func redo(_ step: TransitCommand.Step) -> Redo {
        switch step {
        case .create, .rotate, .addVersions: .harmless
        case .configure(let change):
            Redo(
                narrows: change.floor != nil || change.minimumEncryptionVersion != nil || change.allowsDeletion == false
            )
        case .trim(let end, _): versions(.scheduledForDestruction, nil, below: end)
        case .delete: versions(.scheduledForDestruction, nil)
        }
    }

    private func redo(_ command: PublicationCommand) -> Redo {
        switch command {
        // The partner may have a copy that no receipt shows, or one that it was to wipe.
        case .publish, .revoke: .narrowing
        case .recordDelivery(let delivery): delivery.versions.isEmpty ? .routine : .narrowing
        // Each pull gives the subscription a later generation. The step only disables a copy that has survived.
        case .unsubscribe(let name, _, _):
            Redo(steps: [RedoStep(.deleteResource(Subscription.id(of: name), generation: .max))], narrows: true)
        case .waivePartners, .attestWipe, .subscribe: .harmless
        case .applyPull: .routine
        }
    }

    // MARK: Steps about the key

    private func step(_ change: (KeyID) -> RepeatedChange) -> Redo {
        (key?.id ?? header.expectedKey).map { Redo(steps: [RedoStep(change($0))]) } ?? .narrowing
    }

    /// Without its cancellation a version is destroyed at its deadline. A hold stops that timer.
    private func cancelling(_ number: KeyVersionNumber?, _ rest: Redo) -> Redo {
        var redo = rest
        redo.narrows = true
        redo.cancellation = (key?.id ?? header.expectedKey).map { Redo.Cancellation(key: $0, version: number) }
        return redo
    }

    /// A step for each version whose row shows the change from the command's date on, the newest first.
    private func versions(
        _ kind: RepeatedChange.VersionChange, _ number: KeyVersionNumber?, below end: KeyVersionNumber? = nil
    ) -> Redo {
        guard let key else { return .narrowing }
        var steps: [RedoStep] = []
        for version in key.versions.reversed() where version.number == number ?? version.number {
            guard end.map({ version.number < $0 }) ?? true, version.createdAt <= dates.upperBound || number != nil,
                let time = version.date(of: kind), time >= dates.lowerBound
            else { continue }
            let change = RepeatedChange.changeVersion(key.id, version.number, kind, at: time)
            steps.append(RedoStep(change, versionCreatedAt: version.createdAt))
        }
        guard steps.count > Self.listedVersions, end == nil, kind != .destroyed,
            case .changeVersion(_, _, _, let time) = steps[0].change
        else { return Redo(steps: steps) }
        return Redo(steps: [RedoStep(.changeVersion(key.id, nil, kind, at: time))])
    }

    private func export(of number: KeyVersionNumber, to recipient: [UInt8]) -> Redo {
        guard let key, let version = key.version(number) else { return .narrowing }
        let listed = version.exports?.listed.first { $0.recipient == recipient && $0.exportedAt >= dates.lowerBound }
        let export =
            listed
            ?? KeyExport(exportedAt: dates.lowerBound, requester: header.principal, recipient: recipient, approval: [])
        return Redo(steps: [RedoStep(.recordExport(key.id, number, export), versionCreatedAt: version.createdAt)])
    }
}

extension KeyVersion {
    /// When this last happened to the version; nil if its row does not show it.
    fileprivate func date(of change: RepeatedChange.VersionChange) -> Int64? {
        switch change {
        case .deactivated: deactivatedAt
        case .compromised: compromisedAt
        case .scheduledForDestruction: state.isEnding ? destruction?.unusableSince : nil
        case .destroyed: state == .destroyed ? destruction?.destroyedAt : nil
        }
    }
}
