import Files
package import KeyFormats
import TextArmor

/// Keys from a file or from standard input.
extension Input {
    /// A file that should contain a key, in any format.
    package static func keyFile(_ path: String? = nil) throws -> KeyFile {
        KeyFile(try read(path, limit: KeyFile.limit, advice: ", so it is not a key"), path: path)
    }

    /// The public key in a file. `keygen` writes it beside the private key, so an error about a private key names it.
    package static func publicKey(at path: String) throws -> PublicKeyInfo {
        let bytes = try read(path, limit: KeyFile.limit, advice: ", so it is not a key")
        do {
            return try KeyFile(bytes, path: path).publicKey()
        } catch {
            let isPrivate = PEMText(repairing: bytes).blocks.contains {
                $0.label.hasSuffix(KeyLabel.privateKey.rawValue)
            }
            guard isPrivate, TextFile.exists("\(path).pub") else { throw error }
            throw LocatedError(path, "this is a private key: specify the public key instead, such as \(path).pub")
        }
    }
}
