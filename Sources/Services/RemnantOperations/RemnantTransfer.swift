import Backup
import Cluster
import KeyCrypto
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore
import Synchronization

extension PeerService {
    /// Asks a node for the manifest, the keys or a chunk of one of its remnants.
    package static let remnantRead = PeerService(rawValue: 28)
}

/// Brings a remnant to a holder of its placement. It needs neither a majority nor rows, so that a remnant can be
/// restored. Layout: `docs/reference/formats.md`.
final class RemnantTransfer: Sendable {
    private enum Part: UInt64 { case manifest, keys, chunk }

    /// A delivery has about 1.2 kB.
    private static let keysInAnswer = 256

    private let core: NodeCore
    private let store: RemnantStore
    private let keys: NodeKeys
    /// The manifest that was read last, so that no keys are unsealed for each chunk.
    private let lastRead = Mutex<(name: RemnantName, manifest: RemnantManifest)?>(nil)

    init(core: NodeCore, store: RemnantStore, keys: NodeKeys) {
        self.core = core
        self.store = store
        self.keys = keys
        core.cluster.network.serve(.remnantRead) { [weak self] peer, body in
            guard let self else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await answer(body, to: peer)
        }
    }

    // MARK: At the holder

    func open(_ name: SourceName, of placement: PlacementName) async throws(KMSError) -> (RemnantReader, RemnantOwner) {
        let state = core.directory.state
        guard let node = name.node.flatMap(state.node(named:)), let present = state.placement(placement) else {
            throw Self.missing(name, of: placement)
        }
        // Fourth lock: the directory's rule counts before anything is asked, and the remnant's own afterwards.
        try require(core.cluster.replica, in: core.region.name, toHold: present, by: .receive)
        guard core.locks.permit(region: node.region, toHold: present, by: .receive, in: state) else {
            throw KMSError(
                .sovereigntyViolation,
                "\(name.phrase) is in region \(node.region), which is outside placement \(placement): salvage its disk "
                    + "at a node inside")
        }
        do {
            let reader =
                try await (node.name == core.node ? openOwn(name, of: placement) : open(name, at: node, of: placement))
            let former = Placement(name: placement, allowedJurisdictions: reader.manifest.jurisdictions)
            try require(core.cluster.replica, in: core.region.name, toHold: former, by: .receive)
            guard reader.manifest.placement == placement.rawValue else {
                throw BackupError("it is of another placement")
            }
            return (reader, RemnantOwner(name: node.name, number: node.number, region: node.region))
        } catch {
            throw KMSError.unreadable(name, because: error)
        }
    }

    private func openOwn(_ name: SourceName, of placement: PlacementName) async throws -> RemnantReader {
        let own = try find(name, of: placement)
        let cipher = try await offload(for: placement) { try $0.open(own) }
        return RemnantReader(name, cipher) { [self] number in
            try await offload(for: placement) { try $0.chunk(cipher.manifest.chunks[number], of: own) }
        }
    }

    private func open(_ name: SourceName, at node: DirectoryNode, of placement: PlacementName) async throws
        -> RemnantReader
    {
        let owner = ReplicaID(node.replica)
        let file = try await ask(owner, for: .manifest, 0, of: name, placement)
        var opened: [UInt32: SharedSecret] = [:]
        var isComplete = false
        while !isComplete {
            let before = opened.count
            var reader = try PeerBodyReader(await ask(owner, for: .keys, before, of: name, placement))
            let count = try reader.number()
            guard count <= Self.keysInAnswer else { throw PeerBodyReader.malformed }
            for _ in 0..<count {
                let number = UInt32(truncatingIfNeeded: try reader.number())
                let delivery = try delivery(number, of: name, placement, from: owner, to: core.cluster.replica)
                opened[number] = SharedSecret(try delivery.open(reader.field(limit: 8192), keys: keys))
            }
            guard opened.count == before + Int(count), opened.count <= EpochStore.capacity else {
                throw PeerBodyReader.malformed
            }
            isComplete = count < Self.keysInAnswer
        }
        return try RemnantReader(name, RemnantCipher(manifest: file, keys: opened)) { [self] number in
            try await ask(owner, for: .chunk, number, of: name, placement)
        }
    }

    private func ask(_ owner: ReplicaID, for part: Part, _ number: Int, of name: SourceName, _ placement: PlacementName)
        async throws(KMSError) -> [UInt8]
    {
        var question = PeerBodyWriter(placement, numbers: [part.rawValue, UInt64(number)])
        question.field(name.id.utf8)
        do {
            return try await core.cluster.network.call(
                .remnantRead, on: owner, body: question.bytes, timeout: .seconds(10))
        } catch {
            throw KMSError(.stale, "\(name.phrase) did not come from its node (\(error)): run `claviger doctor`")
        }
    }

