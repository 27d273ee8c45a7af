import Glibc

/// What `stat` says of a file.
package struct FileFacts: Sendable {
    /// The types of file that differ in when written bytes are safe.
    package enum Kind: Sendable {
        case regular, pipe, socket, other
    }

    package let kind: Kind
    package let isDirectory: Bool
    package let device: UInt64
    package let inode: UInt64
    /// Whether the file has no name any more.
    package let isDeleted: Bool

    /// Nil, with `errno` set, if the descriptor is not open.
    package init?(descriptor: Int32) {
        var facts = stat()
        guard fstat(descriptor, &facts) == 0 else { return nil }
        self.init(facts)
    }

    /// Of the name itself, even if it is a symbolic link. Nil if nothing can be seen there.
    package init?(path: String) {
        var facts = stat()
        guard lstat(path, &facts) == 0 else { return nil }
        self.init(facts)
    }

    /// Of what the path leads to. Nil if nothing can be seen there.
    package init?(following path: String) {
        var facts = stat()
        guard stat(path, &facts) == 0 else { return nil }
        self.init(facts)
    }

    private init(_ facts: stat) {
        switch facts.st_mode & S_IFMT {
        case S_IFREG: kind = .regular
        case S_IFIFO: kind = .pipe
        case S_IFSOCK: kind = .socket
        default: kind = .other
        }
        isDirectory = facts.st_mode & S_IFMT == S_IFDIR
        device = UInt64(facts.st_dev)
        inode = UInt64(facts.st_ino)
        isDeleted = facts.st_nlink == 0
    }
}
