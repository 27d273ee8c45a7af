import Administration
import FoundationEssentials
package import KeyModel

/// A change that was acknowledged, and that a restore or a recovery does not bring back.
package struct LostChange: Encodable, Sendable {
    private enum CodingKeys: CodingKey { case index, time, action, key, principal, effect, uncertain, repeatable, note }

    private static let doubt = "MAY HAVE BEEN REFUSED "
    private static let longestRedoText = 80

    /// Zero where the record names no log entry.
    let index: UInt64
    let time: String
    let action: String
    package let key: String
    let principal: String
    let effect: String
    /// Whether the write may have been refused, or may be in the state that is kept.
    var uncertain: Bool
    /// Whether `--redo` takes care of it.
    package var repeatable = false
    /// What needs a person's attention.
    @Nullable var note: String?
    package var redo: [RepeatedChange] = [] { didSet { repeatable = !redo.isEmpty } }
    /// The subject of a certificate's revocation.
    package var revokes: String? { didSet { repeatable = revokes != nil } }

    var makesVersion: Bool { ["createKey", "rotateKey", "importKey"].contains(action) }
    package var changesSecret: Bool {
        ["createSecret", "updateSecret", "deleteSecret", "configureSecret"].contains(action)
    }

    /// The effect for a table. The digests and ids that only a redo reads would push the note off the screen.
    private var briefEffect: String {
        let doubt = effect.hasPrefix(Self.doubt) ? Self.doubt : ""
        let text = effect.dropFirst(doubt.count)
        if text.hasPrefix(ResourceChange.effectPrefix) {
            return doubt + text.dropFirst(ResourceChange.effectPrefix.count).prefix { $0 != ";" }
        }
        if text.hasPrefix(RepeatedChange.effectPrefix), text.count > Self.longestRedoText {
            return doubt + text.prefix(Self.longestRedoText) + "..."
        }
        guard action == "destroySecret", case .destroySecret(_, _, let versions, _)? = redo.first else { return effect }
        return doubt + (versions.map { "destroyed versions \($0)" } ?? "removed the secret")
    }

    init(_ line: AuditLine, isUncertain: Bool) {
        var name = [line.placement, line.tenant, line.keyName]
        if line.action == "setCachePolicy", line.keyName.isEmpty { name.removeLast() }
        index = line.change?.index ?? 0
        time = line.timeText
        action = line.action
        key = name.contains("") ? "" : name.joined(separator: "/")
        principal = line.principal
        effect = (line.outcome == "ok" ? "" : Self.doubt) + line.effect
        uncertain = isUncertain || line.outcome != "ok"
        _note = Nullable(wrappedValue: nil)
    }

    /// A table that says when each change was made and what it did.
    package static func briefTable(_ changes: [LostChange]) -> String {
        Output.table([timeColumn, actionColumn, keyColumn, effectColumn], of: changes)
    }

    /// A table that also shows the log entry and the principal of each change, and what `note` says about it.
    static func fullTable(_ changes: [LostChange], note: @escaping @Sendable (LostChange) -> String) -> String {
        let entry = Column<LostChange>("entry") { $0.index == 0 ? "-" : "\($0.index)" }
        let principal = Column<LostChange>("principal") { $0.principal }
        let columns = [entry, timeColumn, actionColumn, keyColumn, principal, effectColumn, Column("note", note)]
        return Output.table(columns, of: changes)
    }

    private static let timeColumn = Column<LostChange>("time") { $0.time }
    private static let actionColumn = Column<LostChange>("action") { $0.action }
    private static let keyColumn = Column<LostChange>("key") { $0.key }
    private static let effectColumn = Column<LostChange>("effect") { $0.briefEffect }
}

extension AuditEvidence {
    /// A cache keeps its data keys through a restore, and nothing opens what it seals under a version that is lost.
    /// The advice is always given, because a version can be newer than the last export.
    private static let cacheAdvice =
        "if applications cache data keys, restart their caches: they may still seal under a lost version"

    /// How far the clocks of two nodes are taken to differ at most.
    private static let clockTolerance = 5 * Milliseconds.minute

    private static func isInFuture(_ time: Int64) -> Bool { Double(time) / 1000 > Date().timeIntervalSince1970 }

