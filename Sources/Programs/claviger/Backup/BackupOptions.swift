import Administration
import ArgumentParser
import Backup
import Files
import ObjectStorage
import Sovereignty

/// Which backup a command reads.
struct BackupChoice: ParsableArguments {
    @OptionGroup var source: BackupSource

    @Option(
        help: ArgumentHelp(
            "The backup's name, as `backup list` shows it. The default is the newest backup.", valueName: "id"))
    var backup: String?

    @Option(
        help: ArgumentHelp(
            "Selects the newest backup up to this time, such as 2031-05-01T12:00:00Z.", valueName: "time"),
        transform: MomentArgument.parse)
    var at: MomentArgument?

    func validate() throws {
        guard backup == nil || at == nil else { throw ValidationError("specify at most one of --backup and --at") }
    }

    /// The newest is the one that is furthest in history. Where that cannot be told, only `--backup` chooses.
    ///
    /// - Parameter cluster: the id of the federation whose backups count. Without it, backups of two are an error.
    /// - Returns: also the backups that are later, or may be.
    func choose(
        in archive: BackupArchive, ofCluster cluster: String? = nil
    ) async throws -> (manifest: BackupManifest, file: [UInt8], later: [String]) {
        if let id = backup?.uppercased() {
            let (manifest, file) = try await archive.manifest(id)
            let others = try await archive.catalog(latest: BackupArchive.maximumManifests)
            let all = others.backups.filter { $0.id != id } + [BackupSummary(manifest)]
            return (manifest, file, BackupCatalog(all, damaged: others.damaged).ids(after: id))
        }
        let catalog = try await archive.catalog()
        let bound = at.map { max(0, $0.end) }
        guard let newest = try archive.newest(in: catalog, ofCluster: cluster, upTo: bound) else {
            let wanted = at == nil ? "backup" : "such backup"
            throw archive.location.lacks("\(wanted) of placement \(archive.placement)")
        }
        let (manifest, file) = try await archive.manifest(newest.id)
        return (manifest, file, at == nil ? [] : catalog.ids(after: newest.id))
    }
}

/// Where a command finds backups.
struct BackupSource: ParsableArguments {
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("The location of the backups"), transform: ObjectLocation.init(argument:))
    var from: ObjectLocation

    func use<Result>(_ body: (BackupArchive) async throws -> Result) async throws -> Result {
        try await BackupArchive.using(from, placement: placement.name, body)
    }
}

/// A placement whose name becomes a part of paths.
struct BackupPlacement: ParsableArguments {
    @Argument(help: ArgumentHelp("The name of the placement.", valueName: "placement"))
    var name: String

    func validate() throws {
        guard NameRules.isName(name) else {
            throw ValidationError("a placement's name may contain only a-z, 0-9 and '-'")
        }
    }
}

extension ObjectLocation {
    init(argument: String) throws {
        do { try self.init(parsing: argument) } catch { throw ValidationError(error.description) }
    }

    /// Nil unless the location is a directory of this machine that is not there, which lists as an empty one.
    var absence: String? {
        guard let localPath, !TextFile.exists(localPath) else { return nil }
        return "the directory \(localPath) does not exist; check the path"
    }

    /// The failure of a command that has not found `wanted` here.
    func lacks(_ wanted: String) -> CommandFailure {
        CommandFailure("\(self): there is no \(wanted)" + (absence.map { ": \($0)" } ?? ""))
    }

    /// Whether neither location is the other, or lies below it.
    func isApart(from other: ObjectLocation) -> Bool { !contains(other) && !other.contains(self) }
}

extension ArgumentHelp {
    static func location(_ what: String) -> ArgumentHelp {
        ArgumentHelp("\(what): a directory, or s3://BUCKET/PREFIX?endpoint=URL&region=NAME.", valueName: "location")
    }
}
