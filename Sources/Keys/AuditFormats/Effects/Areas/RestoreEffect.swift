package import KeyModel

/// A step of a restore, of a recovery, or of the redo that follows them.
package enum RestoreEffect: Hashable, Sendable {
    /// A recovery from the log of one node.
    package struct Recovery: Hashable, Sendable {
        /// How far a recovery has come.
        package enum Stage: Hashable, Sendable, CaseIterable {
            case planned, begun, done
        }

        package var stage: Stage
        package let index: UInt64
        package let survivor: String
        package let lost: [String]
        package let approvedBy: [String]

        package init(_ stage: Stage, index: UInt64, survivor: String, lost: [String], approvedBy: [String]) {
            self.stage = stage
            self.index = index
            self.survivor = survivor
            self.lost = lost
            self.approvedBy = approvedBy
        }
    }

    // Whole restores
    case begun(backup: String, custodians: [String], isRehearsal: Bool)
    /// A real restore has begun, with more custodians than the record has room for.
    case begunWithCutList(UnparsedText)
    case rowsGivenUp(forBackup: String)
    case chunk(Int, backup: String)
    case finished(backup: String, keys: Int, isRehearsal: Bool)
    case olderDisksTurnedAway(backup: String)
    case restoreNoted(placement: String, asCopy: Bool)
    case restoreForgone
    /// All replicas were lost, and the placement goes on without their rows.
    case startedEmpty
    case abandoned

    // Restores of a tenant or a key
    case partBegun(backup: String, custodians: [String], isRehearsal: Bool)
    case withLaterChanges(count: Int)
    case versionsAdded([KeyVersionNumber], backup: String)
    /// More versions were added than the record has room for.
    case versionsAddedWithCutList(UnparsedText)

    // The redo
    case closedForRedo
    case repeated([RepeatedChange])
    /// A later release has also repeated changes that this one does not know.
    case repeatedInPart(known: [RepeatedChange], list: UnparsedText)
    case redoEnded
    case opened

    // Recoveries
    case recovery(Recovery)
    case adoptionPlanned
    case adopted(group: UInt64, voters: [String])
    case remnantWritten(id: String)
    case remnantErased(id: String)

    // Other histories
    case sourceNoted(String)
    case lostWritesRepeated(count: Int)
    case warningsAcknowledged
    case concluded

    // Merges
    case sourceOpened(String, custodians: [String], isRehearsal: Bool)
    case sourceChunk(Int, source: String)
    case versionsMerged(count: Int, source: String)
    case sourceMerged(String, isComplete: Bool)
    case sourceDiscarded(String, isRehearsal: Bool)
    case closedForSource(String)
}

extension RestoreEffect: EffectArea {
    var text: String {
        switch self {
        case .begun(let backup, let custodians, let isRehearsal):
            "\(isRehearsal ? "rehearsal" : "restore") of \(Self.beginning(of: backup, custodians))"
        case .begunWithCutList(let start), .versionsAddedWithCutList(let start): start.text
        case .rowsGivenUp(let backup): "rows given up for backup \(backup)"
        case .chunk(let number, let backup): "chunk \(number) of backup \(backup)"
        case .finished(let backup, let keys, let isRehearsal):
            "backup \(backup) \(isRehearsal ? "rehearsed" : "restored"): \(keys) keys"
        case .olderDisksTurnedAway(let backup): "disks from before backup \(backup) are turned away"
        case .restoreNoted(let placement, let asCopy):
            "placement \(placement) noted as \(asCopy ? "copied" : "restored")"
        case .restoreForgone: "restore forgone"
        case .startedEmpty: "placement started empty"
        case .abandoned: "restore abandoned"
        case .partBegun(let backup, let custodians, let isRehearsal):
            "\(isRehearsal ? "rehearsal of a " : "")partial restore from \(Self.beginning(of: backup, custodians))"
        case .withLaterChanges(let count): "with \(count) later changes"
        case .versionsAdded(let numbers, let backup):
            "versions \(numbers.map(\.description).joined(separator: ",")) added from backup \(backup)"
        case .closedForRedo: "placement closed for the redo"
        case .repeated(let changes): "repeated after a loss: \(EffectText.commas(changes.map(\.text)))"
        case .repeatedInPart(_, let list): "repeated after a loss: \(list.text)"
        case .redoEnded: "redo ended"
        case .opened: "placement opened"
        case .recovery(let recovery): recovery.text
        case .adoptionPlanned: "plan of an adoption"
        case .adopted(let group, let voters): "adoption of group \(group) on \(EffectText.commas(voters))"
        case .remnantWritten(let id): "remnant \(id) written"
        case .remnantErased(let id): "remnant \(id) erased"
        case .sourceNoted(let name): "source \(name) noted"
        case .lostWritesRepeated(let count): "redo of \(count) lost writes"
        case .warningsAcknowledged: "warnings of lost writes acknowledged"
        case .concluded: "recovery concluded"
        case .sourceOpened(let name, let custodians, let isRehearsal):
            "source \(name) opened for a \(isRehearsal ? "rehearsal" : "merge"), "
                + "shares: [\(EffectText.commas(custodians))]"
        case .sourceChunk(let number, let name): "chunk \(number) of source \(name)"
        case .versionsMerged(let count, let name): "\(count) versions merged from source \(name)"
        case .sourceMerged(let name, let isComplete): "source \(name) merged \(isComplete ? "wholly" : "partly")"
        case .sourceDiscarded(let name, let isRehearsal):
            "discard of source \(name) \(isRehearsal ? "rehearsed" : "done")"
        case .closedForSource(let name): "placement closed for source \(name)"
        }
    }

