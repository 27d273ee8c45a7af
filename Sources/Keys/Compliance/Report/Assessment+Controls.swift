import KeyModel

/// Something that controls ask about and that a placement's state has evidence for.
enum Topic: String, CaseIterable {
    case location, redundancy, backup, custody, inventory, strength, rotation, retirement, rights, approval, use

    /// The reports that speak of it.
    var kinds: [Report.Kind] {
        switch self {
        case .location, .redundancy, .backup, .custody: [.residency]
        case .inventory, .strength, .rotation: [.keys, .cryptoInventory]
        case .retirement: [.keys]
        case .rights, .approval, .use: [.access]
        }
    }

    var checks: [Check] {
        switch self {
        case .location:
            [
                .holderOutside, .epochKeyOutside, .destinationOutside, .formerHolderNotWiped, .partnerOutside,
                .partnerNotWiped,
            ]
        case .redundancy: [.tooFewHolders, .regionHasMajority, .cloudHasMajority, .epochKeyMissing]
        case .backup: [.backupOverdue, .backupTooOld]
        case .custody: [.sharesNotWiped]
        case .inventory: [.exportable]
        case .strength: [.algorithmNotAllowed, .tooWeak, .notPostQuantum]
        case .rotation: [.rotationOverdue, .versionTooOld, .turnoverOverdue]
        case .retirement: [.destructionOverdue, .compromised]
        case .rights: [.grantTooLong]
        case .approval: [.tooFewApprovers]
        case .use: []
        }
    }

    /// Of the Trust Services Criteria of 2017, Annex A of ISO/IEC 27001:2022, and PCI DSS 4.
    var controls: (soc: [String], iso: [String], pci: [String]) {
        switch self {
        case .location: (["CC6.7"], ["A.5.31"], ["3.6.1.4"])
        case .redundancy: (["A1.2"], ["A.8.14"], [])
        case .backup: (["A1.2"], ["A.8.13"], [])
        case .custody: (["CC6.1"], ["A.8.24"], ["3.6.1.2", "3.7.6"])
        case .inventory: (["CC6.1"], ["A.5.9"], ["12.3.3"])
        case .strength: (["CC6.1"], ["A.8.24"], ["3.7.1"])
        case .rotation: (["CC6.1"], ["A.8.24"], ["3.7.4"])
        case .retirement: (["C1.2"], ["A.8.10"], ["3.7.5"])
        case .rights: (["CC6.1", "CC6.3"], ["A.5.15", "A.5.18"], ["3.6.1", "7.2.4"])
        case .approval: (["CC6.3"], ["A.5.3"], ["7.2.3"])
        case .use: (["CC7.2"], ["A.8.16"], ["7.2.4"])
        }
    }
}

extension Assessment {
    func controlTable(of topics: [Topic]) -> Report.Table {
        let rows = topics.map { (topic: $0, evidence: evidence(for: $0)) }
        return Report.Table(
            "controls", ["topic", "controls", "evidence", "findings"],
            note: "Evidence for an assessor. It does not say that a control is met.", of: rows
        ) { topic, evidence in
            let (soc, iso, pci) = topic.controls
            let names = soc.map { "SOC 2 \($0)" } + iso.map { "ISO 27001:2022 \($0)" } + pci.map { "PCI DSS 4 \($0)" }
            return [
                .text(topic.rawValue), .list(names), .text(evidence),
                .list(topic.checks.filter { findings[$0] > 0 }.map(\.rawValue)),
            ]
        }
    }

    /// Figures of the state, each after its name.
    private func evidence(for topic: Topic) -> String {
        let backup = state.backup
        let holders = state.holders
        switch topic {
        case .location:
            let places = Set(holders.flatMap(\.jurisdictions) + backup.destinations.flatMap(\.jurisdictions)).sorted()
            return "allowed: \(state.rule.allowedJurisdictions.joined(separator: ", ")); holders: \(holders.count); "
                + "backup destinations: \(backup.destinations.count); all under: \(places.joined(separator: ", "))"
                + partnerEvidence
        case .redundancy:
            let voters = state.voters
            return "holders: \(voters.count) of \(state.rule.replicas); regions: \(Set(voters.map(\.region)).count)"
                + (state.nonVoters.isEmpty ? "" : "; further holders without a vote: \(state.nonVoters.count)")
        case .backup: return "\(state.lastBackup); interval: \(TimeText.period(backup.interval))"
        case .custody:
            return "custodians: \(backup.custodians.count); needed to open a backup: \(backup.required); "
                + "shares not wiped: \(state.escrows.flatMap(\.shares).count { $0.confirmedAt == nil })"
        case .inventory:
            return "keys: \(keys.count); algorithms: \(totals.algorithms.count); imported: \(totals.imported); "
                + "exportable: \(totals.exportable); releasable: \(totals.releasable)"
        case .strength:
            let weakest = totals.live.keys.compactMap(\.strength).min().map { "\($0) bits" } ?? "none"
            let postQuantum = totals.live.filter { $0.key.isPostQuantum }.values.reduce(0, +)
            let live = totals.live.values.reduce(0, +)
            return "weakest key: \(weakest); post-quantum: \(postQuantum) of \(live)"
        case .rotation:
            return "keys with a rotation policy: \(totals.withRotationPolicy) of \(keys.count); "
                + "rotated at least once: \(totals.rotated)"
        case .retirement:
            let retired: [KeyStatus] = [
                .deactivated, .archived, .compromised, .expired, .pendingDestruction, .destroyed,
            ]
            return "versions " + retired.map { "\($0.text): \(totals.versions[$0] ?? 0)" }.joined(separator: "; ")
        case .rights:
            let effects = source.policies.flatMap(\.statements).map(\.effect)
            return "statements that allow: \(effects.count { $0 == .allow }); that forbid: "
                + "\(effects.count { $0 == .forbid }); grants: \(totals.grants)"
        case .approval:
            return "approvers: \(source.approvers.members.count); approvals needed: \(source.approvers.required)"
        case .use:
            return "keys with a recorded use: \(totals.used) of \(keys.count); "
                + "limits for flagged principals: \(source.limits.count { $0.scope == .flagged })"
        }
    }
}
