package import KeyModel
package import Raft

/// What a placement says of a remnant.
package struct RemnantVerdict: Hashable, Sendable {
    /// What the remnant needs.
    package enum Standing: Hashable, Sendable {
        /// Nothing. It goes once the placement is at full strength.
        case settled
        /// It must be merged or discarded.
        case source
        /// It has versions that the placement lacks, and marks cannot tell whether they were deleted.
        case undecided
        /// A merge has left something in it.
        case partlyMerged
    }

    /// The versions that the placement does not know, and that keep the remnant unless it is discarded.
    package var unknown: [HeldVersion]
    /// Whether the placement is open, and has all its voters, each with the epoch keys.
    package var isAtFullStrength: Bool
    /// What marks and the ledger say.
    package var answer: SourceStanding
    /// What an operator has done with this very remnant.
    package var state: MergeSource.State

    package init(
        unknown: [HeldVersion], isAtFullStrength: Bool, answer: SourceStanding = .unknown,
        state: MergeSource.State = .waiting
    ) {
        self.unknown = unknown
        self.isAtFullStrength = isAtFullStrength
        self.answer = answer
        self.state = state
    }

    /// A quorum must have confirmed the rows and the members. Nil while rows are loaded or discarded. Without a
    /// `source` the rows alone decide.
    package init?(
        on versions: [HeldVersion], of source: MergeSource? = nil, by view: KeyView, members: Membership,
        digest: HeldVersion.Digest
    ) {
        guard let record = view.placement, record.stage != .loading, record.stage != .discarding else { return nil }
        var history = view.history
        // What was decided about another manifest of this name does not count.
        history.ledger.sources.removeAll { $0.name != source?.name || $0.digest != source?.digest }
        let state = history.ledger.sources.first?.state ?? .waiting
        let answer = source.map { history.standing(of: $0.name, endingAt: $0.end) } ?? .unknown
        self.state = state
        self.answer = answer
        // A merge may have given a secret's value another ID, or have found it deleted.
        let areSecretsMerged = answer == .merged || state == .merged
        unknown = versions.filter { version in
            if areSecretsMerged, !version.isOfKey { return false }
            let knowledge = view.knowledge(of: version, digest: digest)
            return knowledge == .lacking || knowledge == .lackingOrDeleted && answer != .contained
        }
        guard view.damage == nil else { return nil }
        let voters = members.voters.map(\.rawValue)
        let areAssigned = record.assignment.map { Set($0.replicas) == Set(voters) } ?? true
        let areAll = areAssigned && members.votersOutgoing.isEmpty && voters.count >= record.placement.replicas
        let lacksEpochKey = view.openEpochs.contains { epoch in voters.contains(where: epoch.isMissing(at:)) }
        // Until a placement opens, its rows can still be given up.
        isAtFullStrength = areAll && !lacksEpochKey && record.stage == nil
    }

    /// It holds only if the verdict is on all versions of the remnant.
    package var standing: Standing {
        if state == .discarded || unknown.isEmpty && answer != .source { return .settled }
        guard state == .waiting else { return .partlyMerged }
        // Another source of its branch may have been merged without a version that this one has.
        return answer == .source || answer == .merged ? .source : .undecided
    }

    /// With fewer voters, the loss of one more disk could make the remnant the only copy again.
    package var allowsErasure: Bool { standing == .settled && isAtFullStrength }
}

extension KeyView {
    /// Whether receipts wait for this remnant of the node with this number.
    package func hasRecorded(_ remnant: MergeSource, ofNode node: UInt16) -> Bool {
        let replica = ReplicaID(node: node, incarnation: MergeSource.remnantIncarnation).rawValue
        return ledger.source(remnant.name)?.digest == remnant.digest
            && lifecycle.formerHolders.contains { $0.wipe.replica == replica && $0.wipe.confirmedAt == nil }
    }
}

extension DirectoryState {
    /// The holders that may be asked about a remnant. The question has paths of secrets, so their regions must be
    /// inside the placement as it is now, and under the jurisdictions that it allowed in the remnant.
    package func judges(ofRemnantOf name: PlacementName, under jurisdictions: [String]) -> [ReplicaID] {
        guard let present = placement(name) else { return [] }
        let former = Placement(name: name, allowedJurisdictions: jurisdictions)
        let holders = Set(groups(of: name).flatMap { $0.holders + $0.previous }).sorted()
        return holders.map { ReplicaID($0) }.filter { holder in
            guard let region = node(replica: holder.rawValue).flatMap({ region(named: $0.region) }) else {
                return false
            }
            return present.permits(region: region) && former.permits(region: region)
        }
    }
}

extension PlacementRecord {
    /// Whether the rows are a survivor's and can still be replaced. No backup is known to have them.
    package var hasReplaceableSurvivor: Bool { restoration?.origin.isRecovery == true && stage != .discarding }
}
