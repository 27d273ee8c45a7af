import Glibc

/// What a path for output leads to, after its symbolic links.
enum OutputTarget: Equatable {
    /// A regular file that is created or replaced.
    case file(directory: String, path: String)
    /// A descriptor of this process, named as in `/dev/stdout`. Opening it again would lose its position.
    case descriptor(Int32)
    /// A descriptor of another process, which is appended to.
    case foreignDescriptor
    /// A pipe or a device.
    case stream

    /// Linux follows no more links than these in one path.
    private static let maximumLinks = 40

    init(path: String) throws(FileFailure) {
        guard !path.isEmpty else { throw FileFailure("the output", "has an empty path") }
        var status = stat()
        let code = stat(path, &status) == 0 ? 0 : errno
        guard code == 0 || code == ENOENT else { throw FileFailure(path, "cannot be written", code: code) }
        guard status.fileType != S_IFDIR, !path.hasSuffix("/") else {
            throw FileFailure(path, "is a directory; specify a file")
        }
        var current = path
        for _ in 0..<Self.maximumLinks {
            guard let destination = Self.destination(ofLink: current) else { break }
            guard code == 0 else { throw FileFailure(path, "is a broken symbolic link; specify a file") }
            if Self.isInProcFileSystem(current) {
                let number = current.split(separator: "/").last.flatMap { Int32($0) } ?? -1
                let isOurs = Descriptor.status(number)?.isSameFile(as: status) == true
                self = isOurs ? .descriptor(number) : .foreignDescriptor
                return
            }
            current = destination.hasPrefix("/") ? destination : "\(Self.directory(of: current))/\(destination)"
        }
        let isFile = code == ENOENT || status.fileType == S_IFREG
        self = isFile ? .file(directory: Self.directory(of: current), path: current) : .stream
    }

    /// Nil if the path is no symbolic link.
    private static func destination(ofLink path: String) -> String? {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        let count = readlink(path, &buffer, buffer.count)
        guard count > 0 else { return nil }
        return String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    private static func isInProcFileSystem(_ link: String) -> Bool {
        var own = stat()
        var process = stat()
        return lstat(link, &own) == 0 && lstat("/proc/self", &process) == 0 && own.st_dev == process.st_dev
    }

    private static func directory(of path: String) -> String {
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return slash == path.startIndex ? "/" : String(decoding: path.utf8[..<slash], as: UTF8.self)
    }
}
