import Raft
import Storage

/// Snapshots on their way in. Chunks are staged, the rows of a large image are read in the background, and one synced
/// batch installs it. No step on the shard's thread takes longer for a larger image.
extension ShardCore {
    /// Returns the first chunk that is wanted.
    func stage(_ offer: SnapshotOffer) throws(ClusterError) -> UInt64 {
        guard let group = group(offer.group) else { throw .noSuchGroup(offer.group) }
        if let stopped = group.stopped { throw stopped }
        guard space != .full else { throw .noSpace }
        guard offer.to == configuration.replica else { throw .refused("the snapshot is for another replica") }
        guard offer.term >= group.core.term else { throw .refused("the snapshot is from an older term") }
        if let former = group.former, offer.descriptor.metadata.position < former.last {
            throw .refused("the snapshot is older than what this node once had")
        }
        guard offer.descriptor.metadata.position.index > group.core.commitIndex else {
            // A crash between the installation and the answer: the leader does not know of it, and would offer the same
            // state again and again. Consensus answers with how far this replica is.
            step(offer.message, on: group)
            throw .refused("the snapshot is older than what this replica has")
        }
        if let read = group.incoming?.read {
            // A sender that lost patience offers a newer image each time. If that replaced this one, none would be
            // installed.
            guard offer.term > read.offer.term else { throw .refused("another snapshot is being installed") }
            cancelRead(of: group, because: .refused("a later leader has offered a snapshot"))
        }
        do {
            let staging = try store.stage(offer.descriptor, for: offer.group)
            group.incoming = IncomingSnapshot(
                index: offer.descriptor.metadata.position.index, stage: .receiving(offer, staging), activeAt: now)
            // A crash may have left all chunks and no installed image. The last one is asked for again, which installs
            // it: the sender has none after it.
            return min(staging.next, offer.descriptor.lastChunk)
        } catch {
            throw .storage("\(error)")
        }
    }

    /// Answers with the next chunk that is wanted. The last one is answered after consensus has had the snapshot,
    /// because the leader then probes this replica and would send another one.
    func accept(_ chunk: SnapshotChunk, of offer: SnapshotOffer, _ completion: @escaping IncomingSnapshot.Completion) {
        guard let group = group(offer.group), case .receiving(let offered, let staging)? = group.incoming?.stage,
            offered == offer
        else { return answer(completion, .failure(.refused("no such snapshot was offered"))) }
        group.incoming?.activeAt = now
        do {
            try staging.accept(chunk)
            if chunk.isLast {
                try staging.verify()
                if try wouldLoseWrites(of: group, to: offer, in: staging) {
                    diverge(group, fromLeaderOf: offer.term)
                    discardIncoming(of: group)
                    return answer(completion, .failure(.refused("the replica has writes that the snapshot lacks")))
                }
                let isLarge = offer.descriptor.totalBytes > configuration.inlineSnapshotBytes
                if isLarge, group.stopped == nil, let loader = group.machine.makeLoader() {
                    let read = SnapshotRead(offer, table: try staging.table(), loader: loader)
                    group.incoming?.stage = .reading(read, completion)
                    effects.background.append(.read(read))
                    return
                }
                install(offer, readBy: nil, in: group)
            }
            answer(completion, .success(staging.next))
        } catch {
            answer(completion, .failure(.storage("\(error)")))
        }
    }

    /// A snapshot that the log has overtaken lacks writes too, and is never installed.
    private func wouldLoseWrites(of group: ShardGroup, to offer: SnapshotOffer, in staging: any SnapshotStaging)
        throws(StorageError) -> Bool
    {
        guard offer.term >= group.core.term, offer.descriptor.metadata.position.index > group.applied.index else {
            return false
        }
        return group.machine.wouldLoseWrites(to: try staging.table())
    }

    /// Installs a snapshot whose rows were read, unless it was given up meanwhile.
    func finish(_ read: SnapshotRead) {
        defer { effects.background.append(.release { read.loader.release() }) }
        guard let group = group(read.group), case .reading(let awaited, let completion)? = group.incoming?.stage,
            awaited === read
        else { return }
        if let failure = read.failure {
            cancelRead(of: group, because: .storage("\(failure)"))
            discardIncoming(of: group)
            return
        }
        install(read.offer, readBy: read.loader, in: group)
        answer(completion, .success(read.offer.descriptor.lastChunk + 1))
    }

    /// Consensus judges the snapshot as it would a message that came late: the term or the log may have moved on.
    private func install(_ offer: SnapshotOffer, readBy loader: (any TableLoader)?, in group: ShardGroup) {
        group.incoming?.stage = .installing(loader)
        step(offer.message, on: group)
        // Installed at once: an offer later in this turn would throw away what is staged.
        pump()
        group.incoming?.stage = .abandoned
        group.incoming?.activeAt = now
    }

    /// To be called after the synced batch that has put the snapshot in force.
    func didInstall(_ metadata: SnapshotMetadata, in group: ShardGroup) {
        let stage = group.incoming?.stage
        group.incoming = nil
        group.applied = metadata.position
        group.former = nil
        group.truncated = metadata.position.index
        if let table = mustSucceed({ try store.table(of: group.id) }) {
            if case .installing(let loader?)? = stage {
                group.machine.didLoad(table, at: metadata.position, readBy: loader)
            } else {
                group.machine.didLoad(table, at: metadata.position)
            }
        }
        group.published.publish(applied: metadata.position.index)
        effects.notices.append(.snapshotInstalled(group.id, metadata.position))
    }

    /// Stops the reading of the group's snapshot, if there is one, and tells the sender. The snapshot stays staged.
    func cancelRead(of group: ShardGroup, because error: ClusterError) {
        guard case .reading(let read, let completion)? = group.incoming?.stage else { return }
        read.cancel()
        group.incoming?.stage = .abandoned
        group.incoming?.activeAt = now
        answer(completion, .failure(error))
    }

    /// Removes the snapshots that the log has overtaken, and those that no sender has resumed.
    func discardBrokenTransfers() {
        for group in groups {
            guard let incoming = group.incoming else { continue }
            let activeAt = incoming.activeAt ?? now
            group.incoming?.activeAt = activeAt
            let isBroken = incoming.read == nil && now - activeAt >= configuration.stagedSnapshotLifetime
            guard isBroken || incoming.index <= group.applied.index else { continue }
            cancelRead(of: group, because: .refused("the snapshot is older than what this replica has"))
            discardIncoming(of: group)
        }
    }

    private func discardIncoming(of group: ShardGroup) {
        group.incoming = nil
        _ = mustSucceed { try store.discardStaged(group.id) }
    }

    private func answer(_ completion: @escaping IncomingSnapshot.Completion, _ result: Result<UInt64, ClusterError>) {
        effects.completions.append { completion(result) }
    }
}
