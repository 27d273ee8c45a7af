import Administration
import ArgumentParser
import BackupJobs
import KeyCrypto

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
            let file = try XWingKeyFile(replacing: key.text)
            var new: SharedSecret?
            if !remove {
                new = try Passphrase.new(for: key.text, file: newPassphraseFile, option: "--new-passphrase-file")
            }
            try file.replace(by: secret, passphrase: new)
            try Output(global.output).item(
                ["key": key.text], text: "\(key.text) has \(remove ? "no" : "the new") passphrase")
        }
    }

    struct Prove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Checks that this custodian's key opens their shares. Contacts no node, and prints no secret.")

        @OptionGroup var options: CustodianOptions

        @Option(help: ArgumentHelp("The custodian's private key.", valueName: "file"))
        var key: String

        @OptionGroup var passphrase: PassphraseOption

        @Flag(help: "Also asks the placement whether it lists this key, and which shares should exist.")
        var askPlacement = false

        func run() async throws {
            let key = try CustodianKey.privateKey(path: self.key, passphraseFile: passphrase.file).key
            let outcome = try await options.jobs.prove(key, askingPlacement: askPlacement)
            try options.federation.output.item(outcome, text: outcome.text)
            try CustodianCommand.fail(for: outcome.problems)
        }
    }
}
