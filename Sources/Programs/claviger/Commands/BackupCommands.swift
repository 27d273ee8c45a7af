import ArgumentParser
import Backup
import Bytes
import ClientAPI
import FoundationEssentials
import ObjectStorage
import SwiftProtobuf

/// `claviger backup`
struct BackupCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Makes and checks the backups of a placement.",
        subcommands: [
            Custodians.self, Destination.self, Status.self, Create.self, Scheduled.self, List.self, Verify.self,
        ])

    struct Custodians: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Names who can open later backups together.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Option(help: ArgumentHelp("A SPIFFE ID and its public key, repeated for each.", valueName: "uri=file"))
        var custodian: [NamedValue]

        @Option(help: ArgumentHelp("How many of them open a backup; two or more.", valueName: "m"))
        var required: UInt32

        func run() async throws {
            let members = try custodian.map { member in
                try Claviger_V1_BackupCustodian.with {
                    ($0.principal, $0.publicKey) = (member.name, Data(try CustodianKey.publicKey(path: member.value)))
                }
            }
            try await federation.showBackups(of: placement.name, .setCustodians) {
                ($0.custodians, $0.threshold) = (members, required)
            }
        }
    }

    struct Destination: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Signs for the jurisdiction of a location, and of all below it.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Argument(help: .location("The place"), transform: ObjectLocation.init(argument:))
        var location: ObjectLocation

        @Option(help: ArgumentHelp("A law that has power over it, repeated for each.", valueName: "tag"))
        var jurisdiction: [String] = []

        @Flag(help: "Takes the signature back.")
        var remove = false

        func validate() throws {
            guard remove || !jurisdiction.isEmpty else { throw ValidationError("--jurisdiction or --remove is needed") }
        }

        func run() async throws {
            try await federation.showBackups(of: placement.name, .setDestination) {
                ($0.location, $0.jurisdictions) = (location.description, remove ? [] : jurisdiction)
            }
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Shows custodians, destinations, and the shares that are out.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        func run() async throws { try await federation.showBackups(of: placement.name, .describeBackups) { _ in } }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes a backup: what the location does not have yet, and the custodians' shares.")

        @OptionGroup var target: BackupTarget

        func run() async throws { try await target.create(interval: 0) }
    }

    struct Scheduled: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "schedule", abstract: "Writes a backup now and again and again, until it is stopped.")

        @OptionGroup var target: BackupTarget

        @Option(help: ArgumentHelp("The time between two, as 1h. Nodes complain when it is missed.", valueName: "time"))
        var every: PeriodArgument

        func validate() throws { try Schedule.check(every) }

        func run() async throws {
            try await Schedule.run(every: every) { try await target.create(interval: every.milliseconds) }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Lists the backups at a location. Asks no node.")

        private struct Row: Encodable {
            let backup: String
            @Nullable var time: String?
            @Nullable var keys: Int?
            var epochs: [UInt32] = []
            @Nullable var problem: String?
        }

        @OptionGroup var federation: FederationOptions
        @OptionGroup var source: BackupSource

        func run() async throws {
            let rows = try await source.use { archive in
                var rows: [Row] = []
                for id in try await archive.ids() {
                    do {
                        let found = try await archive.manifest(id).manifest
                        rows.append(
                            Row(
                                backup: id, time: Timestamp.text(found.time), keys: found.keys,
                                epochs: found.epochs.map(\.number)))
                    } catch let failure as CommandFailure {
                        rows.append(Row(backup: id, problem: failure.description))
                    }
                }
                return rows
            }
            try federation.output.list(
                rows,
                [
                    Column("backup") { $0.backup }, Column("time") { $0.time ?? "-" },
                    Column("keys") { $0.keys.map { "\($0)" } ?? "-" },
                    Column("epochs") { $0.epochs.map { "\($0)" }.joined(separator: ",") },
                    Column("problem") { $0.problem ?? "" },
                ])
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks that every file of a backup is there and undamaged. Asks no node.",
            discussion: "That the keys in it open is shown by `claviger drill restore`.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var choice: BackupChoice

        func run() async throws {
            let manifest = try await choice.source.use { archive in
                let manifest = try await choice.choose(in: archive).manifest
                var bad: [String] = []
                for name in manifest.chunks where try await archive.chunk(name) == nil { bad.append(name) }
                if let first = bad.first {
                    throw CommandFailure(
                        "backup \(manifest.id): \(bad.count) of \(manifest.chunks.count) chunks are missing or "
                            + "damaged, the first is \(first)")
                }
                return manifest
            }
            try federation.output.item(
                ["backup": manifest.id], text: "backup \(manifest.id): all \(manifest.chunks.count) chunks are whole")
        }
    }
}

