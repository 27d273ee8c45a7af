import Administration
package import Backup
import Files
import FoundationEssentials
import Glibc
package import ObjectStorage
import ProgramSupport

/// The backups of one placement at one location.
package struct BackupArchive: Sendable {
    /// The most manifests that one command reads.
    package static let maximumManifests = 200_000
    /// How many objects are read at a time.
    private static let readers = 16
    private static let manifestLimit = BackupManifest.sizeLimit + 65

    let store: any ObjectStore
    let location: ObjectLocation
    let placement: String

    package init(store: any ObjectStore, location: ObjectLocation, placement: String) {
        self.store = store
        self.location = location
        self.placement = placement
    }

    /// This machine's clock, in milliseconds since 1970.
    package static var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }

    func path(ofManifest id: String) -> String { "\(placement)/manifests/\(id)" }
    func path(ofChunk name: String) -> String { "\(placement)/chunks/\(name)" }

    // MARK: - Manifests

    /// The names of the backups with the sizes of their manifests. They are sorted by date, which is not their order.
    package func listing() async throws -> [(id: String, size: Int)] {
        let folder = path(ofManifest: "")
        return try await store.list(prefix: folder).map { (id: String($0.name.dropFirst(folder.count)), size: $0.size) }
            .filter { Self.isID($0.id) }
    }

    static func isID(_ text: String) -> Bool {
        text.utf8.count == 19 && text.hasSuffix("Z") && text.allSatisfy { $0.isASCII && ($0.isNumber || $0.isLetter) }
    }

    /// A manifest with the bytes of its file.
    package func manifest(_ id: String) async throws -> (manifest: BackupManifest, file: [UInt8]) {
        guard Self.isID(id), let file = try await file(ofManifest: id) else {
            throw location.lacks("such backup of placement \(placement)")
        }
        do throws(BackupError) {
            return (try parse(file, as: id), file)
        } catch {
            throw CommandFailure("backup \(id): \(error)")
        }
    }

    /// Nil if there is none.
    func file(ofManifest id: String) async throws -> [UInt8]? {
        try await store.get(path(ofManifest: id), limit: Self.manifestLimit)
    }

    /// Reads all manifests, or the `latest` ones by date.
    package func catalog(latest: Int? = nil) async throws -> BackupCatalog {
        let listed = try await listing().suffix(latest ?? .max)
        guard listed.count <= Self.maximumManifests else {
            throw CommandFailure(
                "\(location) has more than \(Self.maximumManifests) backups of placement \(placement): select one with "
                    + "--backup, or move old manifests away")
        }
        var backups = SummaryList()
        var damaged: [BackupCatalog.Damage] = []
        try await Self.forEach(Array(listed)) {
            try await read($0.id, size: $0.size)
        } take: { reading in
            switch reading {
            case .whole(let summary): backups.append(summary)
            case .damaged(let damage): damaged.append(damage)
            case .gone: break
            }
        }
        return BackupCatalog(backups.all, damaged: damaged)
    }

    /// Enough manifests to show whose location this is, and how far its history has come.
    package func latestCatalog() async throws -> BackupCatalog { try await catalog(latest: 256) }

    /// The backup that is furthest in history; nil if there is none. Throws where that cannot be told.
    ///
    /// - Parameter cluster: the id of the federation whose backups count. Without it, backups of two are an error.
    func newest(ofCluster cluster: String? = nil) async throws -> (manifest: BackupManifest, file: [UInt8])? {
        let reader = cluster.map { BackupOwner(cluster: $0) }
        guard let newest = try newest(in: await catalog(), for: reader, upTo: nil) else { return nil }
        return try await manifest(newest.id)
    }

    /// The generation of a restore from a backup at this location.
    package func nextGeneration(after chosen: BackupManifest) async throws -> UInt64 {
        try await catalog(latest: Self.maximumManifests).nextGeneration(after: chosen)
    }

    /// Says on standard error what it passes over.
    func newest(in all: BackupCatalog, for reader: BackupOwner?, upTo bound: Int64?) throws -> BackupSummary? {
        let own = reader.map(all.readable(by:)) ?? all.withoutCopies
        if own.backups.count < all.backups.count {
            let foreign = (all.backups.count - own.backups.count).counted("backup belongs", "backups belong")
            Console.complain("warning: \(location): \(foreign) to another federation, and will be skipped")
        }
        do throws(BackupError) {
            let newest = try own.newest(upTo: bound, now: Self.now)
            if let first = own.damaged.first {
                Console.complain(
                    "warning: \(own.damaged.count.counted("damaged manifest is", "damaged manifests are")) skipped "
                        + "because of the date; the first is \(first.id)")
            }
            return newest
        } catch {
            throw CommandFailure("\(location): \(error)")
        }
    }

    private enum Reading: Sendable {
        case whole(BackupSummary)
        case damaged(BackupCatalog.Damage)
        /// Pruned since it was listed.
        case gone
    }

    private func read(_ id: String, size: Int) async throws -> Reading {
        let stored: [UInt8]?
        do {
            stored = size <= Self.manifestLimit ? try await file(ofManifest: id) : []
        } catch let error as ObjectStoreError {
            // One file on a bad sector or in an archive tier must not keep all other backups from being used.
            let isOfThisFile = location.isDirectory || error.isDenial || error.code == "InvalidObjectState"
            guard isOfThisFile else { throw error }
            return .damaged(BackupCatalog.Damage(id: id, problem: error.description, file: []))
        }
        guard let file = stored else { return .gone }
        do throws(BackupError) {
            return .whole(BackupSummary(try parse(file, as: id)))
        } catch {
            return .damaged(BackupCatalog.Damage(id: id, problem: error.description, file: file))
        }
    }

    private func parse(_ file: [UInt8], as id: String) throws(BackupError) -> BackupManifest {
        let manifest = try BackupManifest(file: file)
        guard manifest.id == id, manifest.placement == placement else {
            throw BackupError("the manifest belongs to another backup")
        }
        return manifest
    }

    // MARK: - Chunks

    /// Nil where the chunk is missing or is not what its name says.
    func chunk(_ name: String) async throws -> [UInt8]? {
        try await store.get(path(ofChunk: name), limit: BackupCipher.chunkLimit)
            .flatMap { BackupCipher.name(of: $0) == name ? $0 : nil }
    }

    /// Those of the chunks that are missing or damaged, sorted.
    package func lacking(_ names: [String]) async throws -> [String] {
        var lacking: [String] = []
        try await Self.forEach(names) {
            try await chunk($0) == nil ? $0 : nil
        } take: { name in
            if let name { lacking.append(name) }
        }
        return lacking.sorted()
    }

    /// The sizes of all listed chunks, by name. Other files are left out.
    func chunkSizes() async throws -> [String: Int] {
        let folder = path(ofChunk: "")
        var sizes: [String: Int] = [:]
        for object in try await store.list(prefix: folder) {
            let name = String(object.name.dropFirst(folder.count))
            if name.utf8.count == 64, name.allSatisfy({ $0.isASCII && $0.isHexDigit }) { sizes[name] = object.size }
        }
        return sizes
    }

    // MARK: - Access

    /// Reads several items at a time, and hands over each result as it comes.
    static func forEach<Item: Sendable, Value: Sendable>(
        _ items: [Item], read: @escaping @Sendable (Item) async throws -> Value, take: (Value) -> Void
    ) async throws {
        try await withThrowingTaskGroup(of: Value.self) { group in
            for (place, item) in items.enumerated() {
                if place >= readers, let value = try await group.next() { take(value) }
                group.addTask { try await read(item) }
            }
            for try await value in group { take(value) }
        }
    }

    /// Runs the body with the store of a location, and ends its connections.
    package static func using<Result>(
        _ location: ObjectLocation, placement: String, _ body: (BackupArchive) async throws -> Result
    ) async throws -> Result {
        let store = try LastingFailure.wrapping { try location.open() }
        return try await BackupArchive(store: store, location: location, placement: placement).closing(after: body)
    }

    /// As `using`, for the location of the custodians' shares.
    package static func usingShares<Result>(
        _ location: ObjectLocation, placement: String, _ body: (BackupArchive) async throws -> Result
    ) async throws -> Result {
        let store = try LastingFailure.wrapping { try location.open(for: .shares) }
        return try await BackupArchive(store: store, location: location, placement: placement).closing(after: body)
    }

    private func closing<Result>(after body: (BackupArchive) async throws -> Result) async throws -> Result {
        do {
            let result = try await body(self)
            await store.close()
            return result
        } catch {
            await store.close()
            throw error
        }
    }
}

extension ObjectStoreError {
    /// Whether the caller lacks the right to do this.
    package var isDenial: Bool {
        code == "AccessDenied" || status == 403 || description.contains(SystemError.phrase(for: EACCES))
    }

    /// Whether Object Lock, a legal hold or a bucket's retention policy protects the object. Amazon S3 says that with
    /// the code of a missing right, so the server's message decides.
    package var isLock: Bool {
        guard let code else { return false }
        let answer = description.ranges(of: code).first.map { description[$0.lowerBound...] } ?? ""
        let words = ["object lock", "objectlocked", "worm", "retention", "legal hold"]
        return code == "InvalidRequest" || words.contains { answer.lowercased().contains($0) }
    }
}
