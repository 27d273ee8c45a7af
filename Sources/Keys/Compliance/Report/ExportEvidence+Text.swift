import Bytes
package import KeyModel

extension ExportEvidence {
    /// The answer in a sentence, with the reasons for which exports may be missing.
    package var summary: String {
        var gaps: [String] = []
        if !history.isRecordedFromStart {
            gaps.append("exports before feature level \(FeatureLevel.exportRecords) are only in the audit log")
        }
        if history.rolledBackAt > 0 {
            let date = TimeText.date(history.rolledBackAt)
            gaps.append("exports that the restore or recovery of \(date) has lost are only in the audit log")
        }
        switch answer {
        case .no: return "no"
        case .unknown: return "unknown: " + gaps.joined(separator: "; ")
        case .yes:
            let date = TimeText.date(history.lastExportAt)
            let times = history.count == 1 ? "once, on \(date)" : "\(history.count) times, last on \(date)"
            let unlisted = history.unlistedCount == 0 ? [] : ["the audit log has the \(history.unlistedCount) unlisted"]
            return (["yes, \(isComplete ? "" : "at least ")\(times)"] + unlisted + gaps).joined(separator: "; ")
        }
    }
}

extension KeyExport {
    static let columns = ["exportedAt", "requester", "recipient", "approval"]
    static let note = "The recipient is the SHA-256 of its public key, and the approval is the id of the request."

    /// The values of `columns`.
    var cells: [Report.Value] {
        [
            .date(exportedAt), .text(requester), .text(Hexadecimal.encode(recipient)),
            .unlessEmpty(Hexadecimal.encode(approval)),
        ]
    }
}

extension KeyUsage.Caller {
    static let releaseColumns = ["releasedTo", "region", "lastReleased"]
    static let releaseNote =
        "KMIP clients can fetch a releasable key in the clear. Copies outside Claviger are not covered. The region is "
        + "that of the serving node. A date may be an hour behind, and only the audit log has every release."

    /// The values of `releaseColumns`.
    var releaseCells: [Report.Value] { [.text(principal), .text(region), .date(lastReleased)] }
}

extension Key {
    /// The Names under which KMIP clients know the key, or knew it last.
    var objectNames: [String] { object?.allAttributes.filter(\.isObjectName).compactMap(\.text) ?? [] }
}
