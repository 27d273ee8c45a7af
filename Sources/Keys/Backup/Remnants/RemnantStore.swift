import Files
import FoundationEssentials
import Glibc
package import KeyCrypto
import Sovereignty
import Synchronization

/// The remnants in a node's data directory: the rows of replicas that the node has given up, each with its own keys.
/// Thread-safe. Every method blocks on the disk, and most on the seal.
package final class RemnantStore: Sendable {
    /// Within the data directory.
    package static let folderName = "remnants"
    /// A folder has this file while it is written or erased. Only such a folder is removed without a verdict.
    private static let unfinishedMark = "unfinished"
    /// The number under which a remnant's epoch store has the key of its chunks. No epoch has it.
    fileprivate static let chunkKeyNumber: UInt32 = 0
    fileprivate static let manifestName = "manifest"

    private let root: String
    private let cluster: [UInt8]
    private let seal: any Seal
    /// Held while sealed files are open, so that a change of seals misses none.
    private let sealedFiles = Mutex(())

    /// Removes what a crash has left half written or half erased.
    package init(data: String, cluster: [UInt8], seal: any Seal) throws {
        root = "\(data)/\(Self.folderName)"
        self.cluster = cluster
        self.seal = seal
        for name in try folders() where try isUnfinished(name) { try erase(name) }
    }

    /// In the order of their names. A damaged remnant is among them.
    package func list() throws -> [RemnantName] { try folders().filter { try !isUnfinished($0) } }

    /// Writes a remnant durably. `plaintexts` passes the plaintext of each chunk to its argument, in order.
    /// If anything fails, nothing of the remnant stays.
    package func write(
        _ manifest: RemnantManifest, epochKeys: [UInt32: SharedSecret],
        plaintexts: (([UInt8]) throws -> Void) throws -> Void
    ) throws -> RemnantName {
        let name = try makeFolder(for: manifest)
        do {
            let chunkKey = SharedSecret(try SystemRandom().secret(KeyHierarchy.keySize))
            try withKeys(of: name) { store in
                _ = try store.put(chunkKey.bytes, placement: name.placement, epoch: Self.chunkKeyNumber)
                for (number, key) in epochKeys {
                    _ = try store.put(key.bytes, placement: name.placement, epoch: number)
                }
            }
            let cipher = BackupCipher(epochKey: chunkKey)
            var listed = manifest
            try plaintexts { plaintext in
                let chunk = try cipher.seal(plaintext)
                let chunkName = BackupCipher.name(of: chunk)
                try SecretFile.replaceAndOverwrite(path(of: name, chunkName), with: chunk)
                listed.chunks.append(chunkName)
            }
            let file = try ManifestFile.encode(listed, under: cipher)
            try SecretFile.replaceAndOverwrite(path(of: name, Self.manifestName), with: file)
            try SecretFile.erase(path(of: name, Self.unfinishedMark))
            return name
        } catch {
            try? erase(name)
            throw error
        }
    }

    /// Unseals a remnant's keys, and authenticates its manifest.
    package func open(_ name: RemnantName) throws -> OpenRemnant {
        var keys: [UInt32: SharedSecret] = [:]
        try withKeys(of: name) { store in
            for id in store.list().map(\.id) { keys[id.epoch] = store.get(placement: name.placement, epoch: id.epoch) }
        }
        return try OpenRemnant(in: path(of: name), keys: keys)
    }

    /// Overwrites the keys first, so that no rest of the chunks can be read. It may be repeated.
    package func erase(_ name: RemnantName) throws {
        try sealedFiles.withLock { _ in
            try SecretFile.replaceAndOverwrite(path(of: name, Self.unfinishedMark), with: [])
            for file in EpochStore.fileNames { try SecretFile.erase(path(of: name, file)) }
            for file in try Self.entries(of: path(of: name)) where file != Self.unfinishedMark {
                try FileManager.default.removeItem(atPath: path(of: name, file))
            }
            try SecretFile.erase(path(of: name, Self.unfinishedMark))
            // An empty folder that stays counts as unfinished.
            rmdir(path(of: name))
        }
    }

    /// Writes the keys of all remnants anew with the seal's present key.
    package func reseal() throws {
        for name in try folders() {
            do {
                try withKeys(of: name) { store in if store.count > 0 { try store.probe() } }
            } catch CryptoError.storeDamaged, CryptoError.storeForeign, CryptoError.sealedFileRejected {
                // Keys that did not open before lose nothing, and must not keep the former root key in use.
            }
        }
    }

    // MARK: Files

    /// The keys belong to no replica, because the node goes through incarnations while it keeps them.
    private func withKeys(of name: RemnantName, _ body: (EpochStore) throws -> Void) throws {
        try sealedFiles.withLock { _ in
            try body(EpochStore(directory: path(of: name), cluster: cluster, replica: 0, seal: seal))
        }
    }

    /// A clock that has gone back must not lead to the folder of another remnant.
    private func makeFolder(for manifest: RemnantManifest) throws -> RemnantName {
        try sealedFiles.withLock { _ in
            var time = manifest.time
            var name: RemnantName
            repeat {
                name = RemnantName(placement: manifest.placement, id: BackupManifest.id(at: time))
                time += 1
            } while TextFile.exists(path(of: name))
            try PrivateFile.makeDirectory(path(of: name))
            try SecretFile.replaceAndOverwrite(path(of: name, Self.unfinishedMark), with: [])
            return name
        }
    }

    private func folders() throws -> [RemnantName] {
        try Self.entries(of: root).filter(NameRules.isName).flatMap { placement in
            try Self.entries(of: "\(root)/\(placement)").map { RemnantName(placement: placement, id: $0) }
        }.filter { Self.isFolder(path(of: $0)) }
    }

    /// The mark is itself written beside its place first.
    private func isUnfinished(_ name: RemnantName) throws -> Bool {
        let files = try Self.entries(of: path(of: name))
        return files.contains(Self.unfinishedMark) || files.allSatisfy { $0.hasPrefix(Self.unfinishedMark) }
    }

    private func path(of name: RemnantName, _ file: String? = nil) -> String {
        "\(root)/\(name)" + (file.map { "/\($0)" } ?? "")
    }

    /// None for what is not a folder.
    private static func entries(of path: String) throws -> [String] {
        isFolder(path) ? try FileManager.default.contentsOfDirectory(atPath: path).sorted() : []
    }

    private static func isFolder(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
    }
}

