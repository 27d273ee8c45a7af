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
    /// Ends the name of the file that stands for an erased remnant until its placement knows of that.
    private static let erasedSuffix = ".erased"
    private static let manifestName = "manifest"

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
        let chunkKey = SharedSecret(try SystemRandom().secret(KeyHierarchy.keySize))
        let keys = epochKeys.merging([RemnantCipher.chunkKeyNumber: chunkKey]) { _, own in own }
        let name = try makeFolder(for: manifest)
        try fill(name, keys: keys) {
            let cipher = BackupCipher(epochKey: chunkKey)
            var listed = manifest
            try plaintexts { plaintext in
                let chunk = try cipher.seal(plaintext)
                let chunkName = BackupCipher.name(of: chunk)
                try SecretFile.replaceAndOverwrite(path(of: name, chunkName), with: chunk)
                listed.chunks.append(chunkName)
            }
            return try ManifestFile.encode(listed, under: cipher)
        }
        return name
    }

    /// Copies a remnant of another store, and seals its keys anew. It keeps its name if that is free, so that the
    /// placement's record of it still fits.
    package func copy(_ original: RemnantName, from other: RemnantStore) throws -> RemnantName {
        let remnant = try other.open(original)
        let name = try makeFolder(for: remnant.manifest, preferring: original)
        try fill(name, keys: remnant.keys) {
            for chunk in remnant.manifest.chunks {
                try SecretFile.replaceAndOverwrite(path(of: name, chunk), with: other.chunk(chunk, of: original))
            }
            return remnant.manifestFile
        }
        return name
    }

    /// `chunks` writes those, and returns the file of the manifest.
    private func fill(_ name: RemnantName, keys: [UInt32: SharedSecret], chunks: () throws -> [UInt8]) throws {
        do {
            try withKeys(of: name) { store in
                for (number, key) in keys { _ = try store.put(key.bytes, placement: name.placement, epoch: number) }
            }
            try SecretFile.replaceAndOverwrite(path(of: name, Self.manifestName), with: try chunks())
            try SecretFile.erase(path(of: name, Self.unfinishedMark))
        } catch {
            try? erase(name)
            throw error
        }
    }

    /// Unseals a remnant's keys, and authenticates its manifest.
    package func open(_ name: RemnantName) throws -> RemnantCipher {
        var keys: [UInt32: SharedSecret] = [:]
        try withKeys(of: name) { store in
            for id in store.list().map(\.id) { keys[id.epoch] = store.get(placement: name.placement, epoch: id.epoch) }
        }
        return try RemnantCipher(manifest: manifestFile(of: name), keys: keys)
    }

    /// As it is stored. Nothing has authenticated it.
    package func manifestFile(of name: RemnantName) throws -> [UInt8] {
        guard let file = try SecretFile.read(path(of: name, Self.manifestName), limit: ManifestFile.sizeLimit) else {
            throw BackupError("its manifest is missing")
        }
        return file
    }

    /// One of the chunks that a remnant's manifest lists, as it is stored.
    package func chunk(_ chunk: String, of name: RemnantName) throws -> [UInt8] {
        guard let bytes = try SecretFile.read(path(of: name, chunk), limit: BackupCipher.chunkLimit),
            BackupCipher.name(of: bytes) == chunk
        else { throw BackupError("chunk \(chunk) is missing or damaged") }
        return bytes
    }

    /// Erases a remnant that its placement may have on record. It is among `erased` until `forget`.
    package func eraseAndRemember(_ name: RemnantName) throws {
        try SecretFile.replaceAndOverwrite(path(of: name) + Self.erasedSuffix, with: [])
        try erase(name)
    }

    /// The remnants whose keys are gone, and whose placements may not know that yet.
    package func erased() throws -> [RemnantName] {
        try entries().filter { $0.id.hasSuffix(Self.erasedSuffix) }
            .map { RemnantName(placement: $0.placement, id: String($0.id.dropLast(Self.erasedSuffix.count))) }
            .filter { !Self.isFolder(path(of: $0)) }
    }

    /// The placement knows of the erasure.
    package func forget(_ name: RemnantName) throws { try SecretFile.erase(path(of: name) + Self.erasedSuffix) }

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

    /// A clock that has gone back must not lead to the name of another remnant.
    private func makeFolder(for manifest: RemnantManifest, preferring wanted: RemnantName? = nil) throws -> RemnantName
    {
        try sealedFiles.withLock { _ in
            var time = manifest.time
            var name = wanted ?? RemnantName(placement: manifest.placement, id: BackupManifest.id(at: time))
            while TextFile.exists(path(of: name)) || TextFile.exists(path(of: name) + Self.erasedSuffix) {
                time += 1
                name = RemnantName(placement: manifest.placement, id: BackupManifest.id(at: time))
            }
            try PrivateFile.makeDirectory(path(of: name))
            try SecretFile.replaceAndOverwrite(path(of: name, Self.unfinishedMark), with: [])
            return name
        }
    }

    private func folders() throws -> [RemnantName] { try entries().filter { Self.isFolder(path(of: $0)) } }

    private func entries() throws -> [RemnantName] {
        try Self.entries(of: root).filter(NameRules.isName).flatMap { placement in
            try Self.entries(of: "\(root)/\(placement)").map { RemnantName(placement: placement, id: $0) }
        }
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
