import Administration
import AuditFormats
import FoundationEssentials
package import KeyModel

/// Lists what the state of a restore or a recovery lacks.
extension AuditEvidence {
    /// A cache keeps its data keys through a restore, and nothing opens what it seals under a version that is lost.
    /// The advice is always given, because a version can be newer than the last export.
    private static let cacheAdvice =
        "if applications cache data keys, restart their caches: they may still seal under a lost version"

    /// How far the clocks of two nodes are taken to differ at most.
    private static let clockTolerance = 5 * Milliseconds.minute

    private static func isInFuture(_ time: Int64) -> Bool { Double(time) / 1000 > Date().timeIntervalSince1970 }

    /// The writes of the placement that the state of `origin` lacks, oldest first. `history` is that of this state. It
    /// judges the records with a mark, and is empty where it is not known.
    package func changes(after origin: Restoration.Origin, beside history: KnownHistory = KnownHistory())
        -> [LostChange]
    {
        let writes = writes
        let isJudged = { (line: AuditLine) in
            line.mark.map { $0.place == nil || history.trail.contains($0.place) != .unknown } ?? false
        }
        let byClock = lostByClock(among: writes, after: origin).filter { !isJudged($0.line) }
        var doubts: [TrailPlace: Bool] = [:]
        for (line, isUncertain) in byClock { if let place = line.mark?.place { doubts[place] = isUncertain } }
        let kept = writes.filter { $0.isInTail(of: origin, after: history.trail) }.compactMap(\.mark?.place)
        let tail = Set(kept)
        let marked = losses(in: writes) { doubts[$0] != nil || history.hasLost($0) && !tail.contains($0) }
        var changes = marked.filter { !history.hasRepeated($0.place) && $0.isMissed(after: origin) }.map { loss in
            var change = LostChange(loss, isUncertain: doubts[loss.place] ?? false)
            change.isOffTrail = doubts[loss.place] == nil
            return (time: loss.line.nanoseconds, change: change)
        }
        let unmarked = byClock.filter { found in
            found.line.mark == nil && found.line.isListed && !found.line.isNegligible(inRecovery: origin.isRecovery)
        }
        for (found, redo) in zip(unmarked, RedoPlan.steps(for: unmarked.map(\.line))) {
            var change = LostChange(found.line, isUncertain: found.isUncertain)
            change.redo = redo
            change.note = RedoPlan.note(on: found.line)
            change.narrows = RedoPlan.narrows(found.line)
            changes.append((found.line.nanoseconds, change))
        }
        return changes.sorted { $0.time < $1.time }.map(\.change)
    }

    /// The writes of the directory that may have taken access away, and that the placement would open without.
    /// `directory` is the trail of the present directory. A record without a mark counts if it is later than `origin`.
    package func narrowingDirectoryChanges(
        after origin: Restoration.Origin, beside history: KnownHistory, directory: Trail
    ) -> [LostChange] {
        let marked = directoryLosses(beside: history, directory: directory).filter(\.redo.narrows).map { loss in
            var change = LostChange(loss, isUncertain: false)
            change.isOffTrail = true
            return change
        }
        let since = origin.time > 0 ? origin.time : writes.last { $0.isWithin(origin) }?.time ?? 0
        var seen: Set<Int64> = []
        let unmarked = directoryWrites.filter { $0.mark == nil && $0.time > since && RedoPlan.narrows($0) }
            .filter { seen.insert($0.nanoseconds).inserted }.map { line in
                var change = LostChange(line, isUncertain: true)
                change.narrows = true
                change.note = "\(LostChange.narrowingNote), if the directory was restored or recovered too"
                return change
            }
        return (marked + unmarked).sorted { $0.time < $1.time }
    }

