/// What a placement knows of the histories that it has left. From feature level `markedHistories` on.
package struct HistoryLedger: Hashable, Sendable {
    /// A key that a merge has begun to add, and whose primary version has yet to come.
    package struct ArrivingKey: Hashable, Sendable {
        package let id: KeyID
        /// How many versions merges have added.
        package let versions: UInt32

        package init(_ id: KeyID, versions: UInt32) {
            self.id = id
            self.versions = versions
        }
    }

    package static let maximumSources = 256
    package static let maximumBranches = 2048
    package static let maximumPendingSteps = 4096
    package static let maximumWarnings = 256
    package static let maximumReplacedMarks = 256
    package static let maximumArrivingKeys = 64

    /// In the order in which the placement heard of them. A remnant stays until it is erased.
    package var sources: [MergeSource] = []
    /// The one that changed last is at the end.
    package var branches: [Branch] = []
    /// The steps of lost writes whose key, version or secret the placement lacks. They are made when that is added.
    package var pendingSteps: [RedoStep] = []
    /// The first of the warnings that no operator has acknowledged.
    package var warnings: [String] = []
    /// Count all warnings, and those that were acknowledged.
    package var raised: UInt64 = 0
    package var acknowledged: UInt64 = 0
    /// What `raised` was after the last warning that found the placement open.
    package var raisedWhileOpen: UInt64 = 0
    /// The last marks of the rows that this group has given up for a restore. A replica that lags may still have them.
    package var replacedMarks: [Trail.Mark] = []
    /// When a restore or a recovery last took the rows back, in milliseconds since 1970; zero for never. No lost
    /// deletion has meant what was written since.
    package var wentBackAt: Int64 = 0
    /// They let any later merge finish what an interrupted one has begun. The latest is last.
    package var arrivingKeys: [ArrivingKey] = []

    package init() {}

    /// How many warnings wait for an operator. It is above the count of `warnings` if some did not fit.
    package var openWarnings: UInt64 { raised - min(raised, acknowledged) }

    /// Whether a warning waits that came too late to hold the placement. Over the others an operator has opened it.
    package var hasLateWarnings: Bool { raisedWhileOpen > acknowledged }

    /// Nil if it is not on record.
    package func source(_ name: SourceName) -> MergeSource? { sources.first { $0.name == name } }
    /// Nil if nothing was done about the writes of this mark.
    package func branch(_ mark: MarkID) -> Branch? { branches.last { $0.mark == mark } }

    /// Whether a merge has begun the key, and nobody else has added a version since.
    package func isArriving(_ key: Key) -> Bool {
        arrivingKeys.contains { $0.id == key.id && $0.versions == key.versions.count }
    }

    mutating func note(_ key: Key, isArriving: Bool) {
        arrivingKeys.removeAll { $0.id == key.id }
        if isArriving { arrivingKeys.append(ArrivingKey(key.id, versions: UInt32(key.versions.count))) }
        if arrivingKeys.count > Self.maximumArrivingKeys { arrivingKeys.removeFirst() }
    }

    mutating func change(_ name: SourceName, _ body: (inout MergeSource) -> Void) {
        if let place = sources.firstIndex(where: { $0.name == name }) { body(&sources[place]) }
    }

    mutating func absorb(_ added: Branch) {
        var branch = branches.lastIndex { $0.mark == added.mark }.map { branches.remove(at: $0) } ?? added
        branch.absorb(added)
        branches.append(branch)
        if branches.count > Self.maximumBranches { branches.removeFirst() }
    }

    mutating func warn(_ text: String) {
        guard !text.isEmpty, !warnings.contains(text) else { return }
        raised &+= 1
        if warnings.count < Self.maximumWarnings { warnings.append(text) }
    }

    mutating func keep(_ step: RedoStep) {
        guard !pendingSteps.contains(step) else { return }
        guard pendingSteps.count < Self.maximumPendingSteps else {
            return warn("too many lost writes concern missing keys or secrets: check the state of all that is merged")
        }
        pendingSteps.append(step)
    }

    /// The rows are gone, and with them all that was merged or repeated. The sources still exist.
    mutating func forgetRows() {
        branches = []
        pendingSteps = []
        arrivingKeys = []
        warnings = []
        acknowledged = raised
        for place in sources.indices where sources[place].state != .discarded { sources[place].state = .waiting }
    }

    /// The ledger as items of a backup. Its sources are left out, because the next plan finds them again.
    package var backupItems: [BackupItem] {
        let unlisted = openWarnings - min(openWarnings, UInt64(warnings.count))
        let texts = warnings + (unlisted == 0 ? [] : ["\(unlisted) further lost writes may have taken access away"])
        return branches.map { .branch($0) } + pendingSteps.map { .write(LostWrite(at: nil, steps: [$0])) }
            + texts.map { .write(LostWrite(at: nil, warning: $0)) }
    }
}

/// How a remnant or a backup stands to a placement.
package enum SourceStanding: Hashable, Sendable {
    /// It has no write that the placement has not seen.
    case contained
    case merged
    case discarded
    /// It has writes that the placement lacks, and must be merged or discarded.
    case source
    /// Marks cannot tell. It is merged only if an operator names it, because an ancestor would bring back what was
    /// deleted since.
    case unknown
}

/// A placement's trail and ledger, which together judge every other copy of its rows and every audit record.
package struct KnownHistory: Hashable, Sendable {
    package var trail: Trail
    package var ledger: HistoryLedger

    package init(trail: Trail = Trail(), ledger: HistoryLedger = HistoryLedger()) {
        self.trail = trail
        self.ledger = ledger
    }

    /// Judges a remnant or a backup by its last write, which is nil if it has no marks.
    package func standing(of name: SourceName, endingAt end: TrailPlace?) -> SourceStanding {
        let containment = trail.contains(end)
        guard containment != .yes else { return .contained }
        let recorded = ledger.source(name).flatMap { $0.end == end ? $0.state : nil }
        if recorded == .discarded { return .discarded }
        if recorded == .merged { return .merged }
        if let end, let branch = ledger.branch(end.mark) {
            if end.index <= branch.mergedThrough { return .merged }
            // Nobody authenticates the manifest of a backup that is discarded, so it must not speak for a remnant.
            if end.index <= branch.discardedThrough, !name.isRemnant { return .discarded }
        }
        return containment == .no ? .source : .unknown
    }

    /// The recorded sources that are known to have writes which the placement lacks.
    package var openSources: [MergeSource] {
        ledger.sources.filter { source in
            let standing = standing(of: source.name, endingAt: source.end)
            return standing == .source || standing == .unknown && source.state == .partlyMerged
        }
    }

    /// Whether a replica of this group that ends there has writes which the group never had.
    package func excludesReplica(endingAt end: TrailPlace?) -> Bool {
        trail.contains(end) == .no && Trail(marks: ledger.replacedMarks).contains(end) != .yes
    }

    /// Whether the write is lost. A merge of its source does not change that.
    package func hasLost(_ place: TrailPlace) -> Bool { trail.contains(place) == .no }

    /// Whether a redo has dealt with the write.
    package func hasRepeated(_ place: TrailPlace) -> Bool {
        ledger.branch(place.mark)?.hasRepeated(place.index) == true
    }
}
