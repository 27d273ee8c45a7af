import Administration
import ArgumentParser
import BackupJobs
import KeyCrypto

/// A new X-Wing key pair, for an escrow or a custodian.
struct KeyPairFile: ParsableArguments {
    @OptionGroup var global: GlobalOptions

    @Argument(
        help: ArgumentHelp("The file for the private key. The public key is written to <file>.pub.", valueName: "file"))
    var file: RequiredName

    func generate(passphrase: SharedSecret? = nil) throws {
        try XWingKeyFile.generate(at: file.text, passphrase: passphrase)
        try Output(global.output).item(
            ["key": file.text, "publicKey": "\(file.text).pub"],
            text: "\(file.text).pub goes to the nodes; keep \(file.text) away from them")
    }
}