    /// The rules for writes that no trail can judge, which go by positions and clocks. They are frozen.
    private func lostByClock(among writes: [AuditLine], after origin: Restoration.Origin)
        -> [(line: AuditLine, isUncertain: Bool)]
    {
        // A restore with a date in the future would hide every write as one from before it.
        let restores = writes.filter { $0.isRestore && !Self.isInFuture($0.time - Self.clockTolerance) }
        let isEarlier = { (line: AuditLine) in line.isWithin(origin) && (origin.time == 0 || line.time <= origin.time) }
        let historyStart = restores.last(where: isEarlier)?.time ?? .min
        let nextHistoryStart = restores.first { !isEarlier($0) && $0.time > max(origin.time, historyStart) }?.time
        // A write that timed out long before an entry of the kept log is in that log, or was never made.
        let lastKept = writes.last { $0.isWithin(origin) && $0.change?.term != 0 && !Self.isInFuture($0.time) }
        let settledBefore = lastKept.map { $0.time - Self.clockTolerance } ?? Int64.min
        var lost: [(line: AuditLine, isUncertain: Bool)] = []
        for line in writes where line.time >= historyStart {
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
        return lost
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
    /// the end of its log, and `lastCommand` is the time of its latest command, in milliseconds since 1970. `trail` is
    /// what it has applied. Most records without a mark name no entry, so their time decides, and they are uncertain.
    package func directoryChanges(
        revoked: [String], afterTerm term: UInt64, index: UInt64, lastCommand: Int64, trail: Trail = Trail()
    ) -> [LostChange] {
        // The directory's clock never runs back, so after one wrong date it would hide every write.
        let since = Self.isInFuture(lastCommand) ? 0 : lastCommand
        var seen: Set<Int64> = []
        var changes = lostRevocations(revoked: revoked)
        for last in lastRevocationRecords where !last.revokes && revoked.contains(last.subject) {
            changes.append(LostChange(last.line, isUncertain: false))
        }
        for line in directoryWrites where line.revocation == nil && !line.leavesDirectoryAlone {
            if let mark = line.mark, let place = mark.place, trail.root != nil {
                let isInTail = trail.end?.mark == place.mark && place.index <= index
                guard mark.directory == trail.root, trail.contains(place) == .no, !isInTail else { continue }
                guard seen.insert(line.nanoseconds).inserted else { continue }
                changes.append(LostChange(MarkedLoss(line: line, place: place, redo: mark.redo), isUncertain: false))
                continue
            }
            let isBeyond = line.change.map { $0.index > index || $0.term > term } ?? false
            guard isBeyond || line.time > since, seen.insert(line.nanoseconds).inserted else { continue }
            var change = LostChange(line, isUncertain: !isBeyond)
            change.narrows = line.mark?.redo.narrows ?? RedoPlan.narrows(line)
            changes.append(change)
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
                !hasRecords
                ? "the audit files contain NO information about lost writes"
                : hasRecordsOfFederation
                    ? "the audit files show no lost write in the period that they cover"
                    : "the audit files list nothing that \(subject) has lost, and they do NOT cover the directory"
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

extension AuditEvidence.MarkedLoss {
    /// Whether a person would miss the write. A backup has no tokens, so their revocations matter only to a recovery.
    fileprivate func isMissed(after origin: Restoration.Origin) -> Bool {
        guard !redo.isRoutine else { return false }
        guard !origin.isRecovery, !redo.narrows, !redo.steps.isEmpty else { return true }
        return redo.steps.contains { step in
            step.change.resourceID.flatMap { ResourceCatalog.shipped.kind($0.kind) }?.has(.backedUp) != false
        }
    }
}

extension AuditLine {
    /// Whether the entry is in the log of a survivor that has yet to apply it. A recovery keeps the whole log.
    fileprivate func isInTail(of origin: Restoration.Origin, after trail: Trail) -> Bool {
        guard origin.isRecovery, isWithin(origin), let change, let last = trail.marks.last, change.index > last.last
        else { return false }
        return mark?.place?.mark == last.id || change.term > last.term
    }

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
        guard action == "manageNodes" else { return nil }
        return switch typedEffect {
        case .federation(.revoked(let subject)): (subject, true)
        case .federation(.unrevoked(let subject)): (subject, false)
        default: nil
        }
    }

    fileprivate var leavesDirectoryAlone: Bool {
        ["rehearsal", "0 changes", "back in service"].contains(effect) || effect.hasPrefix("out of service")
    }
}
