import KeyModel
import KeyReplication

/// What the accepted entries of a placement say of its secrets. It shares no rule with the state machine.
struct SecretHistory {
    struct Version: Equatable {
        let number: UInt64
        let id: SecretID
        var isDeleted = false
        /// Nil once the version is destroyed.
        var key: SymbolicKey?
    }

    struct Known: Equatable {
        let id: SecretID
        var limit: UInt32 = 0
        var versions: [Version] = []

        var current: UInt64 { versions.last?.number ?? 0 }
    }

    struct Schedule: Equatable {
        let period: Int64
        /// The version with which the present period began.
        let last: SecretID
    }

    var known: [ResourceID: Known] = [:]
    /// By the id of the secret.
    var schedules: [ResourceID: Schedule] = [:]
    /// The true time at which a node drew each version that begins a period, in any history.
    var drawnAt: [SecretID: UInt64] = [:]
    /// The versions whose periods a restore or a recovery has interrupted.
    var restoredPeriods: Set<SecretID> = []
    /// The last epoch of each receipt that entries have left, in their order.
    var receiptEpochs: [EpochNumber] = []
    /// The payloads whose outcome an idempotency record has.
    var answered: Set<[UInt8]> = []

    /// Goes on from the rows that a restore or a recovery has left.
    mutating func restart(from view: KeyView) {
        known = view.secrets { $0.dataKey?.inner }
        receiptEpochs = view.secretReceiptEpochs
        schedules = view.schedulesBySecret
        restoredPeriods.formUnion(schedules.values.map(\.last))
    }
}

extension SecretHistory.Known {
    /// Takes in an update that was accepted. Returns the keys of the versions that it has dropped.
    mutating func apply(_ update: SecretCommand.Update) -> [SymbolicKey] {
        limit = update.settings.maximumVersions ?? limit
        guard let new = update.version else { return [] }
        let number = update.imported?.number ?? current + 1
        while !versions.isEmpty, current + 1 < number {
            versions.append(.init(number: current + 1, id: SecretID(high: 0, low: 0)))
        }
        versions.append(.init(number: number, id: new.id, key: new.value?.dataKey.inner))
        let kept = versions.suffix(limit == 0 ? 10 : Int(limit))
        defer { versions = Array(kept) }
        return versions.dropLast(kept.count).compactMap(\.key)
    }

    mutating func setDeleted(_ isDeleted: Bool, _ numbers: VersionSet) {
        for place in versions.indices where numbers.contains(versions[place].number) && versions[place].key != nil {
            versions[place].isDeleted = isDeleted
        }
    }

    /// Returns the keys of the versions that it has destroyed. Nil stands for all versions.
    mutating func destroy(_ numbers: VersionSet?) -> [SymbolicKey] {
        let places = versions.indices.filter { numbers?.contains(versions[$0].number) ?? true }
        return places.compactMap { exchange(&versions[$0].key, with: nil) }
    }
}

extension ResourceID {
    /// Whether commands of secrets write the resource.
    var isOfSecret: Bool { [.secret, .secretValue, .secretMetadata, .secretReceipt, .secretSchedule].contains(kind) }
}

extension Resource {
    /// The resource without the epoch of a receipt, which a restore replaces.
    var withoutReceiptEpoch: Resource {
        guard id.kind == .secretReceipt, var destruction = SecretDestruction(body: body) else { return self }
        destruction.lastEpoch = .first
        var resource = self
        resource.body = destruction.body
        return resource
    }
}

extension KeyView {
    /// The secrets as the rows have them. `open` gives the key of a value's row.
    func secrets(opening open: (Resource) -> SymbolicKey?) -> [ResourceID: SecretHistory.Known] {
        var secrets: [ResourceID: SecretHistory.Known] = [:]
        for row in resources(.all(.secret), limit: .max) {
            guard let secret = Secret(body: row.body), let tenant = row.id.tenant else { continue }
            let versions = secret.versions.map { version in
                let value = version.isDestroyed ? nil : resource(ResourceID(secretValue: version.id, of: tenant))
                return SecretHistory.Version(
                    number: version.number, id: version.id, isDeleted: version.wasDeleted, key: value.flatMap(open))
            }
            secrets[row.id] = .init(id: secret.id, limit: secret.settings.maximumVersions, versions: versions)
        }
        return secrets
    }

    var schedulesBySecret: [ResourceID: SecretHistory.Schedule] {
        var schedules: [ResourceID: SecretHistory.Schedule] = [:]
        for row in scheduleRows() {
            guard let schedule = SecretSchedule(body: row.body), let tenant = row.id.tenant else { continue }
            schedules[ResourceID(secret: row.id.name, of: tenant)] = .init(
                period: schedule.plan.period, last: schedule.lastVersionID)
        }
        return schedules
    }

    var secretReceiptEpochs: [EpochNumber] {
        let rows = resources(.all(.secretReceipt), limit: .max).sorted { $0.generation < $1.generation }
        return rows.compactMap { SecretDestruction(body: $0.body)?.lastEpoch }
    }
}