    // MARK: At the remnant's node

    private func answer(_ question: [UInt8], to peer: PeerIdentity) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let placement = try PlacementName(try reader.text(limit: 64))
        let part = Part(rawValue: try reader.number())
        let number = Int(clamping: try reader.number())
        let name = try reader.remnant(at: core.node)
        try reader.finish()
        guard let present = core.directory.state.placement(placement) else { throw Self.missing(name, of: placement) }
        // Third lock. Nodes of every jurisdiction write to the directory, so the remnant's own rule counts too.
        try require(peer.replica, in: peer.region, toHold: present, by: .send)
        let own = try find(name, of: placement)
        let manifest = try await manifest(of: own, placement, isCached: part == .chunk)
        let former = Placement(name: placement, allowedJurisdictions: manifest.jurisdictions)
        try require(peer.replica, in: peer.region, toHold: former, by: .send)
        switch part {
        case .manifest: return try await offload(for: placement) { try $0.manifestFile(of: own) }
        case .keys:
            let all = try await offload(for: placement) { try $0.open(own) }.keys.sorted { $0.key < $1.key }
            let page = all.dropFirst(number).prefix(Self.keysInAnswer)
            var writer = PeerBodyWriter(numbers: [UInt64(page.count)])
            for (number, key) in page {
                writer.number(UInt64(number))
                let delivery = try delivery(number, of: name, placement, from: core.cluster.replica, to: peer.replica)
                writer.field(try delivery.seal(key.bytes))
            }
            return writer.bytes
        case .chunk where number < manifest.chunks.count:
            return try await offload(for: placement) { try $0.chunk(manifest.chunks[number], of: own) }
        case .chunk, nil: throw PeerBodyReader.malformed
        }
    }

    private func manifest(of name: RemnantName, _ placement: PlacementName, isCached: Bool) async throws
        -> RemnantManifest
    {
        if isCached, let last = lastRead.withLock({ $0 }), last.name == name { return last.manifest }
        let manifest = try await offload(for: placement) { try $0.open(name).manifest }
        lastRead.withLock { $0 = (name, manifest) }
        return manifest
    }

    private func find(_ name: SourceName, of placement: PlacementName) throws -> RemnantName {
        let own = RemnantName(placement: placement.rawValue, id: name.id)
        guard try store.list().contains(own) else { throw Self.missing(name, of: placement) }
        return own
    }

    // MARK: At both

    private func require(_ replica: ReplicaID, in region: String, toHold rule: Placement, by lock: SovereigntyLock)
        throws(KMSError)
    {
        let state = core.directory.state
        guard core.locks.permit(region: region, toHold: rule, by: lock, in: state) else {
            throw KMSError(
                .sovereigntyViolation, "region \(region) may not have the remnants of placement \(rule.name)")
        }
        guard state.groups(of: rule.name).contains(where: { ($0.holders + $0.previous).contains(replica.rawValue) })
        else { throw KMSError(.stale, "only a holder of placement \(rule.name) can read its remnants") }
    }

    /// The remnant's name stands in the place of the placement's, so that no such key passes for an epoch key in use.
    private func delivery(
        _ number: UInt32, of name: SourceName, _ placement: PlacementName, from sender: ReplicaID,
        to receiver: ReplicaID
    ) throws(KMSError) -> EpochDelivery {
        let state = core.directory.state
        guard let from = state.node(replica: sender.rawValue), let to = state.node(replica: receiver.rawValue),
            from.hasJoined, to.hasJoined
        else { throw KMSError(.stale, "the directory at node \(core.node) does not know both nodes yet") }
        return EpochDelivery(
            cluster: core.clusterID, placement: "\(placement)/\(name)", epoch: number, sender: sender.rawValue,
            receiver: receiver.rawValue, receiverPublicKey: to.sealingKey,
            senderCertificate: Array("\(from.region)/\(from.name)".utf8),
            receiverCertificate: Array("\(to.region)/\(to.name)".utf8))
    }

    private func offload<Value: Sendable>(
        for placement: PlacementName, _ work: @escaping @Sendable (RemnantStore) throws -> Value
    ) async throws -> Value {
        try await WorkerPool.walks.run(for: nil, in: placement) { [store] _ in Result { try work(store) } }.get()
    }

    private static func missing(_ name: SourceName, of placement: PlacementName) -> KMSError {
        KMSError(.invalidRequest, "placement \(placement) has no \(name.phrase): `claviger doctor` lists the remnants")
    }
}
