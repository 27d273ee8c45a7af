package import KeyModel
package import Raft

/// What a placement says of the versions in a remnant.
package struct RemnantVerdict: Hashable, Sendable {
    /// The versions that the placement does not know.
    package var unknown: [HeldVersion]
    /// Whether the placement is open, and has all its voters, each with the epoch keys.
    package var isAtFullStrength: Bool

    package init(unknown: [HeldVersion], isAtFullStrength: Bool) {
        self.unknown = unknown
        self.isAtFullStrength = isAtFullStrength
    }

    /// A quorum must have confirmed the rows and the members. Nil while rows are loaded or discarded.
    package init?(on versions: [HeldVersion], by view: KeyView, members: Membership, digest: HeldVersion.Digest) {
        guard let record = view.placement, record.stage != .loading, record.stage != .discarding else { return nil }
        unknown = versions.filter { view.knowledge(of: $0, digest: digest) != .known }
        guard view.damage == nil else { return nil }
        let voters = members.voters.map(\.rawValue)
        let areAssigned = record.assignment.map { Set($0.replicas) == Set(voters) } ?? true
        let areAll = areAssigned && members.votersOutgoing.isEmpty && voters.count >= record.placement.replicas
        let lacksEpochKey = view.openEpochs.contains { epoch in voters.contains(where: epoch.isMissing(at:)) }
        // Until a placement opens, its rows can still be given up.
        isAtFullStrength = areAll && !lacksEpochKey && record.stage == nil
    }

    /// Whether the remnant may be erased, if the verdict is on all its versions. With fewer voters, the loss of one
    /// more disk could make the remnant the only copy again.
    package var allowsErasure: Bool { unknown.isEmpty && isAtFullStrength }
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
