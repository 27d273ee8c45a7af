import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import Compliance
import FoundationEssentials
import ObjectStorage
import SwiftProtobuf

/// The commands of `claviger backup` that change or show what the nodes know of backups.
extension BackupCommand {
    struct Custodians: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Sets the custodians who together can open future backups.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Option(
            help: ArgumentHelp(
                "A custodian's SPIFFE ID and public key. Repeat the option for each custodian.", valueName: "uri=file"))
        var custodian: [NamedValue]

        @Option(
            help: ArgumentHelp("How many custodians are required to open a backup. The minimum is 2.", valueName: "m"))
        var required: UInt32

        func run() async throws {
            let members = try custodian.map { member in
                try Claviger_V1_BackupCustodian.with {
                    $0.principal = member.name
                    $0.publicKey = Data(try CustodianKey.publicKey(path: member.value))
                }
            }
            await federation.warnOfOutsiders(amongCustodians: members, in: placement.name)
            let before = try? await federation.use {
                try await $0.backupSettings(of: placement.name, .describeBackups) { _ in }
            }
            try await federation.showBackups(of: placement.name, .setCustodians) {
                $0.custodians = members
                $0.threshold = required
            }
            let former = before?.custodians.filter { old in !members.contains { $0.publicKey == old.publicKey } }
            [RemainderRow].after(.custodians(former?.map(\.principal))).warn()
        }
    }

    struct Destination: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Declares the jurisdictions of a location and of everything below it. You sign for the declaration.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Argument(help: .location("The location"), transform: ObjectLocation.init(argument:))
        var location: ObjectLocation

        @Option(
            help: ArgumentHelp(
                "A jurisdiction that applies to the location. Repeat the option for each of them.", valueName: "tag"))
        var jurisdiction: [String] = []

        @Flag(help: "Withdraws the declaration.")
        var remove = false

        func validate() throws {
            guard remove || !jurisdiction.isEmpty else {
                throw ValidationError("--jurisdiction or --remove is required")
            }
        }

        func run() async throws {
            try await federation.showBackups(of: placement.name, .setDestination) {
                $0.location = location.description
                $0.jurisdictions = remove ? [] : jurisdiction
            }
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Shows the custodians, the destinations, the issued shares, and what custodians have reported "
                + "about them.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        func run() async throws { try await federation.showBackups(of: placement.name, .describeBackups) { _ in } }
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
