import KeyModel

/// The versions of which a copy exists outside the placement, or may exist.
extension Assessment {
    var copyTables: [Report.Table] { [outsideCopies, exports, releasedKeys] }

    /// Whether any version of the key was exported.
    func exportAnswer(of key: Key) -> ExportEvidence.Answer {
        let answers = key.versions.map { evidence(of: $0, in: key).answer }
        return answers.contains(.yes) ? .yes : answers.contains(.unknown) ? .unknown : .no
    }

    /// The part of the verdict that counts such versions; empty if there is none.
    var copyVerdict: String {
        var imported = 0
        var delivered = 0
        var released = 0
        var answers: [ExportEvidence.Answer: Int] = [:]
        for key in keysWithCopies {
            if key.isReleasable, !releases(of: key).isEmpty { released += 1 }
            guard key.isImported || key.isExportable else { continue }
            imported += key.versions.count(where: key.wasImported(_:))
            delivered += key.versions.count { !$0.deliveries.isEmpty }
            for version in key.versions { answers[evidence(of: version, in: key).answer, default: 0] += 1 }
        }
        let counts: [(count: Int, what: String)] = [
            (answers[.yes] ?? 0, "exported"), (answers[.unknown] ?? 0, "with unknown exports"), (imported, "imported"),
            (released, "released"), (totals.releasable - released, "releasable without a recorded release"),
            (delivered, "given to partners"),
        ]
        return counts.filter { $0.count > 0 }.map { "\(Report.counted($0.count, "version")) \($0.what)" }
            .joined(separator: ", ")
    }

    /// One row for each caller who has fetched a key, and one for each releasable key without such a caller.
    var releasedKeys: Report.Table {
        Report.Table(
            "releasableKeys", ["key", "id", "names", "state"] + KeyUsage.Caller.releaseColumns,
            note: KeyUsage.Caller.releaseNote, forEach: keysWithCopies
        ) { key, row in
            guard key.isReleasable else { return }
            let subject: [Report.Value] = [
                .text(key.name.description), .text(key.id.description), .list(key.objectNames),
                .text(key.status(at: now).text),
            ]
            let releases = releases(of: key)
            if releases.isEmpty { row(subject + [.absent, .absent, .absent]) }
            for release in releases { row(subject + release.releaseCells) }
        }
    }

    private func releases(of key: Key) -> [KeyUsage.Caller] { source.usage(key.id)?.releases ?? [] }

    func evidence(of version: KeyVersion, in key: Key) -> ExportEvidence {
        ExportEvidence(of: version, in: key, lifecycle: state.lifecycle)
    }

    private var outsideCopies: Report.Table {
        Report.Table(
            "outsideCopies", ["key", "version", "state", "importedAt", "exported", "exportCount", "exportSummary"],
            note: "Versions that were imported or exported, or whose exports are unknown. Destroying a version does "
                + "not reach a copy outside the placement.", forEach: keysWithCopies
        ) { key, row in
            for version in key.versions {
                let exports = evidence(of: version, in: key)
                let isImported = key.wasImported(version)
                guard isImported || exports.answer != .no else { continue }
                row([
                    .text(key.name.description), .number(UInt64(version.number.rawValue)),
                    .text(key.status(of: version, at: now).text), .date(isImported ? version.createdAt : nil),
                    .text(exports.answer.rawValue), .number(exports.history.count), .text(exports.summary),
                ])
            }
        }
    }

    private var exports: Report.Table {
        Report.Table(
            "recordedExports", ["key", "version"] + KeyExport.columns,
            note: "\(KeyExport.note) The table of outside copies says where exports may be missing.",
            forEach: keysWithCopies
        ) { key, row in
            for version in key.versions {
                let subject: [Report.Value] = [
                    .text(key.name.description), .number(UInt64(version.number.rawValue)),
                ]
                for export in version.exports?.listed ?? [] { row(subject + export.cells) }
            }
        }
    }
}
