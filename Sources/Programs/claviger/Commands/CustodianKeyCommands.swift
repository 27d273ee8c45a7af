import Administration
import ArgumentParser
import Backup
import BackupJobs
import ClientAPI
import Files
import FoundationEssentials
import Glibc
import KeyCrypto
import ObjectStorage
import ProgramSupport

extension CustodianCommand {
    struct Keygen: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Generates a custodian's key on this machine.")

        @OptionGroup var key: KeyPairFile

        @Flag(help: "Encrypts the key with a passphrase that you type at the terminal.")
        var askPassphrase = false

        @Option(help: ArgumentHelp("Encrypts the key with the passphrase in this file.", valueName: "file"))
        var passphraseFile: String?

        func validate() throws {
            guard !askPassphrase || passphraseFile == nil else {
                throw ValidationError("specify at most one of --ask-passphrase and --passphrase-file")
            }
        }

        func run() throws {
            guard askPassphrase || passphraseFile != nil else { return try key.generate() }
            let passphrase = try Passphrase.new(for: key.file.text, file: passphraseFile, option: "--passphrase-file")
            try key.generate(passphrase: passphrase)
        }
    }

    struct ChangePassphrase: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "passphrase", abstract: "Adds, changes or removes the passphrase of a custodian's key.",
            discussion: "The key itself does not change. Copies of the key file keep their old passphrase.")

        @OptionGroup var global: GlobalOptions

        @Argument(help: ArgumentHelp("The private key.", valueName: "file"))
        var key: RequiredName

        @OptionGroup var passphrase: PassphraseOption

        @Option(
            help: ArgumentHelp("A file with the new passphrase. The default is to prompt for it.", valueName: "file"))
        var newPassphraseFile: String?

        @Flag(help: "Removes the passphrase from the key.")
        var remove = false

        func validate() throws {
            guard !remove || newPassphraseFile == nil else {
                throw ValidationError("specify at most one of --remove and --new-passphrase-file")
            }
        }

        func run() throws {
            let secret = try CustodianKey.privateKey(path: key.text, passphraseFile: passphrase.file).secret
            let path = try replaceablePath()
            var new: SharedSecret?
            if !remove {
                new = try Passphrase.new(for: key.text, file: newPassphraseFile, option: "--new-passphrase-file")
            }
            try SecretFile.replaceAndOverwrite(path, with: Array(try KeyPairFile.pem(of: secret, passphrase: new).utf8))
            try Output(global.output).item(
                ["key": key.text], text: "\(key.text) has \(remove ? "no" : "the new") passphrase")
        }

        /// Follows links: replacing a link would leave the key behind it as it was.
        private func replaceablePath() throws -> String {
            let resolved = realpath(key.text, nil)
            defer { free(resolved) }
            let path = resolved.map { String(cString: $0) } ?? ""
            let attributes = try? FileManager.default.attributesOfItem(atPath: path)
            guard attributes?[.type] as? FileAttributeType == .typeRegular else {
                throw CommandFailure("\(key.text) is not a regular file, so it cannot be replaced")
            }
            guard !TextFile.exists(path + ".new") else {
                throw CommandFailure(
                    "\(path).new already exists, and the command needs that name for the new file; move it elsewhere")
            }
            return path
        }
    }

    struct Prove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks that this custodian's key opens their shares. Contacts no node, and prints no secret.")

        private struct Outcome: Encodable {
            let fingerprint: String
            /// The epochs whose shares the key has opened.
            let opened: [UInt32]
            let askedPlacement: Bool
            let problems: [String]

            var text: String {
                let reach =
                    askedPlacement ? "" : "; no node was asked whether a share is missing (see --ask-placement)"
                return "shares that the key opens: \(opened.count)\(reach)"
            }
        }

        @OptionGroup var custodian: CustodianOptions

        @Option(help: ArgumentHelp("The custodian's private key.", valueName: "file"))
        var key: String

        @OptionGroup var passphrase: PassphraseOption

        @Flag(help: "Also asks the placement whether it lists this key, and which shares should exist.")
        var askPlacement = false

        func run() async throws {
            let key = try CustodianKey.privateKey(path: self.key, passphraseFile: passphrase.file).key
            let (files, problems) = try await custodian.withShares { location in
                try await askPlacement ? proveWithPlacement(key, at: location) : proveAlone(key, at: location)
            }
            let opened = files.compactMap(\.share).filter { $0.recipient == key.fingerprint }
            let outcome = Outcome(
                fingerprint: key.fingerprint, opened: opened.map(\.label.epoch.number).sorted(),
                askedPlacement: askPlacement, problems: problems + (opened.isEmpty ? [custodian.noShareForKey] : []))
            try custodian.federation.output.item(outcome, text: outcome.text)
            try CustodianCommand.fail(for: outcome.problems)
        }

        private func proveAlone(
            _ key: CustodianKey, at location: ShareLocation
        ) async throws -> (files: [ShareFile], problems: [String]) {
            let files = try await location.files(of: key.fingerprint, openedBy: key.secret)
            let damaged = files.filter { $0.share == nil && $0.checkValue != nil }
            return (files, damaged.map { "a share cannot be opened: \($0.complaint)" })
        }

        private func proveWithPlacement(
            _ key: CustodianKey, at location: ShareLocation
        ) async throws -> (files: [ShareFile], problems: [String]) {
            let principal = try custodian.principal()
            return try await custodian.federation.use { client in
                let shares = try await CustodianShares(of: principal, keys: [key], at: location, client: client)
                try await client.report(shares.finding, in: location.placement)
                var problems = shares.finding.problems(schedule: shares.schedule, files: shares.files)
                if let current = shares.currentFingerprint, current != key.fingerprint {
                    problems.append("new shares of \(principal) are encrypted for another key, \(current)")
                }
                return (shares.files, problems)
            }
        }
    }
}
