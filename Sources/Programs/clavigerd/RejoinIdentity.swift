import Bytes
import Cluster
import Files
import FoundationEssentials
import Glibc
import KeyCrypto
import Raft
import RemnantOperations
import Sealing
import ServiceCore
import Storage
import Topology

/// Under which incarnation an empty disk comes back: given by the directory after `claviger node rejoin`, kept in a
/// small file until the store is made. It is used once: a second store under the same id would pass for the first,
/// without its memory.
struct RejoinIdentity {
    var incarnation: UInt16
    var store: [UInt8]

    init(incarnation: UInt16, store: [UInt8]) {
        self.incarnation = incarnation
        self.store = store
    }

    init(_ offer: RejoinOffer) { self.init(incarnation: offer.incarnation, store: offer.store) }

    static func freshStore() -> [UInt8] {
        var generator = SystemRandomNumberGenerator()
        return (0..<16).map { _ in UInt8.random(in: .min ... .max, using: &generator) }
    }

    // MARK: The file

    private static func path(_ settings: NodeSettings) -> String { "\(settings.data)/seat" }

    static func read(_ settings: NodeSettings) throws -> RejoinIdentity? {
        guard TextFile.exists(path(settings)) else { return nil }
        let words = try TextFile.read(path(settings), limit: 256).split(separator: " ")
        guard words.count == 2, let incarnation = UInt16(words[0]), let store = Hexadecimal.decode(String(words[1])),
            store.count == 16
        else { throw NodeFailure("\(path(settings)) is malformed") }
        return RejoinIdentity(incarnation: incarnation, store: store)
    }

    func write(_ settings: NodeSettings) throws {
        try PrivateFile.write(
            "\(incarnation) \(Hexadecimal.encode(store))", to: Self.path(settings), mode: 0o600, replacing: true)
    }

    /// Removes the file, so that it stays removed after a crash.
    static func discard(_ settings: NodeSettings) throws {
        guard TextFile.exists(path(settings)) else { return }
        guard unlink(path(settings)) == 0 else { throw NodeFailure("\(path(settings)) cannot be removed") }
        let directory = Glibc.open(settings.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard directory >= 0 else { throw NodeFailure("\(settings.data) cannot be synced") }
        defer { close(directory) }
        guard fsync(directory) == 0 else { throw NodeFailure("\(settings.data) cannot be synced") }
    }

    // MARK: Keeping the stores

    /// Whether this incarnation goes on with the store on which the one before was fenced.
    func keeps(_ store: RocksDBStore, of identity: StoreIdentity) throws -> Bool {
        try incarnation > identity.incarnation && self.store == identity.store
            && FenceFacts.reason(of: identity.replica, in: store) != nil
    }

    /// Gives the store and the epoch keys to this incarnation. Each step may be repeated.
    func takeOver(_ store: RocksDBStore, of identity: StoreIdentity, _ settings: NodeSettings, seal: Keyring) throws {
        do {
            try DirectoryRemnantStore(data: settings.data).keep(replicaIn: store)
        } catch {
            throw NodeFailure(
                "the revocations in this disk's replica of the directory cannot be kept (\(error)): check the free "
                    + "space in \(settings.data). If the disk is damaged, move its data directory to OLD, and start "
                    + "the node with '--salvage OLD'")
        }
        try FenceFacts.prepareRejoin(of: store, directory: GroupID.directory)
        let next = ReplicaID(node: identity.node, incarnation: incarnation)
        try NodeSecrets.open(seal) { () throws(CryptoError) in
            try EpochStore.handOver(
                in: settings.secretsPath, cluster: identity.cluster, from: identity.replica.rawValue, to: next.rawValue,
                seal: seal)
        }
        try store.raiseIncarnation(to: incarnation)
    }

    // MARK: Making room

    /// Whether an opened store may be replaced: it is of an earlier incarnation and holds nothing.
    func mayReplace(_ store: RocksDBStore, of identity: StoreIdentity) throws -> Bool {
        try incarnation > identity.incarnation && store.groups().isEmpty
    }

    /// Empties the store's directory. The directory itself stays: it may be where a disk is mounted.
    static func removeStore(_ settings: NodeSettings) throws {
        for name in try FileManager.default.contentsOfDirectory(atPath: settings.storePath) {
            try FileManager.default.removeItem(atPath: "\(settings.storePath)/\(name)")
        }
    }

    /// Removes the former incarnation's epoch keys: a node that rejoins is given them anew. A store that is only
    /// missing may be on a disk that is not mounted: then they are set aside.
    static func clearEpochKeys(_ settings: NodeSettings, isRejoining: Bool) throws {
        for name in EpochStore.fileNames {
            let path = "\(settings.secretsPath)/\(name)"
            let aside = path + EpochStore.asideSuffix
            if isRejoining, TextFile.exists(aside) { try FileManager.default.removeItem(atPath: aside) }
            guard TextFile.exists(path) else { continue }
            if isRejoining {
                try FileManager.default.removeItem(atPath: path)
            } else if rename(path, aside) != 0 {
                throw NodeFailure("\(path) cannot be set aside")
            }
        }
    }
}
