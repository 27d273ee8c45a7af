import Administration
import Backup
import Files
import FoundationEssentials
import Glibc
package import KeyCrypto
import SwiftASN1

/// The file with the private key of a custodian or an escrow.
package struct XWingKeyFile {
    private let path: String

    /// Throws unless the file can be replaced. It follows links, because replacing a link would leave the key behind it
    /// as it was.
    package init(replacing name: String) throws {
        let resolved = realpath(name, nil)
        defer { free(resolved) }
        let path = resolved.map { String(cString: $0) } ?? ""
        let attributes = try? FileManager.default.attributesOfItem(atPath: path)
        guard attributes?[.type] as? FileAttributeType == .typeRegular else {
            throw CommandFailure("\(name) is not a regular file, so it cannot be replaced")
        }
        guard !TextFile.exists(path + ".new") else {
            throw CommandFailure(
                "\(path).new already exists, and the command needs that name for the new file; move it elsewhere")
        }
        self.path = path
    }

    /// Writes a new key to `path`, and its public key to `path.pub`.
    package static func generate(at path: String, passphrase: SharedSecret?) throws {
        let type = KeyType.postQuantum(.xWing)
        let key = try type.generate()
        let publicKey = try type.privateKey(key).publicKey().encoded()
        try PrivateFile.write([
            .init(try pem(of: key, passphrase: passphrase), at: path),
            .init(pem(Input.KeyLabel.publicKey.rawValue, publicKey), at: "\(path).pub", mode: 0o644),
        ])
    }

    /// Writes the key under another passphrase or none, and overwrites the former text.
    package func replace(by key: SharedSecret, passphrase: SharedSecret?) throws {
        try SecretFile.replaceAndOverwrite(path, with: Array(try Self.pem(of: key, passphrase: passphrase).utf8))
    }

    /// The text of a private key's file. An encrypted key is decrypted again first, since it may be the only copy.
    private static func pem(of key: SharedSecret, passphrase: SharedSecret?) throws -> String {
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
