import Administration
import ArgumentParser
import Backup
import Files
import KeyCrypto
import SwiftASN1

/// A new X-Wing key pair, for an escrow or a custodian.
struct KeyPairFile: ParsableArguments {
    @OptionGroup var global: GlobalOptions

    @Argument(
        help: ArgumentHelp("The file for the private key. The public key is written to <file>.pub.", valueName: "file"))
    var file: RequiredName

    func generate(passphrase: SharedSecret? = nil) throws {
        let type = KeyType.postQuantum(.xWing)
        let key = try type.generate()
        let publicKey = try type.privateKey(key).publicKey().encoded()
        try PrivateFile.write([
            .init(try Self.pem(of: key, passphrase: passphrase), at: file.text),
            .init(Self.pem(Input.KeyLabel.publicKey.rawValue, publicKey), at: "\(file.text).pub", mode: 0o644),
        ])
        try Output(global.output).item(
            ["key": file.text, "publicKey": "\(file.text).pub"],
            text: "\(file.text).pub goes to the nodes; keep \(file.text) away from them")
    }

    /// The text of a private key's file. An encrypted key is decrypted again first, since it may be the only copy.
    static func pem(of key: SharedSecret, passphrase: SharedSecret?) throws -> String {
        guard let passphrase else { return pem(Input.KeyLabel.privateKey.rawValue, key.revealed()) }
        let der = try EncryptedKeyFile.encrypt(key, passphrase: passphrase)
        guard let opened = EncryptedKeyFile.decrypt(der, passphrase: passphrase),
            opened.bytes.constantTimeEquals(key.bytes)
        else { throw CommandFailure("the encrypted key could not be decrypted again, so nothing was written") }
        return pem(EncryptedKeyFile.pemLabel, der)
    }

    private static func pem(_ label: String, _ der: [UInt8]) -> String {
        PEMDocument(type: label, derBytes: der).pemString + "\n"
    }
}
