import Cluster
package import KeyCrypto
package import KeyModel
import KeyReplication
package import Peering
import Raft

extension PeerService {
    /// Brings an epoch key to a holder, sealed to it; the answer is the holder's durable receipt.
    package static let epochDeliver = PeerService(rawValue: 16)
    /// Asks a holder for an epoch key; the answer is the key, sealed to the one that asks.
    package static let epochFetch = PeerService(rawValue: 17)
}

/// Gives every holder of a placement its epoch keys, and nobody else.
///
/// A new epoch key is made by the group's leader, announced in the log by its check value, delivered to the holders,
/// and wraps its first byte only after a majority of them in two failure domains has returned durable receipts. A
/// holder that lacks a key fetches it from another. The key itself is never in the log.
package final class EpochKeyDistributor: Sendable {
    private let service: KeyService
    private let keys: NodeKeys
    private let network: any PeerNetwork
    private let observe: @Sendable (String, PlacementName) -> Void

    package init(
        service: KeyService, keys: NodeKeys, network: any PeerNetwork,
        observe: @escaping @Sendable (String, PlacementName) -> Void
    ) {
        self.service = service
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
        await repeatUntilCancelled(every: .milliseconds(250)) {
            for runtime in service.placements.all {
                do {
                    try await maintain(runtime)
                } catch {
                    observe("\(error)", runtime.name)
                }
            }
        }
    }

    private var own: UInt64 { service.cluster.replica.rawValue }

    /// The key of an epoch; nil while this node does not have it.
    private func key(of epoch: EpochNumber, in placement: PlacementName) -> SharedSecret? {
        service.materials.epochs.get(placement: placement.rawValue, epoch: epoch.rawValue)
    }

    private func store(_ secret: borrowing SecretBytes, as epoch: EpochNumber, at runtime: PlacementRuntime) throws
        -> KeyCrypto.EpochReceipt
    {
        try runtime.whileHeld {
            try service.materials.epochs.put(secret, placement: runtime.name.rawValue, epoch: epoch.rawValue)
        }
    }

    private func maintain(_ runtime: PlacementRuntime) async throws(KMSError) {
        guard runtime.view.placement != nil, runtime.view.holders.contains(where: { $0.replica == own }) else { return }
        for epoch in runtime.view.epochs where epoch.state != .retired {
            if key(of: epoch.number, in: runtime.name) == nil { await fetch(epoch, at: runtime) }
        }
        guard runtime.status.isLeader else { return }
        guard let last = runtime.view.epochs.max(by: { $0.number < $1.number }) else {
            return try await begin(.first, at: runtime)
        }
        if key(of: last.number, in: runtime.name) == nil {
            // Nobody who is reachable has the key of a pending epoch: it never wrapped anything, so it may be given up.
            guard last.state == .pending else { return }
            try await propose(.retireEpoch(last.number), at: runtime)
            return try await begin(EpochNumber(last.number.rawValue + 1), at: runtime)
        }
        for epoch in runtime.view.epochs where epoch.state != .retired { try await distribute(epoch, at: runtime) }
    }

    private func begin(_ number: EpochNumber, at runtime: PlacementRuntime) async throws(KMSError) {
        do {
            let secret = try service.materials.hierarchy.generateKey()
            let receipt = try store(secret, as: number, at: runtime)
            try await propose(.beginEpoch(number, keyCheckValue: receipt.checkValue), at: runtime)
            try await propose(.recordReceipt(number, replica: own, digest: receipt.digest), at: runtime)
        } catch let error as KMSError {
            throw error
        } catch CryptoError.epochConflict {
            // An earlier try stored a key that never got into the log; it has wrapped nothing.
            _ = try? service.materials.epochs.remove(placement: runtime.name.rawValue, epoch: number.rawValue)
        } catch {
            throw KMSError(.internalError, "an epoch key could not be made", cause: error)
        }
    }

    /// Delivers to holders without a receipt, and activates the epoch once enough have one.
    private func distribute(_ epoch: Epoch, at runtime: PlacementRuntime) async throws(KMSError) {
        guard key(of: epoch.number, in: runtime.name) != nil else { return }
        var epoch = epoch
        for holder in runtime.view.holders where !epoch.receipts.contains(where: { $0.replica == holder.replica }) {
            let digest: [UInt8]
            if holder.replica == own {
                digest = try receipt(epoch, of: own, at: runtime)
            } else {
                guard let answer = try? await deliver(epoch, to: holder, at: runtime) else { continue }
                digest = answer
            }
            guard digest == (try receipt(epoch, of: holder.replica, at: runtime)) else { continue }
            if case .epoch(let next) = try await propose(
                .recordReceipt(epoch.number, replica: holder.replica, digest: digest), at: runtime)
            {
                epoch = next
            }
        }
        guard epoch.state == .pending, let placement = runtime.view.placement?.placement,
            epoch.obstacle(holders: runtime.view.holders, placement: placement) == nil
        else { return }
        try await propose(.activateEpoch(epoch.number), at: runtime)
    }

    private func receipt(_ epoch: Epoch, of replica: UInt64, at runtime: PlacementRuntime) throws(KMSError) -> [UInt8] {
        do {
            return try EpochReceipt.digest(
                cluster: service.clusterID, placement: runtime.name.rawValue, epoch: epoch.number.rawValue,
                replica: replica, checkValue: epoch.keyCheckValue)
        } catch {
            throw KMSError(.internalError, "a receipt could not be made", cause: error)
        }
    }

    @discardableResult
    private func propose(_ body: KeyCommand.Body, at runtime: PlacementRuntime) async throws(KMSError) -> CommandOutcome
    {
        try await service.propose(body, at: runtime, for: "epoch")
    }

    // MARK: Between nodes

    /// Third lock: before an epoch key leaves, the receiver must be a holder whose *certified* region the placement
    /// allows.
    private func check(_ peer: PeerIdentity, mayHold runtime: PlacementRuntime) throws(KMSError) -> Holder {
        try check(region: peer.region, mayHold: runtime)
        guard let holder = runtime.view.holders.first(where: { $0.replica == peer.replica.rawValue }),
            holder.region == peer.region
        else { throw KMSError(.sovereigntyViolation, "\(peer.name) is no holder of placement \(runtime.name)") }
        return holder
    }

    private func check(region: String, mayHold runtime: PlacementRuntime) throws(KMSError) {
        let state = service.directory.state
        guard SovereigntyLocks.send.permits(region: region, of: runtime, in: state),
            SovereigntyLocks.wrap.permits(region: region, of: runtime, in: state)
        else { throw KMSError(.sovereigntyViolation, "region \(region) is outside placement \(runtime.name)") }
    }

    private func delivery(_ epoch: EpochNumber, of name: PlacementName, from sender: UInt64, to holder: Holder)
        -> EpochDelivery
    {
        let state = service.directory.state
        let identity = { (replica: UInt64) in
            state.node(replica: replica).map { Array("\($0.region)/\($0.name)".utf8) } ?? []
        }
        return EpochDelivery(
            cluster: service.clusterID, placement: name.rawValue, epoch: epoch.rawValue, sender: sender,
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
        guard let runtime = service.placements[name] else {
            throw KMSError(.sovereigntyViolation, "this node does not hold placement \(name)")
        }
        guard SovereigntyLocks.receive.permits(region: service.region.name, of: runtime, in: service.directory.state)
        else {
            throw KMSError(.sovereigntyViolation, "this node's region is outside placement \(name)")
        }
        _ = try check(peer, mayHold: runtime)
        let epoch = try await known(number, at: runtime)
        guard let holder = runtime.view.holders.first(where: { $0.replica == own }) else {
            throw KMSError(.sovereigntyViolation, "this node is no holder of placement \(name)")
        }
        let secret = try delivery(number, of: name, from: peer.replica.rawValue, to: holder).open(message, keys: keys)
        let value = try service.materials.hierarchy.checkValue(
            of: secret, placement: name.rawValue, epoch: number.rawValue)
        guard value == epoch.keyCheckValue else {
            throw KMSError(.corruption, "the delivered key is not the one that the log announces")
        }
        return try store(secret, as: number, at: runtime).digest
    }

    private func answerFetch(_ bytes: [UInt8], to peer: PeerIdentity) async throws -> [UInt8] {
        var reader = try PeerBodyReader(bytes)
        let name = try PlacementName(try reader.text(limit: 64))
        let number = EpochNumber(UInt32(truncatingIfNeeded: try reader.number()))
        try reader.finish()
        guard let runtime = service.placements[name] else {
            throw KMSError(.sovereigntyViolation, "this node does not hold placement \(name)")
        }
        let holder = try check(peer, mayHold: runtime)
        return try sealed(number, of: name, to: holder)
    }

    /// This node's key of an epoch, for another holder.
    private func sealed(_ epoch: EpochNumber, of name: PlacementName, to holder: Holder) throws -> [UInt8] {
        guard let secret = key(of: epoch, in: name) else {
            throw KMSError(.sealed, "epoch key \(epoch) is not here")
        }
        return try delivery(epoch, of: name, from: own, to: holder).seal(secret.bytes)
    }

    /// Asks the other holders one after the other for a key that this node lacks.
    private func fetch(_ epoch: Epoch, at runtime: PlacementRuntime) async {
        let body = PeerBodyWriter(runtime.name, numbers: [UInt64(epoch.number.rawValue)])
        guard let holder = runtime.view.holders.first(where: { $0.replica == own }) else { return }
        for other in runtime.view.holders where other.replica != own {
            guard
                let message = try? await network.call(
                    .epochFetch, on: ReplicaID(other.replica), body: body.bytes, timeout: .seconds(2)),
                let secret = try? delivery(epoch.number, of: runtime.name, from: other.replica, to: holder)
                    .open(message, keys: keys),
                let value = try? service.materials.hierarchy.checkValue(
                    of: secret, placement: runtime.name.rawValue, epoch: epoch.number.rawValue),
                value == epoch.keyCheckValue,
                (try? store(secret, as: epoch.number, at: runtime)) != nil
            else { continue }
            return
        }
    }

    /// The announced epoch; waits a moment for the log to bring it.
    private func known(_ number: EpochNumber, at runtime: PlacementRuntime) async throws(KMSError) -> Epoch {
        for _ in 0..<40 {
            if let epoch = runtime.view.epochs.first(where: { $0.number == number }) { return epoch }
            try? await Task.sleep(for: .milliseconds(50))
        }
        throw KMSError(.invalidKeyState, "epoch \(number) is not announced in the log")
    }
}
