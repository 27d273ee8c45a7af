/// Keeps floors and destruction away from the versions that Kubernetes clusters need. The log orders a record and a
/// destruction that race, and the commands of every protocol end here.
extension KeyStateMachine {
    static func clusterRecords<Table: KeyTable>(of key: Key, in table: inout Table) -> KubernetesRecords {
        KubernetesRecords(stored: table.resource(KubernetesRecords.id(of: key)))
    }

    /// Throws unless the command can override clusters, and each of them has a record on its key.
    static func checkOverrides<Table: KeyTable>(of command: KeyCommand, in table: inout Table) throws(Refusal) {
        let clusters = command.header.overriddenClusters
        guard !clusters.isEmpty else { return }
        try FeatureLevel.validate(FeatureLevel.clusterRecords, inForce: table.featureLevel())
        switch command.body {
        case .lifecycle(.setFloor(let name, _)), .lifecycle(.changeState(let name, _, .scheduleDestruction)),
            .lifecycle(.changeState(let name, _, .destroy)):
            let key = try key(name, in: &table)
            try clusterRecords(of: key, in: &table).validate(overrides: clusters, of: key)
        default: throw Refusal(.unexpectedOverride, .count(KubernetesRecords.maximumOverrides))
        }
    }

    /// Throws if the change ends a version that a cluster needs. A scheduled version notes the clusters that were
    /// overridden for it, so that they do not hold it back at its deadline.
    static func checkUnneeded<Table: KeyTable>(
        _ versions: [KeyVersionNumber], of key: inout Key, for change: LifecycleCommand.StateChange,
        overriding overrides: [String], in table: inout Table
    ) throws(Refusal) {
        switch change {
        case .deactivate, .compromise, .cancelDestruction: return
        case .scheduleDestruction, .destroy: break
        }
        let records = clusterRecords(of: key, in: &table)
        try records.validateUnneeded(versions, of: key, overriding: overrides)
        for place in versions.compactMap(key.position(of:)) {
            let overridden = records.clusters(needing: key.versions[place].originalNumber)
            key.versions[place].destruction?.overriddenClusters = overridden
        }
    }

    /// Throws if the floor would archive a version that a cluster needs.
    static func checkUnneeded<Table: KeyTable>(
        below floor: KeyVersionNumber, of key: Key, overriding overrides: [String], in table: inout Table
    ) throws(Refusal) {
        let archived = key.versions(archivedBy: floor)
        try clusterRecords(of: key, in: &table).validateUnneeded(archived, of: key, overriding: overrides)
    }
}

extension KubernetesRecords {
    /// Throws what apply would say of these overrides.
    package func check(overrides: [String], of key: Key) throws(KMSError) {
        do { try validate(overrides: overrides, of: key) } catch { throw KMSError(error) }
    }

    fileprivate func validate(overrides: [String], of key: Key) throws(Refusal) {
        guard overrides.count <= Self.maximumOverrides else {
            throw Refusal(.unexpectedOverride, .count(Self.maximumOverrides))
        }
        for cluster in overrides {
            try KubernetesRecord.validate(name: cluster)
            guard self[cluster] != nil else { throw Refusal(.clusterNotRecorded, .name(cluster), .key(key.name)) }
        }
    }

    /// Throws for the first of the versions that a cluster needs which is not overridden.
    func validateUnneeded(_ versions: [KeyVersionNumber], of key: Key, overriding overrides: [String]) throws(Refusal) {
        for version in versions {
            let needing = clusters(needing: key.originalNumber(of: version)).filter { !overrides.contains($0) }
            guard !needing.isEmpty else { continue }
            let named = Array(needing.prefix(Self.maximumOverrides))
            throw Refusal(.versionNeededByCluster, .version(version), .key(key.name), .names(named))
        }
    }

    func clusters(needing version: KeyVersionNumber) -> [String] { all.filter { $0.needs(version) }.map(\.cluster) }
}

extension Key {
    /// The versions with material that fall below the floor if it rises to `next`.
    package func versions(archivedBy next: KeyVersionNumber) -> [KeyVersionNumber] {
        versions.filter { $0.originalNumber >= floor && $0.originalNumber < next && $0.state != .destroyed }
            .map(\.number)
    }
}
