import Administration
import ArgumentParser
import BackupJobs
import NIOCore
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

    var selection: BackupSelection {
        if let backup { return .named(backup) }
        return at.map { .newestUpTo($0.end) } ?? .newest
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

/// Where a command looks for the shares of a backup.
struct ShareCheckOptions: ParsableArguments {
    @Option(
        help: .location("The location of the shares (default: the directory on this host that the backup names)"),
        transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation?

    @Flag(help: "Skips the check of the shares, for example if this machine cannot reach them.")
    var skipShares = false

    func validate() throws {
        guard shares == nil || !skipShares else {
            throw ValidationError("specify at most one of --shares and --skip-shares")
        }
    }

    var check: ShareCheck { ShareCheck(at: shares, isSkipped: skipShares) }
}

/// Exports of audit logs, which outlive the nodes and so can say what is lost with them.
struct AuditFiles: ParsableArguments {
    @Option(help: ArgumentHelp("A file of JSON lines from `audit export`. Can be repeated.", valueName: "file"))
    var audit: [String] = []
}

extension FederationOptions {
    /// How long one call of a backup or a restore may take.
    var transferTimeout: TimeAmount { .seconds(Int64(seconds ?? 120)) }
}

extension Schedule {
    /// Refuses a value of `--every` that no schedule can have.
    static func check(_ period: PeriodArgument?) throws {
        guard period.map({ intervals.contains($0.milliseconds) }) ?? true else {
            throw ValidationError("--every: the interval must be from 1m to 366d")
        }
    }
}

extension ValidationError: LastingError {}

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
