/// The effect of a list of resource changes, worked out and checked in full before anything is written.
struct ResourceBatch {
    /// One resource before and after the entry; nil where it does not exist.
    private struct Replacement {
        let kind: ResourceKind
        let id: ResourceID
        let old: Resource?
        var new: Resource?
    }

    /// Milliseconds since 1970.
    private let now: Int64
    private let ids: [ResourceID]
    private var replacements: [Replacement] = []
    private var parts: [ResourcePart] = []
    /// Nil until a change needs the uploads, which most entries do not.
    private var uploadsBefore: [ResourceUpload]?
    private var uploads: [ResourceUpload] = []

    /// Whether the entry writes what must not go with an abandoned restore.
    var addsIrreplaceableData: Bool { replacements.contains { $0.new != nil && $0.kind.has(.blocksRemoval) } }

    /// Changes no row, and throws the refusal of the whole list.
    init<Table: KeyTable>(_ changes: [ResourceChange], now: Int64, in table: inout Table) throws(Refusal) {
        self.now = now
        ids = changes.map(\.id)
        let record = try KeyStateMachine.placement(of: &table)
        try FeatureLevel.validate(FeatureLevel.resources, inForce: table.featureLevel())
        try ResourceChange.validate(changes, kinds: table.resourceCatalog, atLevel: table.featureLevel())
        guard !record.isClosed else { throw Refusal(.placementBeingRemoved, .placement(record.placement.name)) }
        // Parts come first, so that a part behind its put cannot open a second upload of a published body.
        for case .putPart(let part) in changes { try add(part, in: &table) }
        for change in changes { try add(change, to: record.placement.name, in: &table) }
        try checkQuotas(in: &table)
        try checkUploadCounts()
    }

    // MARK: - Checking

    private mutating func add<Table: KeyTable>(
        _ change: ResourceChange, to placement: PlacementName, in table: inout Table
    ) throws(Refusal) {
        let id = change.id
        let kind = try table.resourceCatalog.kind(id.kind, atLevel: table.featureLevel())
        let old = table.resource(id)
        switch change {
        case .putPart: return
        case .put(_, let expected), .delete(_, let expected), .require(_, let expected):
            guard old?.generation ?? 0 == expected else {
                throw Refusal(.resourceChanged, .name(kind.name), .name(id.path))
            }
        }
        var replacement = Replacement(kind: kind, id: id, old: old, new: nil)
        if case .put(let resource, _) = change {
            try KeyStateMachine.checkNameIsFree(id, of: kind, in: placement, &table)
            if KeyStateMachine.isAttachedToDestroyedKey(id, in: &table) {
                throw Refusal(.versionInState, .detail(KeyState.destroyed.detail))
            }
            replacement.new = try prepared(resource, of: kind, replacing: old, in: &table)
        }
        if case .require = change { return }
        replacements.append(replacement)
    }

    /// The resource as it is stored, but for its generation.
    private mutating func prepared<Table: KeyTable>(
        _ resource: Resource, of kind: ResourceKind, replacing old: Resource?, in table: inout Table
    ) throws(Refusal) -> Resource {
        if let dataKey = resource.dataKey, dataKey != old?.dataKey, let tenant = resource.id.tenant {
            try KeyStateMachine.check(dataKey, of: .aes256, tenant: tenant, in: &table)
        }
        if let body = resource.storedBody, body != old?.storedBody {
            guard let place = upload(of: resource.id, body: body, in: &table),
                uploads[place].partCount == body.partCount
            else { throw Refusal(.resourcePartsMissing, .name(kind.name), .name(resource.id.path)) }
            uploads.remove(at: place)
        }
        var stored = resource
        stored.expiryElapsed = 0
        if let old, old.expiresAt == resource.expiresAt {
            stored.expiryElapsed = old.expiryElapsed
        } else if let end = resource.expiresAt {
            stored.expiryElapsed = Deadline(after: max(0, end - now), now: now, in: table.lifecycle()).elapsed
        }
        return stored
    }

