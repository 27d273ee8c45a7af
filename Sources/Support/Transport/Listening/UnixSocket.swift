import Files
import Glibc

/// The path, mode and owner of a listening Unix socket. Mode and owner are set before anybody can connect.
package struct UnixSocketOptions: Sendable {
    package var path: String
    /// The permission bits. They must not give access to others.
    package var mode: UInt32
    package var owner: UInt32?
    package var group: UInt32?

    package init(path: String, mode: UInt32 = 0o660, owner: UInt32? = nil, group: UInt32? = nil) {
        self.path = path
        self.mode = mode
        self.owner = owner
        self.group = group
    }

    /// Throws if a socket could not be created at the path now. It creates none, but removes one that a crash has left.
    package func checkPlace() throws(TransportError) {
        try DirectoryLock.holding(directoryOf: path) { () throws(TransportError) in try UnixSocket.reclaim(path) }
        guard faccessat(AT_FDCWD, directory, W_OK | X_OK, AT_EACCESS) == 0 else {
            throw TransportError("cannot write to the directory \(directory): \(SystemError.phrase)")
        }
    }

    /// The path without symbolic links and dots, as far as its directory exists.
    package var resolvedPath: String {
        guard let resolved = realpath(directory, nil) else { return path }
        defer { free(resolved) }
        return String(cString: resolved) + "/" + path.dropFirst(directory.count)
    }

    /// With its last slash.
    private var directory: String { path.lastIndex(of: "/").map { String(path[...$0]) } ?? "" }
}

/// A listening Unix socket, and the identity of the file that was created for it.
struct UnixSocket {
    let descriptor: CInt
    let path: String
    private let device: UInt64
    private let inode: UInt64

    /// The number of connections that may wait to be accepted.
    private static let backlog: CInt = 1024

    /// Creates the socket under its directory's lock. Without the lock, another process that starts at the same time
    /// could take a socket that is bound but does not listen yet for a stale one.
    init(listening options: UnixSocketOptions) throws(TransportError) {
        let path = options.path
        guard path.hasPrefix("/") else {
            throw TransportError(
                "socket path \(path): an absolute path is needed; abstract sockets have no permissions")
        }
        guard path.utf8.count <= 107, !path.utf8.contains(0) else {
            throw TransportError("socket path \(path) is too long")
        }
        guard options.mode & ~0o770 == 0 else { throw TransportError("socket mode must not give access to others") }
        let created = try DirectoryLock.holding(directoryOf: path) { () throws(TransportError) in
            try Self.reclaim(path)
            return try Self.make(options)
        }
        self.path = path
        descriptor = created.descriptor
        device = UInt64(created.file.st_dev)
        inode = UInt64(created.file.st_ino)
    }

    /// Binds the socket, sets its mode and owner, and only then listens, so that nobody connects before they are set.
    private static func make(_ options: UnixSocketOptions) throws(TransportError) -> (descriptor: CInt, file: stat) {
        let path = options.path
        let fd = socket(AF_UNIX, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue), 0)
        guard fd >= 0 else { throw failure("socket", path) }
        var isBound = false
        var isDone = false
        defer {
            if !isDone {
                close(fd)
                if isBound { unlink(path) }
            }
        }
        guard withAddress(path, { bind(fd, $0, $1) }) == 0 else { throw failure("bind", path) }
        isBound = true
        // The mode is set first, because changing it requires a privilege once the owner has changed.
        guard chmod(path, options.mode) == 0 else { throw failure("chmod", path) }
        if options.owner != nil || options.group != nil {
            guard lchown(path, options.owner ?? .max, options.group ?? .max) == 0 else { throw failure("chown", path) }
        }
        guard let status = fileStatus(path) else { throw failure("stat", path) }
        guard listen(fd, backlog) == 0 else { throw failure("listen", path) }
        isDone = true
        return (fd, status)
    }

    /// Whether the file at the path is still the one that was made for this socket.
    var isInPlace: Bool {
        guard let status = Self.fileStatus(path) else { return false }
        return UInt64(status.st_dev) == device && UInt64(status.st_ino) == inode
    }

    /// Removes the file if it is still ours.
    func remove() {
        let removal = { () throws(TransportError) in
            guard isInPlace else { return }
            unlink(path)
        }
        do throws(TransportError) {
            try DirectoryLock.holding(directoryOf: path, removal)
        } catch {
            // Removing the file without the lock is better than leaving it.
            try? removal()
        }
    }

    /// Removes a socket on which no process listens. Throws if anything else is at the path.
    fileprivate static func reclaim(_ path: String) throws(TransportError) {
        guard let status = fileStatus(path) else {
            guard errno == ENOENT else { throw failure("stat", path) }
            return
        }
        guard status.st_mode & S_IFMT == S_IFSOCK else { throw TransportError("\(path) exists and is not a socket") }
        guard try !isServed(path, status) else { throw TransportError("\(path) is in use by a running process") }
        guard let again = fileStatus(path), again.st_ino == status.st_ino, again.st_dev == status.st_dev else {
            throw TransportError("\(path) changed while it was being reclaimed")
        }
        guard unlink(path) == 0 else { throw failure("unlink", path) }
    }

    /// Whether a process listens on the socket file. A connect shows that. If this process may not connect, the
    /// kernel's list of sockets decides.
    private static func isServed(_ path: String, _ file: stat) throws(TransportError) -> Bool {
        let probe = socket(
            AF_UNIX, CInt(SOCK_STREAM.rawValue) | CInt(SOCK_CLOEXEC.rawValue) | CInt(SOCK_NONBLOCK.rawValue), 0)
        guard probe >= 0 else { throw failure("socket", path) }
        defer { close(probe) }
        guard withAddress(path, { connect(probe, $0, $1) }) != 0 else { return true }
        switch errno {
        case ECONNREFUSED, ENOENT: return false
        // Its queue is full, or it is a socket of another type.
        case EAGAIN, EPROTOTYPE: return true
        case EACCES, EPERM:
            guard let isListed = ListeningSockets.contain(file) else {
                throw TransportError(
                    "\(path) belongs to another user, and whether a process listens there cannot be status in "
                        + "\(ListeningSockets.path); remove it if none does")
            }
            return isListed
        default: throw failure("connect", path)
        }
    }

    private static func fileStatus(_ path: String) -> stat? {
        var status = stat()
        return lstat(path, &status) == 0 ? status : nil
    }

    private static func withAddress(_ path: String, _ body: (UnsafePointer<sockaddr>, socklen_t) -> CInt) -> CInt {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        return withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<sockaddr_un>.size)) }
        }
    }

    private static func failure(_ operation: String, _ path: String) -> TransportError {
        TransportError("\(operation) \(path): \(SystemError.phrase)")
    }
}
