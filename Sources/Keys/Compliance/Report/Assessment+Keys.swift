import KeyModel

/// What keys are made of, how old they are, and how they ended.
extension Assessment {
    var keyTables: [Report.Table] {
        [keyList, retiredVersions, releasedKeys, secretList, secretSchedules, secretRules]
    }
    var inventoryTables: [Report.Table] { [algorithms, hierarchy, objectedKeys] }

    private var keyList: Report.Table {
        Report.Table(
            "keys",
            [
                "key", "id", "algorithm", "purpose", "state", "primary", "ageDays", "rotation", "lastUsed", "findings",
                "tags", "releasable",
            ],
            note: "The age is that of the primary version.", of: keys
        ) { key in
            [
                .text(key.name.description), .text(key.id.description), .text(key.algorithm.rawValue),
                .text(key.purpose.rawValue), .text(key.status(at: now).text),
                .number(UInt64(key.primary.rawValue)), days(since: key.primaryVersion?.activatedAt),
                .list(rotation(of: key).bounds), .date(callers(of: key).first?.lastUsed),
                .list(objections(to: key).map(\.rawValue)), .tags(key.tags), .flag(key.isReleasable),
            ]
        }
    }

    private var retiredVersions: Report.Table {
        Report.Table(
            "retiredVersions", ["key", "version", "state", "compromised", "destroyAfter", "destroyed"],
            note: "Versions that are compromised, have an end date or are destroyed. `claviger key receipt` says "
                + "from when a destroyed one is in no store and no backup.", forEach: keys
        ) { key, row in
            for version in key.versions
            where version.state.isEnding || version.state == .compromised || version.expiry != nil {
                row([
                    .text(key.name.description), .number(UInt64(version.number.rawValue)),
                    .text(key.status(of: version, at: now).text),
                    .date(version.compromisedAt), .date(version.deadlines.map(\.date).min()),
                    .date(version.destruction?.destroyedAt),
                ])
            }
        }
    }

    private var algorithms: Report.Table {
        Report.Table(
            "algorithms",
            ["algorithm", "purpose", "strength", "postQuantum", "keys", "versions", "oldestDays", "maxAge"],
            note: "Without what is destroyed. The strength is in bits; the age is that of primary versions."
        ) { row in
            var groups: [Algorithm: [KeyPurpose: AlgorithmGroup]] = [:]
            for key in keys where key.hasMaterial {
                groups[key.algorithm, default: [:]][key.purpose, default: AlgorithmGroup()].add(key)
            }
            for algorithm in Algorithm.allCases {
                for purpose in algorithm.purposes {
                    guard let group = groups[algorithm]?[purpose] else { continue }
                    row([
                        .text(algorithm.rawValue), .text(purpose.rawValue),
                        algorithm.strength.map { .count($0) } ?? .absent,
                        .flag(algorithm.isPostQuantum), .count(group.keys), .count(group.versions),
                        days(since: group.oldestActivation),
                        .text(TimeText.period(policy.maxAge(of: algorithm))),
                    ])
                }
            }
        }
    }

    private var hierarchy: Report.Table {
        let tenantKeys = tenants.values.flatMap(\.keys).map(\.createdAt)
        var layers: [(kind: String, wraps: String, count: Int, oldest: Int64?)] = [
            ("epoch keys", "tenant keys", state.epochs.count, state.epochs.map(\.createdAt).min()),
            ("tenant keys", "versions of keys", tenantKeys.count, tenantKeys.min()),
        ]
        if !secrets.isEmpty {
            let count = secrets.reduce(0) { $0 + $1.storedVersions }
            layers.append(("data keys", "versions of secrets", count, secrets.compactMap(\.oldestStoredAt).min()))
        }
        return Report.Table("wrappingKeys", ["kind", "algorithm", "wraps", "keys", "oldestDays"], of: layers) {
            [
                .text($0.kind), .text(Algorithm.aes256.rawValue), .text($0.wraps), .count($0.count),
                days(since: $0.oldest),
            ]
        }
    }

    private var objectedKeys: Report.Table {
        Report.Table("keysWithFindings", ["key", "algorithm", "ageDays", "findings", "tags"], forEach: keys) {
            key, row in
            let found = objections(to: key).filter { !Topic.retirement.checks.contains($0) }
            guard !found.isEmpty else { return }
            row([
                .text(key.name.description), .text(key.algorithm.rawValue),
                days(since: key.primaryVersion?.activatedAt), .list(found.map(\.rawValue)), .tags(key.tags),
            ])
        }
    }
}

/// The keys of one algorithm and purpose.
private struct AlgorithmGroup {
    private(set) var keys = 0
    /// Those that are not destroyed.
    private(set) var versions = 0
    /// Of a primary version, in milliseconds since 1970.
    private(set) var oldestActivation: Int64?

    mutating func add(_ key: Key) {
        keys += 1
        versions += key.versions.count { $0.state != .destroyed }
        guard let activation = key.primaryVersion?.activatedAt else { return }
        oldestActivation = min(oldestActivation ?? activation, activation)
    }
}

extension RotationPolicy {
    fileprivate var bounds: [String] {
        [
            age > 0 ? TimeText.period(Int64(clamping: age)) : nil, uses > 0 ? "\(uses) uses" : nil,
            bytes > 0 ? "\(bytes) bytes" : nil,
        ].compactMap(\.self)
    }
}
