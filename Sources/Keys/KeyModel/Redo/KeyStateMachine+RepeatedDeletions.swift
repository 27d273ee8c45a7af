/// Repeats lost deletions in a placement that may have gone its own way since. The lost history never saw what was
/// written here meanwhile, so its deletions cannot have meant that. What is spared becomes a warning.
extension KeyStateMachine {
    /// Returns why the resource stays, or nil. The rows that were written from `wentBackAt` on are the placement's own.
    static func redoDeletion<Table: KeyTable>(
        of id: ResourceID, generation: UInt64, wentBackAt: Int64, index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) -> String? {
        guard let kind = table.resourceCatalog.kind(id.kind), let resource = table.resource(id) else { return nil }
        let stays = "a lost write deleted \(kind.name) \(id.path), which stays because "
        let isOwn = wentBackAt > 0 && resource.generation / 1000 >= UInt64(wentBackAt)
        guard generation == .max || resource.generation <= generation && !isOwn else {
            return stays + "it was written since"
        }
        guard !mayHoldData(id, of: kind, in: &table) else { return stays + "data may depend on it" }
        try redo(.deleteResource(id, generation: generation), index: index, now: now, in: &table)
        return nil
    }

    /// Returns why some versions stay, or nil.
    static func redoDestruction<Table: KeyTable>(
        of id: ResourceID, secret: SecretID, versions: VersionSet?, writtenIn period: ClosedRange<Int64>,
        wentBackAt: Int64, now: Int64, in table: inout Table
    ) throws(Refusal) -> String? {
        guard let present = table.resource(id).flatMap({ Secret(body: $0.body) }), present.id == secret else {
            return nil
        }
        let end = wentBackAt > 0 ? min(period.upperBound, wentBackAt - 1) : period.upperBound
        if period.lowerBound <= end {
            try redoDestruction(
                of: id, secret: secret, versions: versions, writtenIn: period.lowerBound...end, now: now, in: &table)
        }
        let sparesOne = present.versions.contains { version in
            !version.isDestroyed && versions?.contains(version.number) != false && period.contains(version.writtenAt)
                && version.writtenAt > end
        }
        return sparesOne ? "a lost write destroyed secret \(id.path), whose versions that were written since stay" : nil
    }

    /// Whether the deletion could remove data, or leave it without the mount, the database or the record that it needs.
    private static func mayHoldData<Table: KeyTable>(_ id: ResourceID, of kind: ResourceKind, in table: inout Table)
        -> Bool
    {
        guard ResourceRole(of: id.kind) != .data else { return true }
        let isMount = kind.name == "mount"
        guard isMount || [.secretDefaults, .database, .clusterRecords].contains(id.kind) else { return false }
        // No row tells which keys a mount has, or what a cluster has stored, so nobody may have been served yet.
        if isMount || id.kind == .clusterRecords {
            guard let restoration = table.placement()?.restoration, restoration.stage == .redoing,
                !restoration.hasNewKeys
            else { return true }
        }
        if id.kind == .database {
            guard let path = try? DatabasePath(parsing: id.name) else { return false }
            return [.pendingLease, .activeLease, .endedLease].contains { state in
                table.resources(of: state).contains { lease in
                    lease.id.tenant == id.tenant && lease.id.name.hasPrefix(LeaseID.folder(in: path.mount))
                        && LeaseOutline(body: lease.body)?.belongs(to: path) != false
                }
            }
        }
        let contents: [ResourceKindNumber] =
            isMount ? [.secret, .database] : id.kind == .secretDefaults ? [.secret] : []
        return contents.contains { content in
            table.resources(of: content).contains { $0.id.tenant == id.tenant && $0.id.name.hasPrefix(id.name + "/") }
        }
    }
}
