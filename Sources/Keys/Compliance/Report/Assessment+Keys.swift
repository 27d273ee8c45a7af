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
                + "from when a destroyed one is in no store and no backup."
        ) { row in
            for key in keys {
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
    }

    private var algorithms: Report.Table {
        Report.Table(
            "algorithms",
            ["algorithm", "purpose", "strength", "postQuantum", "keys", "versions", "oldestDays", "maxAge"],
            note: "Without what is destroyed. The strength is in bits; the age is that of primary versions."
        ) { row in
            let groups = Dictionary(grouping: keys.indices.filter { keys[$0].hasMaterial }) { keys[$0].algorithm }
            for algorithm in Algorithm.allCases {
                for purpose in algorithm.purposes {
                    let group = (groups[algorithm] ?? []).lazy.map { keys[$0] }.filter { $0.purpose == purpose }
                    guard !group.isEmpty else { continue }
                    row([
                        .text(algorithm.rawValue), .text(purpose.rawValue),
                        algorithm.strength.map { .count($0) } ?? .absent,
                        .flag(algorithm.isPostQuantum), .count(group.count),
                        .count(group.reduce(0) { $0 + $1.versions.count { $0.state != .destroyed } }),
                        days(since: group.compactMap { $0.primaryVersion?.activatedAt }.min()),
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
        Report.Table("keysWithFindings", ["key", "algorithm", "ageDays", "findings", "tags"]) { row in
            for key in keys {
                let found = objections(to: key).filter { !Topic.retirement.checks.contains($0) }
                guard !found.isEmpty else { continue }
                row([
                    .text(key.name.description), .text(key.algorithm.rawValue),
                    days(since: key.primaryVersion?.activatedAt), .list(found.map(\.rawValue)), .tags(key.tags),
                ])
            }
        }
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
