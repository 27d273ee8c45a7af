import Audit
import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
package import Peering
import Raft
package import ServiceCore
import Synchronization

extension PeerService {
    /// Brings an epoch key to a holder, sealed to it; the answer is the holder's durable receipt.
    package static let epochDeliver = PeerService(rawValue: 16)
    /// Asks a holder for an epoch key; the answer is the key, sealed to the one that asks.
    package static let epochFetch = PeerService(rawValue: 17)
}

/// Gives every holder of a placement its epoch keys, and nobody else, and wipes those that are retired.
///
/// A new epoch key is made by the group's leader, announced in the log by its check value, delivered to the holders,
/// and wraps its first byte only after a majority of the voters in two failure domains has returned durable receipts. A
/// holder that lacks a key fetches it from another. The key itself is never in the log.
package final class EpochKeyDistributor: Sendable {
    private let core: NodeCore
    private let keys: NodeKeys
    private let network: any PeerNetwork
    private let observe: @Sendable (any Error, PlacementName) -> Void
    private let offers = BackgroundDeliveries()

    package init(
        core: NodeCore, keys: NodeKeys, network: any PeerNetwork,
        observe: @escaping @Sendable (any Error, PlacementName) -> Void
    ) {
        self.core = core
        self.keys = keys
        self.network = network
        self.observe = observe
        network.serve(.epochDeliver) { [weak self] peer, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await self.receive(body, from: peer)
        }
        network.serve(.epochFetch) { [weak self] peer, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await self.answerFetch(body, to: peer)
        }
    }

    /// Works for all placements of this node until cancelled.
    package func run() async {
        async let offering: Void = offers.run()
        await core.controlEach(pause: .milliseconds(250)) { [self] runtime, _ in
            { await self.maintain(runtime) }
        }
        await offering
    }

    /// The placements with keys under an epoch key that this node lacks.
    package var sealedPlacements: [PlacementName] {
        core.placements.all.filter { runtime in
            runtime.view.openEpochs.contains { $0.tenantKeys > 0 && key(of: $0.number, in: runtime.name) == nil }
        }.map(\.name)
    }

    private var own: UInt64 { core.cluster.replica.rawValue }

    /// The key of an epoch; nil while this node does not have it.
    private func key(of epoch: EpochNumber, in placement: PlacementName) -> SharedSecret? {
        core.materials.epochs.get(placement: placement.rawValue, epoch: epoch.rawValue)
    }

    /// Stores the key that the log announces, unless the epoch is over: nothing may follow its wipe.
    @discardableResult
    private func store(_ secret: borrowing SecretBytes, as number: EpochNumber, at runtime: PlacementRuntime) throws
        -> KeyCrypto.EpochReceipt
    {
        let store = core.materials.epochs
        let name = runtime.name.rawValue
        let value = try core.materials.hierarchy.checkValue(of: secret, placement: name, epoch: number.rawValue)
        return try runtime.whileHeld {
            guard let epoch = runtime.view.epoch(number), epoch.isNeeded else {
                throw KMSError(reason: .epochNotInUse, "epoch \(number) is not needed")
            }
            guard value == epoch.keyCheckValue else {
                throw KMSError(.corruption, "the delivered key is not the one that the log announces")
            }
            // Another key under this number was made for an announcement that lost, and has wrapped nothing.
            if stored(at: runtime).contains(where: { $0.epoch == number && $0.checkValue != value }) {
                _ = try store.remove(placement: name, epoch: number.rawValue)
            }
            return try store.put(secret, placement: name, epoch: number.rawValue)
        }
    }

    private func stored(at runtime: PlacementRuntime) -> [(epoch: EpochNumber, checkValue: [UInt8])] {
        core.materials.epochs.list(of: runtime.name.rawValue)
            .map { (EpochNumber($0.id.epoch), $0.checkValue) }
    }

    /// Tries each step that is due once.
    private func maintain(_ runtime: PlacementRuntime) async -> NextPass {
        // Without an epoch key no client can make a key in a placement that a restore has yet to close.
        guard !core.founding.contains(runtime.group) else { return .soon }
        do {
            try runtime.whileHeld {
                try core.materials.epochs.reclaim {
                    $0.id.placement == runtime.name.rawValue
                        && $0.checkValue == runtime.view.epoch(EpochNumber($0.id.epoch))?.keyCheckValue
                }
            }
        } catch {
            observe(error, runtime.name)
            return .soon
        }
        var tried: [EpochStep] = []
        // The list is read under the lock of `store`, so that it has a key which is being written.
        while !Task.isCancelled, tried.count < 128, let stored = try? runtime.whileHeld({ stored(at: runtime) }) {
            let due = EpochStep.due(
                in: runtime.view, replica: own, isLeader: runtime.status.isLeader, stored: stored,
                now: core.wallClock())
            guard let step = due.first(where: { !tried.contains($0) }) else {
                return tried.isEmpty ? nextTurnover(at: runtime) : .soon
            }
            tried.append(step)
            do {
                try await take(step, at: runtime)
            } catch {
                observe(error, runtime.name)
                if case .begin = step { break }
            }
        }
        return .soon
    }

    /// When the period of the present epoch is over.
    private func nextTurnover(at runtime: PlacementRuntime) -> NextPass {
        let view = runtime.view
        guard runtime.status.isLeader, let since = view.epochStatus.current.flatMap(view.epoch)?.activatedAt else {
            return .settled
        }
        let left = view.lifecycle.settings.epochPeriod &- (core.wallClock() &- since)
        return left > 0 ? .after(.milliseconds(left)) : .settled
    }

    private func take(_ step: EpochStep, at runtime: PlacementRuntime) async throws {
        switch step {
        case .wipe(let number):
            try core.materials.wipe(runtime.name, epoch: number)
            try await core.serveOwnStep(.manageEpochs, at: runtime) { call in
                call.record.effect = .epoch(.keyWiped(number))
            }
        case .fetch(let number): await fetch(number, at: runtime)
        case .begin(let number):
            // A leader that cannot store its keys would announce one epoch after the other.
            try EpochRoom(stored: core.materials.epochs.count, capacity: EpochStore.capacity)
                .checkBegin(kept: stored(at: runtime).count, replacesTenantKeys: runtime.view.awaitsNewTenantKeys)
            try core.materials.epochs.probe()
            let hierarchy = core.materials.hierarchy
            let secret = try hierarchy.generateKey()
            let value = try hierarchy.checkValue(of: secret, placement: runtime.name.rawValue, epoch: number.rawValue)
            try await core.proposer.proposeOnce(.beginEpoch(number, keyCheckValue: value), at: runtime)
            try store(secret, as: number, at: runtime)
        case .deliver(let number, let holder): try await give(number, to: holder, at: runtime)
        case .offer(let number, let holder):
            offers.begin(BackgroundDeliveries.Name(placement: runtime.name, epoch: number, replica: holder.replica)) {
                [self] in
                do {
                    try await give(number, to: holder, at: runtime)
                } catch {
                    observe(error, runtime.name)
                }
            }
        case .propose(let body):
            if case .maintenance(.confirmRewrap) = body { try await core.materials.checkTenantKeys(at: runtime) }
            try await core.proposer.proposeOnce(body, at: runtime)
        }
    }

    /// Gives a holder the key, and records its receipt if it answers.
    private func give(_ number: EpochNumber, to holder: Holder, at runtime: PlacementRuntime) async throws {
        guard let epoch = runtime.view.epoch(number) else { return }
        let digest = try receipt(epoch, of: holder.replica, at: runtime)
        if holder.replica != own, (try? await deliver(epoch, to: holder, at: runtime)) != digest { return }
        try await core.proposer.proposeOnce(
            .recordReceipt(number, replica: holder.replica, digest: digest), at: runtime)
    }

    private func receipt(_ epoch: Epoch, of replica: UInt64, at runtime: PlacementRuntime) throws(KMSError) -> [UInt8] {
        do {
            return try EpochReceipt.digest(
                cluster: core.clusterID, placement: runtime.name.rawValue, epoch: epoch.number.rawValue,
                replica: replica, checkValue: epoch.keyCheckValue)
        } catch {
            throw KMSError(.internalError, "a receipt could not be made", cause: error)
        }
    }

    // MARK: Between nodes

    /// Third lock: before an epoch key leaves, the receiver must be a holder whose *certified* region the placement
    /// allows.
    private func check(_ peer: PeerIdentity, mayHold runtime: PlacementRuntime) throws(KMSError) -> Holder {
        try check(region: peer.region, mayHold: runtime)
        guard let holder = runtime.view.holders.first(where: { $0.replica == peer.replica.rawValue }),
            holder.region == peer.region
        else { throw KMSError(.sovereigntyViolation, "\(peer.name) is not a holder of placement \(runtime.name)") }
        return holder
    }

    private func check(region: String, mayHold runtime: PlacementRuntime) throws(KMSError) {
        let state = core.directory.state
        guard core.locks.permit(region: region, toHold: runtime, by: .send, in: state),
            core.locks.permit(region: region, toHold: runtime, by: .wrap, in: state)
        else { throw KMSError(.sovereigntyViolation, "region \(region) is outside placement \(runtime.name)") }
    }

    private func delivery(_ epoch: EpochNumber, of name: PlacementName, from sender: UInt64, to holder: Holder)
        -> EpochDelivery
    {
        let state = core.directory.state
        let identity = { (replica: UInt64) in
            state.node(replica: replica).map { Array("\($0.region)/\($0.name)".utf8) } ?? []
        }
        return EpochDelivery(
            cluster: core.clusterID, placement: name.rawValue, epoch: epoch.rawValue, sender: sender,
            receiver: holder.replica, receiverPublicKey: holder.sealingKey, senderCertificate: identity(sender),
            receiverCertificate: identity(holder.replica))
    }

    private func deliver(_ epoch: Epoch, to holder: Holder, at runtime: PlacementRuntime) async throws -> [UInt8] {
        try check(region: holder.region, mayHold: runtime)
        let message = try sealed(epoch.number, of: runtime.name, to: holder)
        var body = PeerBodyWriter(runtime.name, numbers: [UInt64(epoch.number.rawValue)])
        body.field(message)
        return try await network.call(
            .epochDeliver, on: ReplicaID(holder.replica), body: body.bytes, timeout: .seconds(3))
    }

    /// A holder takes a delivered key: checked against the log's check value, on disk before the receipt is given.
    private func receive(_ bytes: [UInt8], from peer: PeerIdentity) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let number = EpochNumber(UInt32(truncatingIfNeeded: try reader.number()))
        let message = try reader.field(limit: 8192)
        try reader.finish()
        guard let runtime = core.placements[name] else {
            throw KMSError(.sovereigntyViolation, "this node does not hold placement \(name)")
        }
        guard core.locks.permit(region: core.region.name, toHold: runtime, by: .receive, in: core.directory.state)
        else {
            throw KMSError(.sovereigntyViolation, "this node's region is outside placement \(name)")
        }
        _ = try check(peer, mayHold: runtime)
        try await untilAnnounced(number, at: runtime)
        guard let holder = runtime.view.holders.first(where: { $0.replica == own }) else {
            throw KMSError(.sovereigntyViolation, "this node is not a holder of placement \(name)")
        }
        let secret = try delivery(number, of: name, from: peer.replica.rawValue, to: holder).open(message, keys: keys)
        return try store(secret, as: number, at: runtime).digest
    }

    private func answerFetch(_ bytes: [UInt8], to peer: PeerIdentity) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let number = EpochNumber(UInt32(truncatingIfNeeded: try reader.number()))
        try reader.finish()
        guard let runtime = core.placements[name] else {
            throw KMSError(.sovereigntyViolation, "this node does not hold placement \(name)")
        }
        let holder = try check(peer, mayHold: runtime)
        // A replica that replays the log may ask for a key whose wipes it is not counted among.
        guard runtime.view.epoch(number)?.isNeeded == true else {
            throw KMSError(reason: .epochNotInUse, "epoch \(number) is not needed")
        }
        return try sealed(number, of: name, to: holder)
    }

    /// This node's key of an epoch, for another holder.
    private func sealed(_ epoch: EpochNumber, of name: PlacementName, to holder: Holder) throws -> [UInt8] {
        guard let secret = key(of: epoch, in: name) else {
            throw KMSError(.sealed, "this node does not have epoch key \(epoch)")
        }
        return try delivery(epoch, of: name, from: own, to: holder).seal(secret.bytes)
    }

    /// Asks the voters for a key that this node lacks, and the non-voters only if no voter has given it.
    private func fetch(_ number: EpochNumber, at runtime: PlacementRuntime) async {
        guard let record = runtime.view.placement else { return }
        let holders = runtime.view.holders
        await fetch(number, from: record.voters(among: holders), at: runtime)
        guard let epoch = runtime.view.epoch(number),
            !stored(at: runtime).contains(where: { $0.checkValue == epoch.keyCheckValue })
        else { return }
        // A leader gives a pending epoch up rather than wait for a non-voter.
        if epoch.state == .pending, runtime.status.isLeader { return }
        await fetch(number, from: record.nonVoters(among: holders), at: runtime)
    }

    /// Asks all at once, since calls fail here until the key comes.
    private func fetch(_ epoch: EpochNumber, from others: [Holder], at runtime: PlacementRuntime) async {
        let body = PeerBodyWriter(runtime.name, numbers: [UInt64(epoch.rawValue)]).bytes
        guard let holder = runtime.view.holder(own) else { return }
        await withTaskGroup(of: Void.self) { group in
            for other in others where other.replica != own {
                group.addTask { [self] in
                    let message = try? await network.call(
                        .epochFetch, on: ReplicaID(other.replica), body: body, timeout: .seconds(2))
                    guard let message else { return }
                    do {
                        let delivery = delivery(epoch, of: runtime.name, from: other.replica, to: holder)
                        try store(try delivery.open(message, keys: keys), as: epoch, at: runtime)
                    } catch {
                        observe(error, runtime.name)
                    }
                }
            }
        }
    }

    /// Waits a moment for the log to bring the epoch.
    private func untilAnnounced(_ number: EpochNumber, at runtime: PlacementRuntime) async throws(KMSError) {
        for _ in 0..<200 {
            if runtime.view.epoch(number) != nil { return }
            try? await Task.sleep(for: .milliseconds(10))
        }
        throw KMSError(reason: .epochNotInUse, "epoch \(number) is not announced in the log")
    }
}
