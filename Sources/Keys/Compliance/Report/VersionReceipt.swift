package import KeyModel

/// All that the receipt of a version says: how far it is gone, and which copies its destruction does not reach.
package struct VersionReceipt: Sendable {
    package let key: Key
    package let version: KeyVersion
    package let progress: DestructionReceipt
    package let exports: ExportEvidence
    package let deliveries: DeliveryEvidence
    /// Those who are on record for having fetched the key in the clear.
    package var releases: [KeyUsage.Caller] = []
    /// Nil unless callers were ever allowed to cache the key's data keys.
    package var caches: CacheExposure?

    package init(of version: KeyVersion, in key: Key, progress: DestructionReceipt, lifecycle: LifecycleRecord) {
        self.key = key
        self.version = version
        self.progress = progress
        exports = ExportEvidence(of: version, in: key, lifecycle: lifecycle)
        deliveries = DeliveryEvidence(of: version, in: key, exports: exports)
    }

    /// This and what follows in milliseconds since 1970. Nil for a version that was made in the placement.
    package var importedAt: Int64? { key.wasImported(version) ? version.createdAt : nil }
    /// Holders report releases afterwards, so one that is not on record may have happened all the same.
    package var releaseAnswer: ExportEvidence.Answer { !releases.isEmpty ? .yes : key.isReleasable ? .unknown : .no }

    /// The merged versions that were made as this one's number. The receipt does not cover them.
    package var otherVersions: [KeyVersionNumber] { key.versions(madeAs: version.number).map(\.number) }

    /// Nil unless the version waits for a deadline.
    package var destroyAfter: Int64? { version.deadlines.map(\.date).min() }

    /// Nil without caches, and while a partner may still use the version.
    package var cachesServeUntil: Int64? { progress.unusableSince.flatMap { caches?.end(after: $0) } }

    /// The receipt as a document to sign. `cluster` is the id in hexadecimal digits.
    package func report(cluster: String, clusterName: String, holder: String, requester: String, now: Int64) -> Report {
        let subject: [(name: String, value: Report.Value)] = [
            ("verdict", .text(verdict(at: now))), ("name", .text(key.name.description)),
            ("id", .text(key.id.description)), ("version", .number(UInt64(version.number.rawValue))),
            ("state", .text(key.status(of: version, at: now).text)), ("tags", .tags(key.tags)),
        ]
        let dates: [(name: String, value: Report.Value)] = [
            ("unusableSince", .date(progress.unusableSince)), ("destroyAfter", .date(destroyAfter)),
            ("destroyed", .date(progress.destruction.destroyedAt)),
            ("goneFromStoresSince", .date(progress.goneFromStores)),
            ("goneFromBackupsFrom", .date(progress.goneFromBackups)),
            ("destroyedBeforeRestore", .date(version.returned?.destroyedAt)),
            ("broughtBack", .date(version.returned?.restoredAt)),
        ]
        let copies: [(name: String, value: Report.Value)] = [
            ("importedAt", .date(importedAt)), ("exported", .text(exports.answer.rawValue)),
            ("exportCount", .number(exports.history.count)), ("exportSummary", .text(exports.summary)),
            ("releasable", .flag(key.isReleasable)), ("released", .text(releaseAnswer.rawValue)),
            ("published", .text(deliveries.answer.rawValue)), ("publicationSummary", .text(deliveries.summary)),
        ]
        let origin: [(name: String, value: Report.Value)] = [
            ("clusterName", .unlessEmpty(clusterName)), ("cluster", .text(cluster)), ("made", .date(now)),
            ("madeBy", .text(holder)), ("madeFor", .text(requester)),
        ]
        return Report(
            title: "Destruction receipt for version \(version.number) of \(key.name)",
            facts: [subject, dates, cacheFacts, copies, partnerFacts, origin, mergeFacts].flatMap { $0 },
            tables: tables,
            findingCount: 0, purpose: .receipt)
    }

    private var cacheFacts: [(name: String, value: Report.Value)] {
        caches == nil ? [] : [("cachesMayServeUntil", .date(cachesServeUntil))]
    }

    private var mergeFacts: [(name: String, value: Report.Value)] {
        var facts: [(name: String, value: Report.Value)] = []
        if let madeAs = version.madeAs { facts.append(("madeAs", .number(UInt64(madeAs.rawValue)))) }
        if !otherVersions.isEmpty {
            facts.append(("otherVersions", .text(otherVersions.map { "\($0)" }.joined(separator: ", "))))
        }
        return facts
    }

    /// Where the dates above rest on partners, these are the ones that the federation itself vouches for.
    private var partnerFacts: [(name: String, value: Report.Value)] {
        if let origin = key.origin {
            return [("copyFrom", .text(origin.partner)), ("copyOf", .text(origin.source.description))]
        }
        guard !deliveries.lines.isEmpty else { return [] }
        return [
            ("unusableHereSince", .date(progress.destruction.unusableSince)),
            ("goneFromOwnStoresSince", .date(progress.goneFromOwnStores)),
            ("goneFromOwnBackupsFrom", .date(progress.goneFromOwnBackups)),
        ]
    }

    private var tables: [Report.Table] {
        let exported = Report.Table(
            "recordedExports", KeyExport.columns, note: KeyExport.note, of: exports.history.listed
        ) { $0.cells }
        let released = Report.Table(
            "recordedReleases", KeyUsage.Caller.releaseColumns, note: KeyUsage.Caller.releaseNote, of: releases
        ) { $0.releaseCells }
        let partners = Report.Table(
            "partners", DeliveryEvidence.Line.columns, note: DeliveryEvidence.Line.note, of: deliveries.lines
        ) { $0.cells }
        return [exported] + (key.isReleasable ? [released] : []) + progress.tables
            + (deliveries.lines.isEmpty ? [] : [partners])
    }

    private func verdict(at now: Int64) -> String {
        var parts = [destructionVerdict(at: now)] + deliveries.verdicts
        if let end = cachesServeUntil, end > now {
            parts.append("callers' caches may serve until \(TimeText.date(end))")
        }
        if let origin = key.origin {
            parts.append("it is a copy from partner \(origin.partner), and the original is not covered")
        }
        parts += otherVersions.map { "version \($0) was also made as version \(version.number), and is not covered" }
        if key.wasImported(version) { parts.append("it was imported, so a copy may exist outside") }
        switch exports.answer {
        case .yes: parts.append("it was exported, so a copy may exist outside")
        case .unknown: parts.append("whether it was exported is unknown")
        case .no:
            if !key.isReleasable, deliveries.lines.isEmpty, key.origin == nil { parts.append("it was never exported") }
        }
        if key.isReleasable {
            let fact = releases.isEmpty ? "it was releasable" : "it was released in the clear"
            parts.append("\(fact), and copies outside Claviger are not covered")
        }
        return parts.joined(separator: "; ")
    }

    private func destructionVerdict(at now: Int64) -> String {
        guard version.destruction != nil else { return "NOT destroyed: a restore has brought it back" }
        guard version.state == .destroyed else { return "NOT destroyed yet: the destruction can still be cancelled" }
        return progress.verdict(at: now)
    }
}

