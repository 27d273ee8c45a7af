import Administration
import ArgumentParser
import Backup
import BackupJobs
import Bytes
import ClientAPI
import Files
import FoundationEssentials
import KeyCrypto
import NIOCore
import ObjectStorage
import ProgramSupport
import SwiftProtobuf

/// `claviger custodian`
struct CustodianCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "custodian",
        abstract: "Provides the commands for custodians, who keep the shares that open backups.",
        subcommands: [Keygen.self, ChangePassphrase.self, Prove.self, Release.self, Wipe.self, AttestWipe.self])

    /// Throws if there are problems, with one on each line.
    static func fail(for problems: [String]) throws {
        guard problems.isEmpty else { throw CommandFailure(problems.joined(separator: "\n")) }
    }

    struct Release: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Encrypts this custodian's shares for one node, so that the node can restore a backup.",
            discussion: "Only that node can use the file. Remove the file after the restore.")

        @OptionGroup var custodian: CustodianOptions

        @Option(help: ArgumentHelp("The custodian's private key.", valueName: "file"))
        var key: String

        @OptionGroup var passphrase: PassphraseOption

        @Option(help: ArgumentHelp("The node that performs the restore.", valueName: "name"))
        var node: String

        @Option(
            help: ArgumentHelp(
                "The file for the released shares. An existing file is not overwritten.", valueName: "file"))
        var out: String

        func run() async throws {
            let placement = custodian.placement.name
            let (key, secret) = try CustodianKey.privateKey(path: self.key, passphraseFile: passphrase.file)
            let files = try await custodian.withShares { try await $0.files(of: key.fingerprint, openedBy: secret) }
            for file in files where file.share == nil {
                Console.complain("warning: \(file.complaint); the file is skipped")
            }
            guard files.contains(where: { $0.share != nil }) else { throw CommandFailure(custodian.noShareForKey) }
            let (shares, target) = try await custodian.federation.use { client in
                let federation = try await client.describeFederation()
                let shares = files.without(federationsOtherThan: try federation.knownClusterID()).compactMap(\.share)
                guard !shares.isEmpty else {
                    throw CommandFailure(
                        "\(custodian.shares): all shares for this key belong to a federation other than "
                            + "\(federation.clusterID); check --shares, and the field 'cluster' in the topology file")
                }
                guard let region = federation.nodes.first(where: { $0.name == node })?.region,
                    let laws = federation.regions.first(where: { $0.name == region })?.jurisdictions
                else { throw CommandFailure("there is no node '\(node)'") }
                if let share = shares.first(where: { !laws.allSatisfy($0.label.jurisdictions.contains) }) {
                    throw CommandFailure(
                        "node \(node) is in region \(region), outside "
                            + share.label.jurisdictions.joined(separator: ", ")
                    )
                }
                let request = Claviger_V1_BackupSettingsRequest.with { $0.placement = placement }
                let answer: Claviger_V1_ReleaseKey = try await client.call(
                    .getReleaseKey, request, node: node, placement: placement,
                    timeout: .seconds(Int64(custodian.federation.timeout)))
                return (shares, Array(answer.publicKey))
            }
            let lines = try shares.flatMap { try $0.released(by: secret, to: target).file() }
            try PrivateFile.write(String(decoding: lines, as: UTF8.self), to: out)
            let epochs = shares.map(\.label.epoch.number).sorted()
            try custodian.federation.output.item(
                ["epochs": epochs], text: "\(out): shares of \(epochs.count.counted("epoch key")), for node \(node)")
        }
    }

    struct Wipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Wipes this custodian's shares that are due, and confirms the wipe to the placement.",
            discussion: """
                The shares of the newest backup are always kept, regardless of its age. The command requires no key. \
                It exits with 1 if a share that is not yet due is missing or damaged.
                """)

        @OptionGroup var custodian: CustodianOptions

        @Option(
            help: ArgumentHelp(
                "A former public key of the custodian, which the placement no longer lists. Repeat the option for each "
                    + "key.",
                valueName: "file")
        )
        var key: [String] = []

        @OptionGroup var passphrase: PassphraseOption

        @Flag(help: "Also confirms the wipe of shares that are not at the location, because they were wiped elsewhere.")
        var alsoAbsent = false

        @Flag(
            help: ArgumentHelp(
                "Also wipes this federation's shares that the placement does not list, when the date in them has "
                    + "passed.")
        )
        var alsoUnlisted = false

        @Option(
            help: ArgumentHelp(
                "Confirms the wipe of this epoch's share, which was lost before it was due.", valueName: "epoch"))
        var lost: [UInt32] = []

        @OptionGroup var job: JobMetrics

        func run() async throws {
            try await job.recording(.wipe, of: custodian.placement.name) {
                let outcome = try await wipe()
                try custodian.federation.output.item(outcome, text: outcome.text)
                try CustodianCommand.fail(for: outcome.problems)
            }
        }

        private func wipe() async throws -> ShareWiper.Outcome {
            let keys = try key.map { try CustodianKey(path: $0, passphraseFile: passphrase.file) }
            let principal = try custodian.principal()
            return try await custodian.federation.use { client in
                try await custodian.withShares { location in
                    let shares = try await CustodianShares(of: principal, keys: keys, at: location, client: client)
                    let wiper = ShareWiper(
                        shares: shares, location: location, ledger: client, alsoAbsent: alsoAbsent,
                        alsoUnlisted: alsoUnlisted, lost: lost)
                    return try await wiper.run()
                }
            }
        }
    }

    struct AttestWipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Attests that the due shares of a custodian are destroyed, if that custodian cannot confirm the wipe.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Argument(help: ArgumentHelp("The custodian's SPIFFE ID.", valueName: "uri"))
        var custodian: String

        func run() async throws {
            let epochs = try await federation.use { client in
                let schedule = ShareSchedule(try await client.backupSettings(of: placement.name))
                let held = schedule.entries.filter { $0.heldBy.contains(custodian) }
                if held.isEmpty {
                    Console.complain(
                        "warning: \(custodian) holds no share: compare the name with `claviger backup status "
                            + "\(placement.name)`")
                }
                let due = held.filter { schedule.isDue($0) }
                for entry in due {
                    _ = try await client.backupSettings(of: placement.name, .confirmShareWipe) {
                        $0.checkValue = Data(Hexadecimal.decode(entry.checkValue) ?? [])
                        $0.custodian = custodian
                    }
                }
                return due.map(\.epoch)
            }
            try federation.output.item(["confirmed": epochs], text: "wipes attested: \(epochs.count)")
        }
    }
}