    /// The writes of the placement that the state of `origin` lacks, oldest first.
    package func changes(after origin: Restoration.Origin) -> [LostChange] {
        let writes = writes
        // A restore with a date in the future would hide every write as one from before it.
        let restores = writes.filter { $0.isRestore && !Self.isInFuture($0.time - Self.clockTolerance) }
        let isEarlier = { (line: AuditLine) in line.isWithin(origin) && (origin.time == 0 || line.time <= origin.time) }
        let historyStart = restores.last(where: isEarlier)?.time ?? .min
        let nextHistoryStart = restores.first { !isEarlier($0) && $0.time > max(origin.time, historyStart) }?.time
        // A write that timed out long before an entry of the kept log is in that log, or was never made.
        let lastKept = writes.last { $0.isWithin(origin) && $0.change?.term != 0 && !Self.isInFuture($0.time) }
        let settledBefore = lastKept.map { $0.time - Self.clockTolerance } ?? Int64.min
        var lost: [(line: AuditLine, isUncertain: Bool)] = []
        for line in writes where line.time >= historyStart && line.isListed {
            guard !line.isNegligible(inRecovery: origin.isRecovery) else { continue }
            let isDatedLater = origin.time > 0 && line.time > origin.time
            if line.isBeyond(origin) {
                // An earlier history that the files do not tell apart may have come as far.
                lost.append((line, line.time + Self.clockTolerance < origin.time))
            } else if line.time >= nextHistoryStart ?? .max {
                lost.append((line, false))
            } else if line.isWithin(origin) {
                // A later history, whose restore is not in the files, counts its entries anew.
                if isDatedLater, line.time - origin.time > Self.clockTolerance { lost.append((line, true)) }
            } else if isDatedLater || origin.time == 0 && line.change == nil && line.time >= settledBefore {
                lost.append((line, false))
            }
        }
        let lines = lost.map(\.line)
        return zip(lost, RedoPlan.steps(for: lines)).map { found, redo in
            var change = LostChange(found.line, isUncertain: found.isUncertain)
            change.redo = redo
            change.note = RedoPlan.note(on: found.line)
            return change
        }
    }

    /// A warning if the files have entries beyond `origin` that are older than it, which its own history cannot have.
    func caveat(about origin: Restoration.Origin) -> String? {
        let writes = writes
        guard origin.time > 0, !writes.contains(where: \.isRestore) else { return nil }
        let foreign = writes.count { $0.isBeyond(origin) && $0.time + Self.clockTolerance < origin.time }
        guard foreign > 0 else { return nil }
        return
            "WARNING: \(foreign) of these writes are older than the state that is kept: the files may come from "
            + "another federation, or from before a restore"
    }

    /// The certificates whose last record in the files is a revocation, and that the list `revoked` lacks.
    package func lostRevocations(revoked: [String]) -> [LostChange] {
        lastRevocationRecords.filter { $0.revokes && !revoked.contains($0.subject) }.map { last in
            var change = LostChange(last.line, isUncertain: false)
            change.revokes = last.subject
            return change
        }
    }

    /// The writes of the directory that a survivor lacks. `revoked` is its list of revocations, `term` and `index` are
    /// the end of its log, and `lastCommand` is the time of its latest command, in milliseconds since 1970. Most of
    /// these records name no entry, so their time decides, and they are marked as uncertain.
    package func directoryChanges(revoked: [String], afterTerm term: UInt64, index: UInt64, lastCommand: Int64)
        -> [LostChange]
    {
        // The directory's clock never runs back, so after one wrong date it would hide every write.
        let since = Self.isInFuture(lastCommand) ? 0 : lastCommand
        var seen: Set<Int64> = []
        var changes = lostRevocations(revoked: revoked)
        for last in lastRevocationRecords where !last.revokes && revoked.contains(last.subject) {
            changes.append(LostChange(last.line, isUncertain: false))
        }
        for line in directoryWrites where line.revocation == nil && !line.leavesDirectoryAlone {
            let isBeyond = line.change.map { $0.index > index || $0.term > term } ?? false
            guard isBeyond || line.time > since, seen.insert(line.nanoseconds).inserted else { continue }
            changes.append(LostChange(line, isUncertain: !isBeyond))
        }
        return changes.sorted { $0.time < $1.time }
    }

