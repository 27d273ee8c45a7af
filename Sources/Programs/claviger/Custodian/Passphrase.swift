import Administration
import Files
import Glibc
import KeyCrypto

/// Reads the passphrase of a custodian's key from a file or from the terminal.
enum Passphrase {
    private static let sizeLimit = 1024

    /// The passphrase that a key has.
    static func existing(for key: String, file: String?) throws -> SharedSecret {
        if let file { return try read(file, of: "--passphrase-file") }
        return try ask("Passphrase of \(key): ", otherwise: "\(key) has a passphrase", option: "--passphrase-file")
    }

    /// A passphrase that a key is to get. The terminal asks twice. `option` is the one that names `file`.
    static func new(for key: String, file: String?, option: String) throws -> SharedSecret {
        if let file { return try read(file, of: option) }
        let need = "\(key) needs a new passphrase"
        let first = try ask("New passphrase of \(key): ", otherwise: need, option: option)
        let second = try ask("Repeat the passphrase: ", otherwise: need, option: option)
        guard first.bytes.constantTimeEquals(second.bytes) else {
            throw CommandFailure("the two passphrases differ, and nothing was written; try again")
        }
        return first
    }

    private static func read(_ path: String, of option: String) throws -> SharedSecret {
        try SecretFileOption.require(path, of: option)
        var bytes = Array(try TextFile.read(path, limit: 4 * sizeLimit, droppingMark: true).utf8)
        return try secret(wiping: &bytes, source: path)
    }

    private static func ask(_ prompt: String, otherwise need: String, option: String) throws -> SharedSecret {
        // Without a terminal getpass would read standard input.
        let terminal = open("/dev/tty", O_RDWR | O_CLOEXEC)
        guard terminal >= 0 else {
            throw CommandFailure("\(need), and there is no terminal to prompt at; specify a file with \(option)")
        }
        close(terminal)
        guard let line = getpass(prompt) else { throw CommandFailure("the terminal cannot be read; use \(option)") }
        let count = strlen(line)
        var bytes = Array(UnsafeRawBufferPointer(start: line, count: count))
        memset(line, 0, count)
        return try secret(wiping: &bytes, source: "the terminal")
    }

    /// Blanks and line ends at the end do not count, so that a saved passphrase equals a typed one.
    private static func secret(wiping bytes: inout [UInt8], source: String) throws -> SharedSecret {
        defer { bytes.wipe() }
        while let last = bytes.last, " \t\r\n".utf8.contains(last) { bytes.removeLast() }
        guard !bytes.isEmpty else { throw CommandFailure("\(source): the passphrase is empty") }
        guard bytes.count <= sizeLimit, bytes.allSatisfy({ $0 >= 0x20 || $0 == 0x09 }) else {
            throw CommandFailure("\(source): a passphrase must be one line of text, of at most \(sizeLimit) bytes")
        }
        return try SharedSecret(copying: bytes)
    }
}