    private mutating func add<Table: KeyTable>(_ part: ResourcePart, in table: inout Table) throws(Refusal) {
        let isPublished = table.resource(part.id)?.storedBody == part.body
        guard !isPublished else { return }
        let place = upload(of: part.id, body: part.body, in: &table)
        let storedCount = place.map { uploads[$0].partCount } ?? 0
        guard part.number <= storedCount else {
            let kind = try table.resourceCatalog.kind(part.id.kind, atLevel: table.featureLevel())
            throw Refusal(.resourcePartsMissing, .name(kind.name), .name(part.id.path))
        }
        if part.number == storedCount { parts.append(part) }
        let partCount = max(storedCount, part.number + 1)
        let next = ResourceUpload(of: part.id, body: part.body, partCount: partCount, writtenAt: now)
        if let place { uploads[place] = next } else { uploads.append(next) }
    }

    /// Where the upload of a body stands in `uploads`.
    private mutating func upload<Table: KeyTable>(of id: ResourceID, body: StoredBody, in table: inout Table) -> Int? {
        if uploadsBefore == nil {
            uploads = table.uploads()
            uploadsBefore = uploads
        }
        return uploads.firstIndex { $0.isOf(id, body: body) }
    }

    private func checkQuotas<Table: KeyTable>(in table: inout Table) throws(Refusal) {
        func growth(of tenant: TenantName?) -> ResourceTotals {
            replacements.filter { tenant == nil || $0.id.tenant == tenant }
                .reduce(.zero) { $0 + ResourceTotals(of: $1.new) - ResourceTotals(of: $1.old) }
        }
        let catalog = table.resourceCatalog
        for tenant in Set(replacements.compactMap(\.id.tenant)).sorted() {
            try table.resourceTotals(of: tenant).check(adding: growth(of: tenant), within: catalog.tenantQuota)
        }
        try table.resourceTotals(of: nil).check(adding: growth(of: nil), within: catalog.placementQuota)
    }

    /// A body that one entry both uploads and publishes does not count, so large writes never hold up small ones.
    private func checkUploadCounts() throws(Refusal) {
        for part in parts where part.number == 0 && uploads.contains(where: { $0.isOf(part.id, body: part.body) }) {
            let open = uploads.filter { !$0.isAbandoned(at: now) }
            let countOfTenant = open.count { $0.id.tenant == part.id.tenant }
            guard countOfTenant <= ResourceLimits.uploadsOfTenant, open.count <= ResourceLimits.uploadsOfPlacement
            else {
                throw Refusal(
                    .tooManyUploads, .count(ResourceLimits.uploadsOfTenant), .count(ResourceLimits.uploadsOfPlacement))
            }
        }
    }

    // MARK: - Writing

    /// Returns the generation that the puts have got, or zero if there were none.
    @discardableResult
    func write<Table: KeyTable>(to table: inout Table) -> UInt64 {
        for part in parts { table.put(part) }
        let before = (uploadsBefore ?? []).filter(isNamed)
        let after = uploads.filter(isNamed)
        for upload in before where !after.contains(where: { $0.isOf(upload.id, body: upload.body) }) {
            table.remove(upload)
        }
        for upload in after where !before.contains(upload) { table.put(upload) }
        let hasPuts = replacements.contains { $0.new != nil }
        let generation = hasPuts ? KeyStateMachine.nextResourceGeneration(now: now, in: &table) : 0
        for var replacement in replacements {
            replacement.new?.generation = generation
            KeyStateMachine.replace(replacement.old, with: replacement.new, of: replacement.kind, in: &table)
        }
        return generation
    }

    /// Only these uploads can have changed.
    private func isNamed(_ upload: ResourceUpload) -> Bool { ids.contains(upload.id) }
}

extension ResourceUpload {
    /// Whether this is the upload of that body for that resource.
    func isOf(_ id: ResourceID, body: StoredBody) -> Bool { self.body == body && self.id == id }
}