    static let forms: [Form] =
        fixed([.abandoned, .closedForRedo, .redoEnded, .opened, .adoptionPlanned, .warningsAcknowledged, .concluded])
        + fixed([.restoreForgone, .startedEmpty]) + withValues

    private static let withValues: [Form] = [
        Form("% of backup % begun, shares: [*]") {
            .begun(backup: $0[1], custodians: $0.list(2), isRehearsal: $0[0] == "rehearsal")
        },
        Form("restore of backup ~", ending: .mayBeCut) { .begunWithCutList(UnparsedText($0.clause)) },
        Form("rows given up for backup %") { .rowsGivenUp(forBackup: $0[0]) },
        Form("chunk # of backup %") { .chunk($0.number(0), backup: $0[1]) },
        Form("backup % %: # keys") { .finished(backup: $0[0], keys: $0.number(2), isRehearsal: $0[1] == "rehearsed") },
        Form("disks from before backup % are turned away") { .olderDisksTurnedAway(backup: $0[0]) },
        Form("placement % noted as %") { .restoreNoted(placement: $0[0], asCopy: $0[1] == "copied") },
        Form("*partial restore from backup % begun, shares: [*]") {
            .partBegun(backup: $0[1], custodians: $0.list(2), isRehearsal: !$0[0].isEmpty)
        },
        Form("with # later changes") { .withLaterChanges(count: $0.number(0)) },
        Form("versions % added from backup %") { .versionsAdded($0.versions(0, separator: ","), backup: $0[1]) },
        Form("versions ~", of: [Action.restoreBackup.rawValue], ending: .mayBeCut) {
            .versionsAddedWithCutList(UnparsedText($0.clause))
        },
        Form("repeated after a loss: ~") { .repeated(changes(in: $0)) },
        Form("repeated after a loss: ~") { .repeatedInPart(known: changes(in: $0), list: UnparsedText($0[0])) },
        Form("% from entry # of %, lost: *, approved by: [*]*", recovery(in:)),
        Form("adoption of group # on *") { .adopted(group: $0.number(0), voters: $0.list(1)) },
        Form("remnant % written") { .remnantWritten(id: $0[0]) },
        Form("remnant % erased") { .remnantErased(id: $0[0]) },
        Form("source % opened for a %, shares: [*]") {
            .sourceOpened($0[0], custodians: $0.list(2), isRehearsal: $0[1] == "rehearsal")
        },
        Form("chunk # of source %") { .sourceChunk($0.number(0), source: $0[1]) },
        Form("# versions merged from source %") { .versionsMerged(count: $0.number(0), source: $0[1]) },
        Form("source % merged %") { .sourceMerged($0[0], isComplete: $0[1] == "wholly") },
        Form("discard of source % %") { .sourceDiscarded($0[0], isRehearsal: $0[1] == "rehearsed") },
        Form("placement closed for source %") { .closedForSource($0[0]) },
        Form("source % noted") { .sourceNoted($0[0]) },
        Form("redo of # lost writes") { .lostWritesRepeated(count: $0.number(0)) },
    ]

    private static func beginning(of backup: String, _ custodians: [String]) -> String {
        "backup \(backup) begun, shares: [\(EffectText.commas(custodians))]"
    }

    private static func changes(in fields: ClauseFields) -> [RepeatedChange] {
        fields.list(0, separator: ",").compactMap(RepeatedChange.init(text:))
    }

    private static func recovery(in fields: ClauseFields) -> Self? {
        let stage: Recovery.Stage = fields[0] == "plan" ? .planned : fields[5].isEmpty ? .begun : .done
        return .recovery(
            Recovery(
                stage, index: fields.number(1), survivor: fields[2], lost: fields.list(3),
                approvedBy: fields.entries(4).map(\.name)))
    }
}

extension RestoreEffect.Recovery {
    fileprivate var text: String {
        let origin = "\(stage == .planned ? "plan" : "recovery") from entry \(index) of \(survivor)"
        let approvers = EffectText.commas(approvedBy.map(\.debugDescription))
        return
            "\(origin), lost: \(EffectText.commas(lost)), approved by: [\(approvers)]\(stage == .done ? ", done" : "")"
    }
}
