import Administration
import AuditFormats
package import ClientAPI
import KeyModel

/// What exports of audit logs say of one placement and of the federation, and how far they reach.
package struct AuditEvidence {
    /// One export.
    package struct File {
        let path: String
        /// Of which it has records; the empty name stands for the federation.
        var placements: Set<String> = []
        var endsInHalfLine = false
        /// The federations that have made its changes.
        var provenances: Set<Provenance> = []
    }

    /// The records of one node. Times are milliseconds since 1970.
    struct Log {
        var first = Int64.max
        var last = Int64.min
        var sequences: [Int64] = []
        var heads: [HeadStatement] = []
        /// The node's own notes on entries that it has no records of.
        var gaps: [AuditLine] = []
    }

    /// All records of one write have the same entry and time, at every holder.
    private struct WriteID: Hashable {
        let group: UInt64?
        let index: UInt64?
        let nanoseconds: Int64
    }

    /// Empty for the directory.
    let placement: String
    package var files: [File] = []
    /// The federation's records of calls that change the directory, or may have.
    private(set) var directoryWrites: [AuditLine] = []
    private var placementWrites: [WriteID: AuditLine] = [:]
    private var logs: [String: Log] = [:]
    /// By node: the federation's own records, and those of any subject.
    private var federationLogs: [String: Log] = [:]
    private var wholeLogs: [String: Log] = [:]
    private var backups: Set<String> = []
    /// Whether there are records of the placement as a whole, which the auditor of a tenant does not get.
    private(set) var hasRecordsOfNoTenant = false

    init(placement: String) { self.placement = placement }

    /// What the records are of, for messages.
    var subject: String { placement.isEmpty ? "the federation" : "placement \(placement)" }

    /// Whether the files know anything of the subject.
    var hasRecords: Bool { !(placement.isEmpty ? federationReach : logs).isEmpty }

    /// Whether the files tell anything of the directory's writes.
    var hasRecordsOfFederation: Bool { !federationReach.isEmpty }

    /// For each node, the time in which the federation's records are known. Most nodes write few of them, but an
    /// export that skips no sequence number has left none out.
    private var federationReach: [String: Log] {
        federationLogs.merging(wholeLogs.filter(\.value.skipsNoRecord)) { _, whole in whole }
    }

    /// The placement's writes, each once, oldest first.
    var writes: [AuditLine] {
        var all = placementWrites.values.filter { $0.change != nil }
        var places: [Int64: [Int]] = [:]
        for (place, line) in all.enumerated() { places[line.nanoseconds, default: []].append(place) }
        // A call that timed out has a record without an entry, beside the one inside its entry if that was committed.
        for line in placementWrites.values where line.change == nil {
            guard let place = places[line.nanoseconds]?.first(where: { all[$0].isOfSameCall(as: line) }) else {
                all.append(line)
                continue
            }
            if all[place].effect.isEmpty { all[place].effect = line.effect }
        }
        return all.sorted {
            ($0.nanoseconds, $0.change?.index ?? 0) < ($1.nanoseconds, $1.change?.index ?? 0)
        }
    }

    mutating func add(_ line: AuditLine, from file: inout File) {
        file.placements.insert(line.placement)
        if let provenance = line.mark?.provenance { file.provenances.insert(provenance) }
        wholeLogs[line.log, default: Log()].count(line)
        let mayHaveHappened = line.outcome == "ok" || line.outcome == "outcomeUnknown" || line.mark?.place != nil
        if line.mark?.directory != nil { directoryWrites.append(line) }
        if line.placement.isEmpty {
            federationLogs[line.log, default: Log()].add(line)
            let changesDirectory = ["manageNodes", "applyTopology", "putPolicy"].contains(line.action)
            let isUnjudged = line.mark == nil || line.mark?.directory == nil && line.outcome != "ok"
            if mayHaveHappened, changesDirectory, isUnjudged {
                var unmarked = line
                unmarked.mark = nil
                directoryWrites.append(unmarked)
            }
        }
        guard line.placement == placement, !placement.isEmpty else { return }
        logs[line.log, default: Log()].add(line)
        if line.tenant.isEmpty { hasRecordsOfNoTenant = true }
        if line.action == "createBackup" {
            let words = line.effect.split(separator: " ", maxSplits: 2)
            if words.count > 1, words[0] == "backup" { backups.insert(String(words[1])) }
        } else if mayHaveHappened, line.action != AuditDetail.action, line.mark?.directory == nil,
            line.change != nil || line.outcome != "ok"
        {
            addWrite(line)
        }
    }

    /// The record inside an entry has the term. A second one, by the node that served the call, has the effect.
    private mutating func addWrite(_ line: AuditLine) {
        let id = WriteID(group: line.change?.group, index: line.change?.index, nanoseconds: line.nanoseconds)
        var write = placementWrites[id] ?? line
        if let term = line.change?.term, term != 0 {
            write.change?.term = term
            // A holder that has applied the entry knows more than one that has read it back from its log.
            if line.outcome == "ok" || write.outcome != "ok" { write.mark = line.mark ?? write.mark }
        } else if !line.effect.isEmpty {
            write.effect = line.effect
        }
        write.mark = write.mark ?? line.mark
        if line.outcome == "ok" { write.outcome = line.outcome }
        if write.keyID.isEmpty { write.keyID = line.keyID }
        placementWrites[id] = write
    }

    // MARK: Reach

    /// How far the files reach, and what they cannot know. `time` is that of the state that is kept, or zero.
    package func reach(
        after time: Int64, backup: String = "", in federation: Claviger_V1_DescribeFederationResponse
    ) -> [String] {
        guard !files.isEmpty else { return [] }
        let nodes = federation.nodes.map(\.name)
        let described = federation.placements.first { $0.name == placement }
        let known = nodes + (described.map { $0.wiping + $0.wiped + $0.abandoned } ?? [])
        let logs = placement.isEmpty ? federationReach : logs
        var lines = files.flatMap(problems(of:))
        for (node, log) in logs.sorted(by: { $0.key < $1.key }) {
            lines.append("node \(node): records of \(subject) from \(Self.text(log.first)) to \(Self.text(log.last))")
            if !known.isEmpty, !known.contains(node) {
                lines.append("node \(node) is not in this federation: its records may come from another federation")
            }
            lines += log.gaps(after: time).map { "node \(node): GAP: \($0)" }
        }
        let silent = (described?.auditedHolders ?? nodes).filter { logs[$0] == nil }
        if !silent.isEmpty { lines.append("no records of \(subject) from \(silent.joined(separator: ", "))") }
        if let end = logs.values.map(\.last).max() {
            let isEarly = end <= time ? ", which is earlier than the state that is kept" : ""
            lines.append("the files do not cover writes after \(Self.text(end))\(isEarly)")
            if !backup.isEmpty, !backups.contains(backup) {
                lines.append(
                    "no record of backup \(backup): the files do not cover its time, or they come from another "
                        + "federation")
            }
        }
        return lines + (placement.isEmpty ? [] : reachOfRevocations(among: nodes))
    }

    private func problems(of file: File) -> [String] {
        var lines = file.endsInHalfLine ? ["\(file.path) ends with an incomplete line, which is ignored"] : []
        let others = file.placements.subtracting([placement, ""]).sorted()
        if file.placements.isEmpty {
            lines.append("\(file.path) has no record")
        } else if others.count == file.placements.count, !placement.isEmpty {
            lines.append(
                "\(file.path) has no record of \(subject), only of placement \(others.joined(separator: ", "))")
        }
        return lines
    }

    /// Only the node that served a revocation has its record.
    private func reachOfRevocations(among nodes: [String]) -> [String] {
        let logs = federationReach
        let silent = nodes.filter { logs[$0] == nil }
        let known = logs.sorted { $0.key < $1.key }.map { node, log in
            "node \(node): revocations of certificates from \(Self.text(log.first)) to \(Self.text(log.last))"
        }
        let unknown =
            "certificate revocations at \(silent.joined(separator: ", ")) are unknown: only exports without a "
            + "placement contain them"
        return known + (silent.isEmpty ? [] : [unknown])
    }

    fileprivate static func text(_ time: Int64) -> String { Timestamp.text(time) ?? "an unknown time" }
}