/// Where a backup and its shares go.
struct BackupTarget: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("Where the backup goes"), transform: ObjectLocation.init(argument:))
    var to: ObjectLocation

    @Option(help: .location("Where the custodians' shares go"), transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation

    func validate() throws {
        guard !to.contains(shares), !shares.contains(to) else {
            throw ValidationError("--shares must be apart from --to: shares are wiped, and copies of backups are not")
        }
    }

    func create(interval: Int64) async throws {
        let written = try await federation.use { client in
            try await BackupArchive.using(to, placement: placement.name) { archive in
                try await BackupArchive.using(shares, placement: placement.name) {
                    try await BackupTransfer(client, archive, options: federation).create(
                        shares: $0, interval: interval)
                }
            }
        }
        try federation.output.item(written, text: written.text)
    }
}

extension FederationOptions {
    /// Makes a call that returns the settings of backups, and prints them.
    fileprivate func showBackups(
        of placement: String, _ method: BackupMethod, _ fill: (inout Claviger_V1_BackupSettingsRequest) -> Void
    ) async throws {
        let row = BackupStatusRow(try await use { try await $0.backupSettings(of: placement, method, fill) })
        try output.item(row, text: row.text)
    }
}

private struct BackupStatusRow: Encodable {
    struct Destination: Encodable {
        let location: String
        let jurisdictions: [String]
        let signedBy: String
    }

    struct Shares: Encodable {
        let epoch: UInt32
        @Nullable var wipeAfter: String?
        let heldBy: [String]
    }

    let required: UInt32
    let custodians: [[String: String]]
    let destinations: [Destination]
    @Nullable var lastBackup: String?
    @Nullable var interval: String?
    let shares: [Shares]

    init(_ settings: Claviger_V1_BackupSettings) {
        required = settings.threshold
        custodians = settings.custodians.map {
            ["principal": $0.principal, "fingerprint": BackupCipher.name(of: Array($0.publicKey))]
        }
        destinations = settings.destinations.map {
            Destination(location: $0.location, jurisdictions: $0.jurisdictions, signedBy: $0.signedBy)
        }
        shares = settings.escrows.map {
            Shares(epoch: $0.epoch, wipeAfter: Timestamp.text($0.wipeAfter), heldBy: $0.heldBy)
        }
        lastBackup = Timestamp.text(settings.lastBackup)
        interval = settings.intervalMs > 0 ? PeriodArgument(settings.intervalMs).description : nil
    }

    var text: String {
        let tables = [
            (["custodian", "fingerprint"], custodians.map { [$0["principal"] ?? "", $0["fingerprint"] ?? ""] }),
            (
                ["destination", "under", "signed by"],
                destinations.map { [$0.location, $0.jurisdictions.joined(separator: ","), $0.signedBy] }
            ),
            (
                ["epoch", "wipe after", "shares held by"],
                shares.map { ["\($0.epoch)", $0.wipeAfter ?? "-", $0.heldBy.joined(separator: ",")] }
            ),
        ]
        let head = """
            custodians   \(custodians.isEmpty ? "none" : "\(required) of \(custodians.count)")
            last backup  \(lastBackup ?? "none")\(interval.map { ", scheduled every \($0)" } ?? "")
            """
        return ([head] + tables.filter { !$0.1.isEmpty }.map { Output.table($0.0, $0.1) }).joined(separator: "\n\n")
    }
}
