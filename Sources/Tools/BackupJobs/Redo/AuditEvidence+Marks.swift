import AuditFormats
package import KeyModel

/// Reads the records that have a mark. They are data: no sentence is parsed, and no clock is compared.
extension AuditEvidence {
    /// A lost write that has a mark.
    struct MarkedLoss {
        let line: AuditLine
        let place: TrailPlace
        /// Without the schedules that were cancelled.
        var redo: Redo

        var write: LostWrite {
            var place = place
            // The placement's own trail must not take a write of the directory for one of its dropped marks.
            if line.mark?.directory != nil { place.number = .max }
            return LostWrite(at: place, steps: redo.steps, warning: redo.narrows ? line.warning : "")
        }
    }

    /// The writes of the placement and of the directory that are lost, are not harmless, and were not repeated.
    package func lostWrites(beside history: KnownHistory, directory: Trail) -> [LostWrite] {
        let open = losses(in: writes, where: history.hasLost).filter { !history.hasRepeated($0.place) }
        return (open + directoryLosses(beside: history, directory: directory)).map(\.write).filter { !$0.isHarmless }
    }

    /// All that is lost and that no merge has brought back, the oldest first. A merge brings back no write that takes
    /// access away, so such a write is listed until it is repeated.
    package func lostChanges(beside history: KnownHistory, directory: Trail) -> [LostChange] {
        let unmerged = losses(in: writes, where: history.hasLost).filter { loss in
            let isMerged = loss.place.index <= history.ledger.branch(loss.place.mark)?.mergedThrough ?? 0
            return loss.redo.isHarmless ? !isMerged : !history.hasRepeated(loss.place)
        }
        let all = unmerged + directoryLosses(beside: history, directory: directory).filter { !$0.redo.isHarmless }
        return all.filter { !$0.redo.isRoutine }.sorted { $0.line.nanoseconds < $1.line.nanoseconds }
            .map { LostChange($0, isUncertain: false) }
    }

    /// The policies of a backup's federation that a write after the backup has stored or deleted.
    package func changedFederationPolicies(after part: FederationPart) -> [String] {
        let changed = directoryWrites.flatMap { line -> [String] in
            guard let mark = line.mark else { return line.time > part.time ? line.changedPolicies : [] }
            // A write with a mark is later than a backup without one.
            let isLost = part.trail.root != mark.directory || part.trail.contains(mark.place) == .no
            return isLost ? mark.redo.policies : []
        }
        return part.policies.filter(changed.contains)
    }

    var hasUnmarkedWrites: Bool { writes.contains { $0.mark == nil && $0.change != nil } }

    /// The marked lines at these places, in the order of their histories.
    func losses(in lines: [AuditLine], where isLost: (TrailPlace) -> Bool) -> [MarkedLoss] {
        var seen: Set<TrailPlace> = []
        var found = lines.compactMap { line -> MarkedLoss? in
            guard let mark = line.mark, let place = mark.place, isLost(place), seen.insert(place).inserted else {
                return nil
            }
            return MarkedLoss(line: line, place: place, redo: mark.redo)
        }
        found.sort {
            ($0.place.number, $0.place.mark, $0.place.index) < ($1.place.number, $1.place.mark, $1.place.index)
        }
        for (position, redo) in Redo.netted(found.map(\.redo)).enumerated() { found[position].redo = redo }
        return found
    }

    func directoryLosses(beside history: KnownHistory, directory: Trail) -> [MarkedLoss] {
        let lost = directoryWrites.filter { line in
            guard let place = line.mark?.place, let root = line.mark?.directory else { return false }
            return history.lacks(place, ofDirectory: root, beside: directory)
        }
        return losses(in: lost) { _ in true }
    }
}

extension AuditLine {
    /// Describes the write to the operator who has to make it again.
    var warning: String {
        let name = [placement, tenant, keyName].filter { !$0.isEmpty }.joined(separator: "/")
        let clauses = typedEffect.clauses
        let summary = (clauses.first(where: \.namesSubject) ?? clauses.first)?.text.prefix(160) ?? ""
        return "\(timeText) \(action) in \(name.isEmpty ? "the federation" : name)"
            + "\(summary.isEmpty ? "" : " (\(summary))"), by \(principal)"
    }
}

extension AuditEffect {
    /// Whether the clause says what was changed, although another one may stand before it.
    fileprivate var namesSubject: Bool {
        switch self {
        case .access(.policyStored), .access(.policyDeleted), .federation(.plan): true
        default: false
        }
    }
}
