import Files
import Glibc
import KeyCrypto

/// Protects a node's root key by something that is not on the node's disk. Calls block, and may come from any thread.
protocol SealProvider: Sendable {
    /// Wraps a root key. `former` is what the seal holds so far, and nil for a seal that is being added.
    func wrap(_ root: SharedSecret, replacing former: WrappedRoot?) throws(SealError) -> [UInt8]

    /// What was wrapped; the caller checks that it is the root key. Nil where only a person can unwrap.
    func unwrap(_ wrapped: WrappedRoot) throws(SealError) -> SharedSecret?

    /// Whether what the node passes beside the wrapped key counts: the seal gives the root key for the right binding,
    /// and not for a wrong one. A seal that ignores it today may heed it after an update, and then reject the key.
    func isBound(_ wrapped: WrappedRoot) throws(SealError) -> Bool

    /// Has the next use begin as a start would, even with a secret that was refused.
    func reset()
}

extension SealProvider {
    func reset() {}
}

/// A root key under one seal.
struct WrappedRoot {
    let bytes: [UInt8]
    /// False while the keyring on disk does not have it yet.
    let isStored: Bool
    /// Tells the root key from what a wrong key makes of the bytes.
    let isRootKey: (SharedSecret) -> Bool
}

/// A file with a passphrase or a PIN.
struct CredentialFile: Sendable {
    let path: String
    /// The node's data directory.
    let data: String
    /// A passphrase keeps a byte-order mark, as files that are already sealed depend on it.
    var dropsMark = false

    /// The content without line ends at its end; nil if nothing else is in it.
    func read() throws(SealError) -> SharedSecret? {
        try SealError.catching {
            var bytes = Array(try TextFile.read(path, limit: 4096, droppingMark: dropsMark).utf8)
            while let last = bytes.last, last == 10 || last == 13 { bytes.removeLast() }
            return bytes.isEmpty ? nil : SharedSecret(try SecretBytes(wiping: &bytes))
        }
    }

    /// Changes when the file does, and tells nothing of its content: a hash would give a short PIN away.
    var version: String { Self.version(of: path) }

    /// Changes when the file at this path does.
    static func version(of path: String) -> String {
        var status = stat()
        guard stat(path, &status) == 0 else { return "none" }
        return "\(status.st_ino) \(status.st_mtim.tv_sec) \(status.st_mtim.tv_nsec)"
    }

    /// Throws if a copy of the node's data would have this file, too.
    func checkIsApart() throws(SealError) {
        guard let file = Self.resolved(path), let folder = Self.resolved(data), file.hasPrefix(folder + "/") else {
            return
        }
        throw SealError(.refused, "\(path) is inside the data directory that it protects; move it out of \(data)")
    }

    private static func resolved(_ path: String) -> String? {
        guard let resolved = realpath(path, nil) else { return nil }
        defer { free(resolved) }
        return String(cString: resolved)
    }
}
