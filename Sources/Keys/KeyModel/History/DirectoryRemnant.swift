import Sovereignty

/// What takes access away in a replica of the directory that a node has given up, after that replica's whole log.
package struct DirectoryRemnant: Hashable, Sendable {
    package static let maximumWrites = 256

    /// Empty below feature level `markedHistories`.
    package let trail: Trail
    package let revocations: [Revocation]
    /// The writes that narrow, the oldest first.
    package let writes: [LostWrite]

    package init(trail: Trail, revocations: [Revocation], writes: [LostWrite]) {
        self.trail = trail
        self.revocations = revocations
        self.writes = writes
    }

    /// `record` is that of the final rows, and `log` has the commands that the replica still has, in their order.
    /// `logStart` is the last write that the log no longer has.
    package init(
        of record: ClusterRecord, log: [(command: DirectoryCommand, term: UInt64, index: UInt64)],
        logStart: TrailPlace?
    ) {
        let trail = record.trail
        let logged = log.compactMap { command, term, index -> LostWrite? in
            guard Redo(of: command.body).narrows, let place = trail.place(ofTerm: term, index: index) else {
                return nil
            }
            return LostWrite(at: place, warning: command.warning)
        }
        // One warning stands for all writes that cannot be listed. It counts only if the last of them is lost.
        let listed = Array(logged.suffix(Self.maximumWrites - 1))
        let lastBeforeLog = logged.isEmpty && logStart != nil ? record.lastNarrowing : logStart
        let unlisted = (logged.dropLast(listed.count).last?.place ?? lastBeforeLog).map { place in
            LostWrite(
                at: place,
                warning: "a disk had lost writes of the directory before \(ApprovalGate.date(record.clock)) that it "
                    + "cannot list: check the policies, the operators and the topology of the federation")
        }
        self.init(trail: trail, revocations: record.revocations, writes: (unlisted.map { [$0] } ?? []) + listed)
    }

    package var isEmpty: Bool { revocations.isEmpty && writes.isEmpty }

    /// The revocations that the serving directory lacks, and has not lifted since the two have parted.
    package func undoneRevocations(in serving: ClusterRecord) -> [Revocation] {
        guard serving.trail.contains(trail.end) != .yes else { return [] }
        let lifts = serving.lifts.filter { trail.marks.isEmpty || trail.contains($0.place) == .no }
        let settled = Set((serving.revocations.map(\.subject) + lifts.map(\.subject)).map { Array($0.utf8) })
        return revocations.filter { !settled.contains(Array($0.subject.utf8)) }
    }

    /// The places of the writes that the serving directory lacks. Each placement is asked about them.
    package func lostPlaces(beside serving: Trail) -> [TrailPlace] {
        guard let root = trail.root else { return [] }
        return writes.compactMap(\.place).filter { KnownHistory().lacks($0, ofDirectory: root, beside: serving) }
    }
}

extension DirectoryRemnant {
    /// What a placement says of the lost places.
    package struct Answer: Hashable, Sendable {
        /// Those of which it has not warned.
        package var lacking: Set<TrailPlace>
        /// Until it is open, a restore can still replace its rows, and the warnings with them.
        package var isOpen: Bool

        package init(lacking: Set<TrailPlace>, isOpen: Bool) {
            self.lacking = lacking
            self.isOpen = isOpen
        }

        /// `places` are lost writes of the directory with this root.
        package init(about places: [TrailPlace], ofDirectory root: MarkID, by history: KnownHistory, isOpen: Bool) {
            self.init(
                lacking: Set(places.filter { history.lacks($0, ofDirectory: root, beside: Trail()) }), isOpen: isOpen)
        }
    }

    /// What is left to do about a remnant of the directory.
    package struct Verdict: Hashable, Sendable {
        /// Of the remnant's trail. It tells the federation.
        package let root: MarkID?
        package let revocations: [Revocation]
        /// By placement: the writes of which it has yet to warn, as a redo takes them.
        package private(set) var warnings: [PlacementName: [LostWrite]] = [:]
        /// The placements that have not answered.
        package private(set) var unanswered: [PlacementName] = []
        package let allowsErasure: Bool

        /// `serving` must be confirmed by a quorum. Its `placements` are asked only if there are lost places.
        package init(
            on remnant: DirectoryRemnant, in serving: ClusterRecord, placements: [PlacementName],
            answers: [PlacementName: Answer]
        ) {
            root = remnant.trail.root
            revocations = remnant.undoneRevocations(in: serving)
            guard !remnant.lostPlaces(beside: serving.trail).isEmpty else {
                allowsErasure = revocations.isEmpty
                return
            }
            for name in placements {
                guard let answer = answers[name] else {
                    unanswered.append(name)
                    continue
                }
                for var write in remnant.writes where write.place.map(answer.lacking.contains) == true {
                    // The placement's own trail must not take a write of the directory for one of its dropped marks.
                    write.place?.number = .max
                    warnings[name, default: []].append(write)
                }
            }
            let staysWarned = placements.allSatisfy {
                answers[$0]?.isOpen == true && !serving.succession.awaited.contains($0)
            }
            allowsErasure = revocations.isEmpty && warnings.isEmpty && !placements.isEmpty && staysWarned
        }
    }
}
