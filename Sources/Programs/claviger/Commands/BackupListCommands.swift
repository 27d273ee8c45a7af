import Administration
import ArgumentParser
import Backup
import BackupJobs
import ProgramSupport

/// The commands of `claviger backup` that read a location and ask no node.
extension BackupCommand {
    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Lists the backups at a location in the order of their history, with the newest last. Contacts no node."
        )

        private struct Row: Encodable {
            let backup: String
            @Nullable var time: String?
            @Nullable var keys: Int?
            var epochs: [UInt32] = []
            @Nullable var cluster: String?
            @Nullable var generation: UInt64?
            @Nullable var term: UInt64?
            @Nullable var index: UInt64?
            @Nullable var problem: String?
            /// `other` beside the history of the newest backup, and `copy` for a backup of a copy.
            @Nullable var branch: String?

            init(_ summary: BackupSummary, isOfOtherBranch: Bool) {
                let ownBranch: String? = isOfOtherBranch ? "other" : nil
                branch = summary.owner.copy == nil ? ownBranch : "copy"
                backup = summary.id
                time = Timestamp.text(summary.time)
                keys = summary.keys
                epochs = summary.epochs.map(\.number)
                cluster = summary.cluster
                generation = summary.generation
                term = summary.term
                index = summary.index
            }

            init(_ damage: BackupCatalog.Damage) {
                backup = damage.id
                problem = "backup \(damage.id): \(damage.problem)"
            }
        }

        @OptionGroup var federation: FederationOptions
        @OptionGroup var source: BackupSource

        func run() async throws {
            let catalog = try await source.use { try await $0.catalog() }
            if let absence = source.from.absence {
                Console.complain("warning: \(absence)")
            } else if catalog.backups.isEmpty, catalog.damaged.isEmpty {
                Console.complain("warning: \(source.from) has no backup of placement \(source.placement.name)")
            }
            let number = { @Sendable (value: UInt64?) in value.map { "\($0)" } ?? "-" }
            var columns: [Column<Row>] = [
                Column("backup") { $0.backup }, Column("time") { $0.time ?? "-" },
                Column("keys") { $0.keys.map { "\($0)" } ?? "-" },
                Column("epochs") { $0.epochs.map { "\($0)" }.joined(separator: ",").unlessEmpty ?? "-" },
                Column("generation") { number($0.generation) }, Column("term") { number($0.term) },
                Column("index") { number($0.index) },
            ]
            if catalog.clusters.count > 1 { columns.append(Column("cluster") { $0.cluster ?? "-" }) }
            columns.append(Column("problem") { $0.problem ?? "" })
            columns.append(Column("branch") { $0.branch ?? "" })
            let others = catalog.idsOfOtherBranches
            let rows = catalog.backups.map { Row($0, isOfOtherBranch: others.contains($0.id)) }
            try federation.output.list(catalog.damaged.map { Row($0) } + rows, columns)
            do throws(BackupError) {
                _ = try catalog.withoutCopies.newest(now: BackupArchive.now)
            } catch {
                Console.complain("warning: \(source.from): \(error)")
            }
        }
    }

    struct Verify: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks that every file of a backup is intact, and that enough shares exist. Contacts no node.",
            discussion: "To check that the keys in the backup can be decrypted, use `claviger drill restore`.")

        private struct Result: Encodable {
            let backup: String
            let sharesChecked: Bool
            @Nullable var shares: Int?
        }

        @OptionGroup var federation: FederationOptions
        @OptionGroup var choice: BackupChoice
        @OptionGroup var shareOptions: ShareCheckOptions

        func run() async throws {
            let manifest = try await choice.source.use { archive in
                let manifest = try await archive.choose(choice.selection).manifest
                try await archive.checkChunks(of: manifest)
                return manifest
            }
            let shares = try await shareOptions.check.run(for: manifest)
            try federation.output.item(
                Result(backup: manifest.id, sharesChecked: shares.found != nil, shares: shares.found),
                text: "backup \(manifest.id): \(manifest.intactChunks); \(shares.text)")
        }
    }
}
