import Administration
import KubernetesKeys
import KubernetesStorage
import ProgramSupport

extension InspectionReport {
    /// The report for people. The cluster's users have chosen the names, so none of them may begin a line.
    func text(showingAll: Bool) -> String {
        let origins = sources.map {
            "\($0.name) at revision \($0.revision): \($0.objects.counted("object")) below \(prefix)"
        }
        let columns: [Column<Row>] = [
            Column("resource") { $0.resource }, Column("provider") { $0.providerText },
            Column("key") { $0.keyText ?? "-" }, Column("version") { $0.version.map(String.init) ?? "-" },
            Column("objects") { "\($0.objects)" },
        ]
        let shown = counts.filter { $0.relevant || showingAll }
        var remarks = notes
        if shown.count < counts.count {
            let hidden = counts.filter { !$0.relevant }
            let total = hidden.reduce(0) { $0 + $1.objects }
            remarks.insert(
                "Not shown: \(total.counted("object")) of \(hidden.count.counted("resource")) without any encrypted "
                    + "object. Add --all to see them.", at: 0)
        }
        if !counts.contains(where: { $0.provider == .claviger }), complete {
            remarks.insert("No object is encrypted with a key of Claviger.", at: 0)
        }
        let paragraphs =
            [Self.paragraph(origins), shown.isEmpty ? "" : Output.table(columns, of: shown)]
            + counts.map { Self.paragraph($0.listing) } + [Self.paragraph(remarks), record?.text ?? ""]
        return paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private static func paragraph(_ lines: [String]) -> String { lines.map(TerminalText.line).joined(separator: "\n") }
}

extension InspectionReport.Row {
    fileprivate var keyText: String? { key ?? keyID.map { "\(placement ?? "") \($0)" } }

    fileprivate var providerText: String {
        guard let providerName, providerName != provider.rawValue else { return provider.rawValue }
        return "\(provider.rawValue) (\(providerName))"
    }

    fileprivate var listing: [String] {
        guard !names.isEmpty else { return [] }
        let state =
            switch provider {
            case .identity: "in plaintext"
            case .unparsable: "that cannot be parsed"
            default: "under \(providerText)"
            }
        let rest = objects > names.count ? ["  and \(objects - names.count) more; raise --names to see them"] : []
        return ["\(resource) \(state):"] + names.map { "  \($0)" } + rest
    }
}