    /// An entry may have been taken off the list only where that is known to have succeeded.
    private var lastRevocationRecords: [(subject: String, revokes: Bool, line: AuditLine)] {
        var last: [String: (subject: String, revokes: Bool, line: AuditLine)] = [:]
        for line in directoryWrites.sorted(by: { $0.nanoseconds < $1.nanoseconds }) {
            guard let found = line.revocation, found.revokes || line.outcome == "ok" else { continue }
            last[found.subject] = (found.subject, found.revokes, line)
        }
        return last.values.sorted { $0.line.nanoseconds < $1.line.nanoseconds }
    }

    /// The lines of `reach` under their heading.
    package static func coverageText(_ reach: [String]) -> String {
        (["coverage of the audit files:"] + reach.map { "  \($0)" }).joined(separator: "\n")
    }

    /// The lost writes and the reach of the files, for a person.
    func text(of changes: [LostChange], reach: [String], redoes: Bool) -> String {
        guard !files.isEmpty else {
            return "only the audit log shows which writes are lost: specify exports of it with --audit\n"
                + Self.cacheAdvice
        }
        let limits = Self.coverageText(reach)
        guard !changes.isEmpty else {
            let finding =
                hasRecords
                ? "the audit files show no lost write in the period that they cover"
                : "the audit files contain NO information about lost writes"
            return "\(finding)\n\(Self.cacheAdvice)\n\(limits)"
        }
        let keysWithLostVersions = Set(changes.filter(\.makesVersion).map(\.key))
        let table = LostChange.fullTable(changes) { change in
            var redo = keysWithLostVersions.contains(change.key) ? "is repeated IF the version exists" : "is repeated"
            if change.action == "destroySecret" { redo = "is repeated, except on later versions" }
            if change.action == "setCachePolicy", change.note != nil { redo = "is NOT repeated if it raises a bound" }
            let notes = [change.uncertain ? "uncertain" : nil, redoes && change.repeatable ? redo : nil, change.note]
            return notes.compactMap(\.self).joined(separator: "; ")
        }
        let advice =
            redoes
            ? "afterwards, repeat by hand the changes that are not marked as repeated"
            : "afterwards, repeat these changes by hand, starting with those that disable, revoke or destroy"
        let makesVersions = changes.contains(where: \.makesVersion)
        let versions =
            "a lost key version cannot be created again, and its ciphertexts cannot be decrypted. If another backup "
            + "contains the version, `claviger restore --key` restores it\n"
        return "\(table)\n\(advice)\n\(makesVersions ? versions : "")\(Self.cacheAdvice)\n\(limits)"
    }
}

extension AuditLine {
    /// Whether a whole restore began or ended with this write.
    fileprivate var isRestore: Bool {
        let isBeginning = effect.hasPrefix("restore of backup ")
        let isEnd = effect.hasPrefix("backup ") && effect.split(separator: " ").contains("restored:")
        return action == "restoreBackup" && change != nil && (isBeginning || isEnd)
    }

    /// The steps of restores and recoveries are no writes to do again, unless they changed keys.
    fileprivate var isListed: Bool {
        guard action == "restoreBackup" else { return action != "recoverPlacement" }
        return effect.hasPrefix(RepeatedChange.effectPrefix) || effect.hasPrefix("versions ") || changesResources
    }

    /// Whether the entry is one that the log of `origin` has, if both are of one history.
    fileprivate func isWithin(_ origin: Restoration.Origin) -> Bool {
        guard let change, change.group == origin.group else { return false }
        return change.index <= origin.position.index && change.term <= origin.position.term
    }

    /// Whether the entry follows that log, or took the place of its last entries in a later term.
    fileprivate func isBeyond(_ origin: Restoration.Origin) -> Bool {
        guard let change, change.group == origin.group else { return false }
        let mayBeOfLastTerm = change.term == origin.position.term || change.term == 0
        return change.term > origin.position.term || mayBeOfLastTerm && change.index > origin.position.index
    }

    fileprivate var revocation: (subject: String, revokes: Bool)? {
        let words = effect.split(separator: " ")
        guard action == "manageNodes", words.count == 2, words[0] == "revoke" || words[0] == "unrevoke" else {
            return nil
        }
        return (String(words[1]), words[0] == "revoke")
    }

    fileprivate var leavesDirectoryAlone: Bool {
        ["rehearsal", "0 changes", "back in service"].contains(effect) || effect.hasPrefix("out of service")
    }
}
