import Administration
import Backup
package import KeyCrypto
import KeyFormats
import SwiftASN1
import TextArmor

/// Reads a custodian's key from a file in PEM or DER.
extension CustodianKey {
    private static let type = KeyType.postQuantum(.xWing)

    /// Reads a public or a private key. `passphrase` is called only for a key that has one.
    package init(path: String, passphrase: () throws -> SharedSecret) throws {
        var der = try Self.der(at: path)
        defer { der.wipe() }
        if (try? KeyType.publicKey(parsing: der, as: Self.type)) != nil {
            self.init(publicKey: der.suffix(NodeKeys.publicKeySize), secret: nil)
        } else if EncryptedKeyFile.isOne(der) {
            let secret = EncryptedKeyFile.decrypt(der, passphrase: try passphrase())
            guard let half = secret.flatMap(Self.publicHalf) else {
                throw CommandFailure(
                    "\(path): the passphrase is wrong, or the file is damaged or not a custodian's key")
            }
            self.init(publicKey: half, secret: secret)
        } else {
            let secret = try SharedSecret(copying: der)
            guard let half = Self.publicHalf(of: secret) else { throw Self.unfit(path) }
            self.init(publicKey: half, secret: secret)
        }
    }

    /// Reads a private key, and refuses a public one.
    package static func privateKey(path: String, passphrase: () throws -> SharedSecret) throws -> (
        key: CustodianKey, secret: SharedSecret
    ) {
        let key = try CustodianKey(path: path, passphrase: passphrase)
        guard let secret = key.secret else {
            throw CommandFailure("\(path) is a public key, but this command requires the private key")
        }
        return (key, secret)
    }

    /// Reads a public key, and refuses a private one.
    package static func publicKey(path: String) throws -> [UInt8] {
        let encoded = try Input.publicKey(at: path).der
        guard (try? KeyType.publicKey(parsing: encoded, as: type)) != nil else { throw unfit(path) }
        return encoded.suffix(NodeKeys.publicKeySize)
    }

    private static func publicHalf(of secret: SharedSecret) -> [UInt8]? {
        (try? type.privateKey(secret).publicKey().encoded()).map { Array($0.suffix(NodeKeys.publicKeySize)) }
    }

    /// The file is read once, since it may be a pipe. A private key goes before a public one in the same text.
    private static func der(at path: String) throws -> [UInt8] {
        let bytes = try Input.read(path, limit: 64 * 1024)
        if bytes.first == 0x30, (try? DER.parse(bytes)) != nil { return bytes }
        let blocks = PEMText(repairing: bytes).blocks
        let privateKeys = blocks.filter { $0.label.hasSuffix(Input.KeyLabel.privateKey.rawValue) }
        let publicKeys = blocks.filter { $0.label == Input.KeyLabel.publicKey.rawValue }
        let keys = privateKeys.isEmpty ? publicKeys : privateKeys
        guard keys.count == 1 else {
            throw CommandFailure("\(path) must contain one key in PEM or DER, but contains \(keys.count)")
        }
        guard let der = keys[0].bytes else {
            throw CommandFailure("\(path): this PEM is truncated, or has characters that are not base64")
        }
        return der
    }

    private static func unfit(_ path: String) -> CommandFailure {
        CommandFailure("\(path) is not an X-Wing key from `claviger custodian keygen`")
    }
}
