import ArgumentParser
import Files
import KeyCrypto
import SwiftASN1

/// A new X-Wing key pair, for an escrow or a custodian.
struct KeyPairFile: ParsableArguments {
    @OptionGroup var global: GlobalOptions

    @Argument(help: ArgumentHelp("Where the key goes; its public half goes to <file>.pub.", valueName: "file"))
    var file: RequiredName

    func generate() throws {
        let type = KeyType.postQuantum(.xWing)
        let key = try type.generate()
        let pem = { (label: Input.KeyLabel, der: [UInt8]) in
            PEMDocument(type: label.rawValue, derBytes: der).pemString + "\n"
        }
        let publicKey = try type.privateKey(key).publicKey().encoded()
        try PrivateFile.write([
            .init(pem(.privateKey, key.revealed()), at: file.text),
            .init(pem(.publicKey, publicKey), at: "\(file.text).pub", mode: 0o644),
        ])
        try Output(global.output).item(
            ["key": file.text, "publicKey": "\(file.text).pub"],
            text: "\(file.text).pub goes to the nodes; keep \(file.text) away from them")
    }
}
