import ArgumentParser
import Backup
import ObjectStorage
import Sovereignty

/// The backups of one placement at one location.
struct BackupArchive {
    let store: any ObjectStore
    let location: ObjectLocation
    let placement: String

    private var manifests: String { "\(placement)/manifests/" }

    /// The names of the backups, the oldest first.
    func ids() async throws -> [String] {
        try await store.list(prefix: manifests).map { String($0.name.dropFirst(manifests.count)) }
            .filter {
                $0.utf8.count == 19 && $0.hasSuffix("Z") && $0.allSatisfy { $0.isASCII && ($0.isNumber || $0.isLetter) }
            }
    }

    /// A manifest with the bytes of its file.
    func manifest(_ id: String) async throws -> (manifest: BackupManifest, file: [UInt8]) {
        guard let file = try await store.get(manifests + id, limit: BackupManifest.sizeLimit + 65) else {
            throw CommandFailure("\(location): there is no backup \(id) of placement \(placement)")
        }
        do throws(BackupError) {
            let manifest = try BackupManifest(file: file)
            guard manifest.id == id, manifest.placement == placement else {
                throw BackupError("the manifest is that of another backup")
            }
            return (manifest, file)
        } catch {
            throw CommandFailure("backup \(id): \(error)")
        }
    }

    func put(manifest file: [UInt8], as id: String) async throws { try await store.put(file, as: manifests + id) }

    /// Nil where the chunk is missing or is not what its name says.
    func chunk(_ name: String) async throws -> [UInt8]? {
        try await store.get("\(placement)/chunks/\(name)", limit: BackupCipher.chunkLimit)
            .flatMap { BackupCipher.name(of: $0) == name ? $0 : nil }
    }

    func put(chunk: [UInt8], as name: String) async throws {
        try await store.put(chunk, as: "\(placement)/chunks/\(name)")
    }

    /// Runs the body with the store of a location, and ends its connections.
    static func using<Result>(
        _ location: ObjectLocation, placement: String, _ body: (BackupArchive) async throws -> Result
    ) async throws -> Result {
        let store = try location.open()
        do {
            let result = try await body(BackupArchive(store: store, location: location, placement: placement))
            await store.close()
            return result
        } catch {
            await store.close()
            throw error
        }
    }
}

/// Which backup a command reads.
struct BackupChoice: ParsableArguments {
    @OptionGroup var source: BackupSource

    @Option(help: ArgumentHelp("The backup, as `backup list` names it; the newest if absent.", valueName: "id"))
    var backup: String?

    @Option(help: ArgumentHelp("The newest backup up to this time, as 2031-05-01T12:00:00Z.", valueName: "time"))
    var at: DateArgument?

    func validate() throws {
        guard backup == nil || at == nil else { throw ValidationError("give at most one of --backup and --at") }
    }

    /// A damaged newest backup is an error, and no reason to take an older one unasked.
    func choose(in archive: BackupArchive) async throws -> (manifest: BackupManifest, file: [UInt8], later: [String]) {
        var bound = BackupManifest()
        bound.time = max(0, (at?.milliseconds ?? 0) + 999)
        let ids = try await archive.ids()
        guard let id = ids.last(where: { backup?.uppercased() ?? $0 == $0 && (at == nil || $0 <= bound.id) }) else {
            let wanted = backup == nil && at == nil ? "backup" : "such backup"
            throw CommandFailure("\(archive.location): there is no \(wanted) of placement \(archive.placement)")
        }
        let (manifest, file) = try await archive.manifest(id)
        return (manifest, file, ids.filter { $0 > id })
    }
}

/// Where a command finds backups.
struct BackupSource: ParsableArguments {
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("Where the backups are"), transform: ObjectLocation.init(argument:))
    var from: ObjectLocation

    func use<Result>(_ body: (BackupArchive) async throws -> Result) async throws -> Result {
        try await BackupArchive.using(from, placement: placement.name, body)
    }
}

/// A placement whose name becomes a part of paths.
struct BackupPlacement: ParsableArguments {
    @Argument(help: ArgumentHelp("The placement.", valueName: "placement"))
    var name: String

    func validate() throws {
        guard NameRules.isName(name) else { throw ValidationError("a placement's name is of a-z, 0-9 and '-'") }
    }
}

extension ObjectLocation {
    init(argument: String) throws {
        do { try self.init(parsing: argument) } catch { throw ValidationError(error.description) }
    }
}

extension ArgumentHelp {
    static func location(_ what: String) -> ArgumentHelp {
        ArgumentHelp("\(what): a directory, or s3://BUCKET/PREFIX?endpoint=URL&region=NAME.", valueName: "location")
    }
}