/// A remnant whose keys are unsealed.
package struct OpenRemnant: Sendable {
    package let manifest: RemnantManifest
    /// Those that the node had when it wrote the remnant, by number.
    package let epochKeys: [UInt32: SharedSecret]
    private let folder: String
    private let cipher: BackupCipher

    fileprivate init(in folder: String, keys: [UInt32: SharedSecret]) throws {
        var keys = keys
        guard let chunkKey = keys.removeValue(forKey: RemnantStore.chunkKeyNumber) else {
            throw BackupError("its keys are missing")
        }
        guard let file = try SecretFile.read("\(folder)/\(RemnantStore.manifestName)", limit: ManifestFile.sizeLimit)
        else { throw BackupError("its manifest is missing") }
        self.folder = folder
        epochKeys = keys
        cipher = BackupCipher(epochKey: chunkKey)
        manifest = try RemnantManifest(file: file, authenticatedBy: cipher)
    }

    /// Reads one of the manifest's chunks from the disk.
    package func plaintext(ofChunk name: String) throws -> [UInt8] {
        guard let chunk = try SecretFile.read("\(folder)/\(name)", limit: BackupCipher.chunkLimit),
            BackupCipher.name(of: chunk) == name
        else { throw BackupError("chunk \(name) is missing or damaged") }
        return try cipher.open(chunk)
    }
}
