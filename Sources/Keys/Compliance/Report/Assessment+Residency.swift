import KeyModel
import Sovereignty

/// Where keys and secrets are and have been.
extension Assessment {
    var residencyTables: [Report.Table] {
        [rule, holders, formerHolders, epochKeys, destinations, shares, locations] + copyTables
            + partnerTables + [secretLocations, databaseList, seals] + nonVoterTables + regionTables
    }

    private var regionTables: [Report.Table] {
        guard state.rule.hasTwoRegions else { return [] }
        let table = Report.Table(
            "twoRegions", ["regions", "aloneIn", "since", "newKeysWhileAlone", "unsharedWrites"],
            note:
                "The directory decides which region goes on alone. Its nodes learn that and the dates, but no keys.",
            of: [state.record]
        ) { record in
            [
                .list(record.placement.regions), .unlessEmpty(record.mode.aloneIn ?? ""),
                .date(record.isAlone ? record.mode.since : nil), .flag(record.placement.newKeysWhileAlone),
                .number(record.mode.unshared.count),
            ]
        }
        return [table]
    }

    private var nonVoterTables: [Report.Table] {
        guard !state.nonVoters.isEmpty else { return [] }
        let table = Report.Table(
            "nonVoters", ["node", "region", "hasEpochKeys"],
            note: "These holders have no vote. They do not count for redundancy, and receipts wait for them.",
            of: state.nonVoters
        ) { holder in
            let lacksKey = state.epochs.contains { $0.isMissing(at: holder.replica) }
            return [.text(holder.node), .text(holder.region), .flag(!lacksKey)]
        }
        return [table]
    }

    private var rule: Report.Table {
        Report.Table(
            "rule", ["jurisdictions", "plaintextAt", "replicas", "survives", "version"], of: [state.rule]
        ) {
            [
                .list($0.allowedJurisdictions), .list($0.servePlaintextAt), .count($0.replicas),
                .text($0.survive.rawValue), .number($0.version),
            ]
        }
    }

    private var holders: Report.Table {
        Report.Table(
            "holders", ["node", "region", "cloud", "jurisdictions"], note: "Each holder has every key.",
            of: state.holders
        ) { holder in
            let cloud = state.record.regions.first { $0.name == holder.region }?.cloud
            return [.text(holder.node), .text(holder.region), .unlessEmpty(cloud ?? ""), .list(holder.jurisdictions)]
        }
    }

    private var seals: Report.Table {
        Report.Table(
            "seals", ["node", "seal", "kind", "key", "endpoint", "jurisdictions"],
            note: "A key service sees the root key of the node that it seals. Its jurisdictions are those that the "
                + "node's seals file declares. They are absent while that file does not name the key that sealed. "
                + "A holder that is not reported has not answered, or runs an older release."
        ) { row in
            for holder in state.holders {
                guard let seals = source.seals[holder.node] else {
                    row([.text(holder.node), .absent, .text("not reported"), .absent, .absent, .list([])])
                    continue
                }
                for seal in seals {
                    row([
                        .text(holder.node), .text(seal.name), .text(seal.kind), .unlessEmpty(seal.key),
                        .unlessEmpty(seal.endpoint), .list(seal.jurisdictions),
                    ])
                }
            }
        }
    }

    private var formerHolders: Report.Table {
        Report.Table(
            "formerHolders", ["node", "incarnation", "region", "wiped", "attestedBy"],
            of: state.lifecycle.formerHolders.map(\.wipe)
        ) {
            [
                .text($0.node), .number(UInt64($0.incarnation)), .text($0.region), .date($0.confirmedAt),
                .unlessEmpty($0.attestedBy),
            ]
        }
    }

    private var epochKeys: Report.Table {
        Report.Table(
            "epochKeys", ["epoch", "state", "activated", "receivedIn", "notWipedAt"],
            note: "Epochs whose key a holder may still have.", of: state.epochs
        ) {
            [
                .number(UInt64($0.number.rawValue)), .text("\($0.state)"), .date($0.activatedAt),
                .list($0.receipts.map(\.region)), .list($0.wipes.filter { $0.confirmedAt == nil }.map(\.node)),
            ]
        }
    }

    private var destinations: Report.Table {
        Report.Table(
            "backupDestinations", ["location", "jurisdictions", "signedBy", "signed"], of: state.backup.destinations
        ) { [.text($0.location), .list($0.jurisdictions), .unlessEmpty($0.signedBy), .date($0.signedAt)] }
    }

    private var shares: Report.Table {
        Report.Table(
            "shares", ["epoch", "custodian", "opensBackupsAt", "lastBackup", "wipeAfter", "wiped", "attestedBy"]
        ) { row in
            for escrow in state.escrows {
                for share in escrow.shares {
                    row([
                        .number(UInt64(escrow.epoch.rawValue)), .text(share.custodian), .list(escrow.locations),
                        .date(escrow.lastBackupAt), .date(escrow.wipeAfter), .date(share.confirmedAt),
                        .unlessEmpty(share.attestedBy),
                    ])
                }
            }
        }
    }

    /// Until when each place had anything. It may have had every key and secret that was made before.
    private var formerPlaces: (holders: [(key: String, value: Int64)], backups: [(key: String, value: Int64)]) {
        (
            Self.latest(state.lifecycle.formerHolders.map { ($0.wipe.node, $0.wipe.confirmedAt ?? .max) }),
            Self.latest(state.escrows.flatMap { escrow in escrow.locations.map { ($0, escrow.lastBackupAt) } })
        )
    }

    private var secretLocations: Report.Table {
        let (former, backups) = formerPlaces
        return Report.Table(
            "secrets", ["secret", "created", "formerHolders", "backups", "imported"],
            note: "Each holder has every secret. Whoever has read a secret may keep it elsewhere too.", ofMany: secrets
        ) { secret in
            [
                name(of: secret), .date(secret.createdAt),
                .list(former.filter { $0.value >= secret.createdAt }.map(\.key)),
                .list(backups.filter { $0.value >= secret.createdAt }.map(\.key)), .flag(secret.isImported),
            ]
        }
    }

    private var locations: Report.Table {
        let (former, backups) = formerPlaces
        return Report.Table(
            "keys",
            [
                "key", "created", "usedIn", "formerHolders", "backups", "imported", "exportable", "exported", "state",
                "tags", "releasable", "partners",
            ],
            note: "Former holders and backups are those that may have had the key, by their dates. A key that is "
                + "imported, exported, releasable or shared with partners may exist elsewhere too.", of: keys
        ) { key in
            [
                .text(key.name.description), .date(key.createdAt), .list(Set(callers(of: key).map(\.region)).sorted()),
                .list(former.filter { $0.value >= key.createdAt }.map(\.key)),
                .list(backups.filter { key.origin == nil && $0.value >= key.createdAt }.map(\.key)),
                .flag(key.isImported),
                .flag(key.isExportable), .text(exportAnswer(of: key).rawValue), .text(key.status(at: now).text),
                .tags(key.tags), .flag(key.isReleasable), .list(partners(of: key)),
            ]
        }
    }

    /// The last date of each place, by name.
    private static func latest(_ dates: [(String, Int64)]) -> [(key: String, value: Int64)] {
        Dictionary(dates, uniquingKeysWith: max).sorted { $0.key < $1.key }
    }
}
