package import Raft

extension DirectoryState {
    /// Whether the replica's node has a later incarnation, so that its disk is given up.
    package func isFenced(replica: UInt64) -> Bool {
        node(ReplicaID(replica).node).map { $0.replica > replica } ?? false
    }

    /// The nodes that a recovery from this fenced node gives up: all others with a disk. Its learners are among them,
    /// because it cannot know which of those vote in the history that it abandons.
    package func nodes(givenUpBy fenced: UInt16) -> [DirectoryNode] {
        nodes.filter { $0.number != fenced && !$0.isRemoved && !$0.storeID.isEmpty }
    }

    /// The replicas that could go on beside a recovery, which must therefore reach or fence each of them.
    ///
    /// The survivor's log may end before a move. It then lacks holders, or has learners that vote by now, and it has
    /// voters that have wiped their replicas since.
    ///
    /// - Parameters:
    ///   - members: those in the survivor's log.
    ///   - isPresent: whether a node's present incarnation can have a replica.
    package func possibleVoters(
        of id: UInt64, knownAs members: Membership, isPresent: (DirectoryNode) -> Bool
    ) -> [ReplicaID] {
        guard let row = group(id) else { return members.allVoters }
        let voters = members.allVoters.filter { row.departure(of: $0.node)?.state != .wiped }
        let learners = members.learners.filter { row.involves($0.node) }
        let known = members.replicas.map(\.node)
        let unknown = (row.holders + row.previous).compactMap { node(ReplicaID($0).node) }
            .filter { !$0.isRemoved && !known.contains($0.number) && isPresent($0) }
        return Set(voters + learners + unknown.map { ReplicaID($0.replica) }).sorted()
    }

    /// The holders that an abandoned directory admitted, under an incarnation that this one has given to another disk
    /// or has yet to give. A group with such rows would credit that disk with epoch keys that it never got.
    package func holdersOfAbandonedLineage(among holders: [Holder]) -> [Holder] {
        guard cluster?.recoveries.isEmpty == false else { return [] }
        return holders.filter { holder in
            guard let entry = node(ReplicaID(holder.replica).node), !entry.isRemoved else { return false }
            return holder.replica > entry.replica
                || holder.replica == entry.replica && holder.sealingKey != entry.sealingKey
        }
    }

    /// The disks that may have a group's keys although the rows of the replica that recovers it do not know them.
    /// A holder that is away can miss whole moves. In doubt a disk is named, since an operator can attest it.
    ///
    /// - Parameters:
    ///   - lost: the replicas that the recovery fences.
    ///   - holders: those in the rows.
    ///   - version: of the assignment in the rows.
    package func unknownDisks(
        of group: DirectoryGroup, lost: [UInt64], holders: [Holder], lifecycle: LifecycleRecord, version: UInt64
    ) -> [Wipe] {
        var replicas = lost + group.previous.filter { !group.holders.contains($0) }
        let departed = group.departures.filter { $0.version > version && $0.state != .wiped }.map(\.node)
        let named = (holders.map(\.replica) + group.previous).map { ReplicaID($0).node }
        for entry in nodes where group.holderNodes.contains(entry.number) || departed.contains(entry.number) {
            if departed.contains(entry.number), entry.hasJoined || entry.isRemoved { replicas.append(entry.replica) }
            // A fence unsettles the group, and leaves only the former disks of its voters on record.
            let mayBeFenced = entry.incarnation > 1 && (!group.isSettled || !entry.hasJoined)
            if mayBeFenced, !named.contains(entry.number) {
                replicas.append(ReplicaID(node: entry.number, incarnation: entry.incarnation - 1).rawValue)
            }
        }
        var disks: [Wipe] = []
        for replica in Set(replicas).sorted() where !lifecycle.accounts(for: replica) {
            guard !holders.contains(where: { $0.replica == replica }), let entry = node(ReplicaID(replica).node) else {
                continue
            }
            disks.append(Wipe(replica: replica, node: entry.name, region: entry.region))
        }
        return disks
    }

    /// The disks that may have a group's keys although its backup does not name them, because they joined later.
    /// `holders` and `lifecycle` are from the rows into which the whole backup is loaded.
    package func disksAfterBackup(of group: DirectoryGroup, holders: [Holder], lifecycle: LifecycleRecord) -> [Wipe] {
        let named = lifecycle.formerHolders.map { ReplicaID($0.wipe.replica) }
            .filter { $0.incarnation != MergeSource.remnantIncarnation }
        var lost: [UInt64] = []
        for entry in nodes where group.holderNodes.contains(entry.number) && entry.incarnation > 1 {
            // The directory does not know since when a node holds the group, so its previous disk is in doubt.
            let first = named.filter { $0.node == entry.number }.map(\.incarnation).max() ?? entry.incarnation - 1
            guard first < entry.incarnation else { continue }
            lost += (first..<entry.incarnation).map { ReplicaID(node: entry.number, incarnation: $0).rawValue }
        }
        return unknownDisks(of: group, lost: lost, holders: holders, lifecycle: lifecycle, version: 0)
    }
}

extension LifecycleRecord {
    /// Whether receipts wait for this disk, or it is destroyed. One that wiped its replica may have got another since.
    func accounts(for replica: UInt64) -> Bool {
        formerHolders.contains { former in
            former.wipe.replica == replica && (former.wipe.confirmedAt == nil || !former.wipe.attestedBy.isEmpty)
        }
    }
}
