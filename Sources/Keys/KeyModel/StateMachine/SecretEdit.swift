/// The effect of one command on the resources of one secret, worked out and checked in full before anything is written.
struct SecretEdit {
    /// The store reads each part that it removes. Beyond this many, large values are left to the leader's sweep.
    private static let partsRemovedAtOnce: UInt32 = 128

    let path: String
    let tenant: TenantName
    /// Milliseconds since 1970.
    let now: Int64
    /// The generation of the secret before the command; zero if there was none.
    let generation: UInt64
    /// Nil where the secret does not exist.
    var secret: Secret?

    private let kind: ResourceKind
    private let before: Secret?
    /// The resources other than the secret itself that are added or replaced.
    private var puts: [Resource] = []
    private var deletions: [ResourceID] = []
    private var newPart: ResourcePart?
    private var publishedUpload: ResourceUpload?

    init<Table: KeyTable>(of path: String, tenant: TenantName, now: Int64, in table: inout Table) throws(Refusal) {
        kind = try table.resourceCatalog.kind(.secret, atLevel: table.featureLevel())
        guard SecretName.isWellFormed(path) else { throw Refusal(.malformedSecretPath, .count(SecretName.pathBytes)) }
        let stored = table.resource(ResourceID(secret: path, of: tenant))
        self.path = path
        self.tenant = tenant
        self.now = now
        generation = stored?.generation ?? 0
        before = stored.flatMap { Secret(body: $0.body) }
        secret = before
        guard stored == nil || before != nil else { throw malformed }
    }

    private var id: ResourceID { ResourceID(secret: path, of: tenant) }
    /// No idempotency record keeps this refusal, so the proposer can read again and repeat its request.
    var overtaken: Refusal { Refusal(.resourceChanged, .name(kind.name), .name(id.path)) }
    var malformed: Refusal { Refusal(.malformedResource, .name(kind.name), .name(id.path)) }

    // MARK: - Values and metadata

    mutating func add<Table: KeyTable>(
        _ value: SecretCommand.Value, as version: SecretID, in table: inout Table
    ) throws(Refusal) {
        try KeyStateMachine.check(value.dataKey, of: .aes256, tenant: tenant, in: &table)
        if let current = table.tenant(tenant)?.current, current.wrapTag != value.tenantKeyTag {
            throw Refusal(.tenantKeyReplaced, .tenant(tenant), .tenantKey(current.number))
        }
        let valueID = ResourceID(secretValue: version, of: tenant)
        guard value.body.isWellFormed, table.resource(valueID) == nil else { throw malformed }
        if value.bytes.isEmpty {
            publishedUpload = table.uploads().first { $0.isOf(valueID, body: value.body) }
            guard publishedUpload?.partCount == value.body.partCount else {
                throw Refusal(.resourcePartsMissing, .name(kind.name), .name(id.path))
            }
        } else {
            guard value.body.partCount == 1, value.bytes.count == value.body.size else { throw malformed }
            newPart = ResourcePart(of: valueID, body: value.body, number: 0, bytes: value.bytes)
        }
        puts.append(
            Resource(valueID, body: SecretValueRow(path: path).body, storedBody: value.body, dataKey: value.dataKey))
    }

    mutating func removeValues(of versions: some Sequence<SecretVersion>) {
        for version in versions where !version.isDestroyed {
            deletions.append(ResourceID(secretValue: version.id, of: tenant))
        }
    }

    /// Returns whether the secret has metadata afterwards.
    mutating func changeMetadata<Table: KeyTable>(
        by change: SecretMetadata.Change, in table: inout Table
    ) throws(Refusal) -> Bool {
        let metadataID = ResourceID(secretMetadata: path, of: tenant)
        let present = table.resource(metadataID).flatMap { SecretMetadata(body: $0.body) } ?? SecretMetadata()
        let next = present.after(change)
        try next.check()
        if next.entries.isEmpty {
            deletions.append(metadataID)
        } else {
            puts.append(Resource(metadataID, body: next.body))
        }
        return !next.entries.isEmpty
    }

    /// Only an update is checked, so that no quota ever stands in the way of a destruction and its receipt.
    func checkQuotas<Table: KeyTable>(in table: inout Table) throws(Refusal) {
        var growth = ResourceTotals.zero
        for new in puts + (secret.map { [Resource(id, body: $0.body)] } ?? []) {
            growth += ResourceTotals(of: new) - ResourceTotals(of: table.resource(new.id))
        }
        for deleted in deletions { growth -= ResourceTotals(of: table.resource(deleted)) }
        let catalog = table.resourceCatalog
        try table.resourceTotals(of: tenant).check(adding: growth, within: catalog.tenantQuota)
        try table.resourceTotals(of: nil).check(adding: growth, within: catalog.placementQuota)
    }

