import Administration
import Files
package import KeyCrypto

/// The passphrase of a custodian's key: one line of text.
package enum Passphrase {
    private static let sizeLimit = 1024

    /// Reads it from a file. `option` is the one that names the file.
    package static func read(_ path: String, of option: String) throws -> SharedSecret {
        try SecretFileOption.require(path, of: option)
        var bytes = Array(try TextFile.read(path, limit: 4 * sizeLimit, droppingMark: true).utf8)
        return try secret(wiping: &bytes, source: path)
    }

    /// Blanks and line ends at the end do not count, so that a saved passphrase equals a typed one.
    package static func secret(wiping bytes: inout [UInt8], source: String) throws -> SharedSecret {
        defer { bytes.wipe() }
        while let last = bytes.last, " \t\r\n".utf8.contains(last) { bytes.removeLast() }
        guard !bytes.isEmpty else { throw CommandFailure("\(source): the passphrase is empty") }
        guard bytes.count <= sizeLimit, bytes.allSatisfy({ $0 >= 0x20 || $0 == 0x09 }) else {
            throw CommandFailure("\(source): a passphrase must be one line of text, of at most \(sizeLimit) bytes")
        }
        return try SharedSecret(copying: bytes)
    }
}