extension AuditLine {
    /// For two records of the same time. Different effects may be different writes of one call.
    fileprivate func isOfSameCall(as other: AuditLine) -> Bool {
        let isSameEffect = effect.isEmpty || other.effect.isEmpty || effect == other.effect
        return isSameEffect && action == other.action && principal == other.principal && tenant == other.tenant
            && keyName == other.keyName
    }
}

extension AuditEvidence.Log {
    fileprivate var skipsNoRecord: Bool {
        sequences.min() == 1 && sequences.max() == Int64(Set(sequences).count)
    }

    fileprivate mutating func count(_ line: AuditLine) {
        first = min(first, line.time)
        last = max(last, line.time)
        sequences.append(line.sequence)
    }

    fileprivate mutating func add(_ line: AuditLine) {
        count(line)
        if line.action == "audit.gap" { gaps.append(line) }
        if line.action == HeadStatement.action, let head = HeadStatement(text: line.effect) { heads.append(head) }
    }

    /// Sequence numbers count the records of all placements, so only the heads tell how many should be there.
    fileprivate func gaps(after time: Int64) -> [String] {
        var found = gaps.filter { $0.time > time }.map(\.effect)
        if time > 0, first > time { found.append("its records begin after \(AuditEvidence.text(time))") }
        let present = Set(sequences).sorted()
        var missing: Int64 = 0
        for heads in Dictionary(grouping: heads, by: \.log).values {
            let ordered = heads.sorted { $0.end.sequence < $1.end.sequence }
            var rest = present[...]
            for (earlier, later) in zip(ordered, ordered.dropFirst()) {
                rest = rest.drop { $0 <= earlier.end.sequence }
                let count = Int64(rest.prefix { $0 <= later.end.sequence }.count)
                if later.time > time { missing &+= max(0, later.end.count - earlier.end.count - count) }
            }
        }
        if missing != 0 {
            found.append("\(missing.counted("record is", "records are")) missing between its signed heads")
        }
        return found
    }
}
