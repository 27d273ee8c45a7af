import ClientAPI
import KeyModel

/// What a merge has done or would do, or what a discard gives up.
package struct MergeReport: Encodable, Sendable {
    /// Something that only the source has.
    package struct Row: Encodable, Hashable, Sendable {
        package let kind: String
        package let name: String
        /// By their numbers in the source.
        package let versions: [UInt64]
        /// The numbers that renumbered versions have in the placement.
        package let newVersions: [UInt64]
        /// The new name of a renamed key, or else words for a person.
        package let detail: String
    }

    package let source: String
    package internal(set) var isRehearsal: Bool
    package internal(set) var isDiscard = false
    /// Why the source could not be read, so that nothing is listed. Only a discard goes on then.
    package internal(set) var unreadable: String?
    /// Of a rehearsal: how many approvers of the placement, and of the remnant, the real run would wait for.
    package internal(set) var missingApprovals: UInt32 = 0
    package private(set) var added: [Row] = []
    package private(set) var renumbered: [Row] = []
    package private(set) var renamed: [Row] = []
    package private(set) var disabled: [Row] = []
    package private(set) var taken: [Row] = []
    package private(set) var listed: [Row] = []
    package private(set) var left: [Row] = []
    /// Where the source may have taken access away.
    package private(set) var warnings: [String] = []
    package private(set) var repeated: [Row] = []

    init(of source: SourceName, isRehearsal: Bool) {
        self.source = source.description
        self.isRehearsal = isRehearsal
    }

    /// Whether nothing stays in the source for a further merge.
    package var isComplete: Bool { isDiscard || left.isEmpty }

    /// Lines for a person, without a final line break.
    package var text: String {
        let phrase = SourceName(source)?.phrase ?? source
        if let unreadable { return "\(phrase) cannot be read, so nobody can tell what only it has: \(unreadable)" }
        guard !isDiscard else {
            let lines = (added + renumbered + left).map { "  \($0.subject)" } + listed.map { "  \($0.line)" }
            return lines.isEmpty
                ? "\(phrase) has nothing that the placement lacks"
                : (["only \(phrase) has:"] + lines).joined(separator: "\n")
        }
        var lines = added.map { "added: \($0.subject)" }
        lines += renumbered.map { "renumbered: \($0.subject), now \(Row.text(of: $0.newVersions))" }
        lines += renamed.map { "renamed and disabled: \($0.subject), now \($0.detail)" }
        lines += disabled.map { "disabled: \($0.line)" } + taken.map { "taken as the next version: \($0.subject)" }
        lines += listed.map { "not added: \($0.line)" } + left.map { "left in the source: \($0.line)" }
        lines += repeated.map { "repeated: \($0.line)" }
        lines += warnings.map { "warning: \($0)" }
        let result = (isRehearsal ? "would be " : "is ") + (isComplete ? "merged" : "partly merged")
        return (["\(phrase) \(result)"] + lines.map { "  \($0)" }).joined(separator: "\n")
    }

    mutating func take(_ reply: Claviger_V1_MergeChunkResponse) {
        warnings += reply.warnings
        for found in reply.findings {
            let row = Row(
                kind: found.kind, name: found.name, versions: found.versions, newVersions: found.newVersions,
                detail: found.detail)
            // The result of a later release must not pass for a success.
            switch MergeFinding.Result(rawValue: found.result) ?? .left {
            case .added: added.append(row)
            case .renumbered: renumbered.append(row)
            case .renamed: renamed.append(row)
            case .disabled: disabled.append(row)
            case .taken: taken.append(row)
            case .listed: if listed.last != row { listed.append(row) }
            case .left: left.append(row)
            case .repeated: repeated.append(row)
            }
        }
    }
}

extension MergeReport.Row {
    fileprivate var subject: String { "\(kind) \(name)" + (versions.isEmpty ? "" : ", \(Self.text(of: versions))") }
    fileprivate var line: String { subject + (detail.isEmpty ? "" : " (\(detail))") }

    fileprivate static func text(of versions: [UInt64]) -> String {
        "\(versions.count == 1 ? "version" : "versions") \(VersionSet(versions))"
    }
}
