import Administration
import ArgumentParser
import BackupJobs
import NIOCore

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

        @OptionGroup var options: CustodianOptions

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
            let (key, secret) = try CustodianKey.privateKey(path: self.key, passphraseFile: passphrase.file)
            let epochs = try await options.jobs.release(
                with: key, secret: secret, to: node, into: out, timeout: .seconds(Int64(options.federation.timeout)))
            try options.federation.output.item(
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

        @OptionGroup var options: CustodianOptions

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
            try await job.recording(.wipe, of: options.placement.name) {
                let outcome = try await wipe()
                try options.federation.output.item(outcome, text: outcome.text)
                try CustodianCommand.fail(for: outcome.problems)
            }
        }

        private func wipe() async throws -> ShareWiper.Outcome {
            let keys = try key.map { try CustodianKey(path: $0, passphraseFile: passphrase.file) }
            return try await options.jobs.wipe(
                formerKeys: keys, alsoAbsent: alsoAbsent, alsoUnlisted: alsoUnlisted, lost: lost)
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
            let epochs = try await federation.use {
                try await $0.attestWipes(ofCustodian: custodian, in: placement.name)
            }
            try federation.output.item(["confirmed": epochs], text: "wipes attested: \(epochs.count)")
        }
    }
}
