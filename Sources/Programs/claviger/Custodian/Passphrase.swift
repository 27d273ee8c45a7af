import Administration
import BackupJobs
import Glibc
import KeyCrypto

/// Asks the terminal for a passphrase that no file gives.
extension Passphrase {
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
}

extension CustodianKey {
    /// Reads a public or a private key.
    init(path: String, passphraseFile: String?) throws {
        try self.init(path: path) { try Passphrase.existing(for: path, file: passphraseFile) }
    }

    /// Reads a private key, and refuses a public one.
    static func privateKey(path: String, passphraseFile: String?) throws -> (key: CustodianKey, secret: SharedSecret) {
        try privateKey(path: path) { try Passphrase.existing(for: path, file: passphraseFile) }
    }
}