/// What the receipts of keys and of secrets have in common.
extension DestructionReceipt {
    var tables: [Report.Table] {
        let holderTable = Report.Table(
            "holders", ["node", "incarnation", "region", "confirmed", "attestedBy"],
            note: "Each has to confirm that it wiped the keys that lead to the version." + holders.noteOnRemnants,
            of: holders
        ) {
            [
                .text($0.node), .number(UInt64($0.incarnation)), .text($0.region), .date($0.confirmedAt),
                .unlessEmpty($0.attestedBy),
            ]
        }
        let custodianTable = Report.Table(
            "custodians", ["custodian", "confirmed", "attestedBy"],
            note: "Each has to confirm the wipe of the shares that open a backup with the version.",
            of: custodians
        ) { [.text($0.custodian), .date($0.confirmedAt), .unlessEmpty($0.attestedBy)] }
        return [holderTable, custodianTable]
    }

    /// How far something that is destroyed is gone.
    func verdict(at now: Int64) -> String {
        guard goneFromOwnStores != nil else { return "destroyed, but not every holder has confirmed its wipe" }
        guard goneFromStores != nil else {
            return "destroyed and gone from this federation's live stores, but not every partner has reported its wipe"
        }
        guard goneFromOwnBackups != nil else {
            return "destroyed and gone from every live store, but not every custodian has confirmed their wipe"
        }
        guard let date = goneFromBackups else {
            return "destroyed and gone from every live store, but not every partner has reported on its backups"
        }
        guard date <= now else {
            return "destroyed and gone from every live store; backups may have it until \(TimeText.date(date))"
        }
        return "destroyed, and gone from every live store and every backup"
    }
}

extension [Wipe] {
    /// Explains a number that no disk has, if it is listed.
    fileprivate var noteOnRemnants: String {
        let number = MergeSource.remnantIncarnation
        return contains { $0.incarnation == number } ? " Incarnation \(number) stands for a node's remnants." : ""
    }
}