    // MARK: - Schedules

    /// Begins a period with the version that the command has just added.
    mutating func beginPeriod<Table: KeyTable>(
        by step: SecretCommand.ScheduleStep, with version: SecretVersion, in table: inout Table
    ) throws(Refusal) {
        let scheduleID = ResourceID(secretSchedule: path, of: tenant)
        let plan: SecretSchedule.Plan
        switch step {
        case .start(let given):
            plan = given
        case .renew(let last):
            guard let present = table.resource(scheduleID).flatMap({ SecretSchedule(body: $0.body) }) else {
                throw overtaken
            }
            guard present.lastVersionID == last else { throw overtaken }
            plan = present.plan
        }
        let schedule = SecretSchedule(plan, after: version, now: now, in: table.lifecycle())
        puts.append(Resource(scheduleID, body: schedule.body))
    }

    // MARK: - Destruction

    /// Nil removes the whole secret. It leaves a receipt unless there was nothing to destroy.
    mutating func destroy<Table: KeyTable>(_ numbers: VersionSet?, in table: inout Table) throws(Refusal) {
        guard var changed = secret else { return }
        let all = VersionSet(through: changed.currentVersion)
        let destroyed = changed.destroy(numbers ?? all)
        guard numbers == nil || !destroyed.isEmpty else { return }
        // A placement has no epoch only before its first value.
        let epoch = table.epochStatus().current ?? .first
        let createdAt = destroyed.reduce(numbers == nil ? changed.createdAt : .max) { min($0, $1.createdAt) }
        let lifecycle = table.lifecycle()
        let destruction = SecretDestruction(
            path: path, secret: changed.id, versions: numbers == nil ? all : VersionSet(destroyed.map(\.number)),
            isRemoval: numbers == nil, createdAt: min(max(createdAt / 1_000_000, 0), now), destroyedAt: now,
            lastEpoch: epoch, backupRetention: lifecycle.settings.backupRetention)
        // The last date is not known yet. `keptReceipt` moves the expiry when it is reached.
        let deadline = Deadline(after: SecretLimits.receiptRetention, now: now, in: lifecycle)
        var receipt = Resource(
            ResourceID(kind: .secretReceipt, tenant: tenant, name: destruction.name), body: destruction.body,
            expiresAt: min(deadline.date, Milliseconds.latest - 1))
        receipt.expiryElapsed = deadline.elapsed
        puts.append(receipt)
        removeValues(of: destroyed)
        if numbers == nil { deletions.append(ResourceID(secretMetadata: path, of: tenant)) }
        if numbers == nil { deletions.append(ResourceID(secretSchedule: path, of: tenant)) }
        secret = numbers == nil ? nil : changed
    }

    // MARK: - Writing

    func write<Table: KeyTable>(to table: inout Table) {
        guard secret != before || !puts.isEmpty || !deletions.isEmpty else { return }
        if puts.contains(where: { $0.id.kind == .secretValue }) { KeyStateMachine.noteNewData(in: &table) }
        if let newPart { table.put(newPart) }
        if let publishedUpload { table.remove(publishedUpload) }
        let generation = KeyStateMachine.nextResourceGeneration(now: now, in: &table)
        for var resource in puts + (secret.map { [Resource(id, body: $0.body)] } ?? []) {
            resource.generation = generation
            table.put(resource)
        }
        if secret == nil { table.removeResource(id) }
        removeResources(from: &table)
    }

    private func removeResources<Table: KeyTable>(from table: inout Table) {
        var removedParts: UInt32 = 0
        for id in deletions {
            guard var old = table.resource(id), let kind = table.resourceCatalog.kind(id.kind) else { continue }
            removedParts += old.storedBody?.partCount ?? 0
            if let body = old.storedBody, body.partCount > 1, removedParts > Self.partsRemovedAtOnce {
                // The data key goes now, so nothing opens these parts any more.
                table.put(ResourceUpload(discarding: body, of: id))
                old.storedBody = nil
            }
            KeyStateMachine.replace(old, with: nil, of: kind, in: &table)
        }
    }
}
