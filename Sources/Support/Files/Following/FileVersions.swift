import Glibc

/// What some files contain at one moment. It holds none of their bytes, so it may describe keys and passwords.
///
/// Contents are compared, because times and inodes say too much when Kubernetes swaps a volume for one other file, and
/// too little when a file is written twice within one tick of the clock.
package struct FileVersions: Hashable, Sendable {
    private enum Version: Hashable {
        /// A hash under this process's random key.
        case content(Int)
        case unreadable(errno: Int32)
        /// A pipe or a device, whose content a look would take away from its reader.
        case stream
    }

    /// No reader takes a larger file.
    private static let limit = 4 << 20

    private let versions: [String: Version]

    /// Reads the files, and blocks for that.
    init(of paths: [String]) {
        versions = Dictionary(paths.map { ($0, Self.version(of: $0)) }, uniquingKeysWith: { first, _ in first })
    }

    /// One of the paths that can be read only once, if there is any.
    var stream: String? { versions.filter { $0.value == .stream }.keys.min() }

    /// Whether the path is a pipe or a device, such as a shell's `<(command)`.
    package static func isStream(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && ![S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
    }

    private static func version(of path: String) -> Version {
        guard !isStream(path) else { return .stream }
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { return .unreadable(errno: errno) }
        defer { close(file) }
        var block = [UInt8](repeating: 0, count: 16 << 10)
        defer { explicit_bzero(&block, block.count) }
        var hasher = Hasher()
        var size = 0
        while size <= limit {
            let count = read(file, &block, block.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { return .unreadable(errno: errno) }
            if count == 0 { break }
            block[..<count].withUnsafeBytes { hasher.combine(bytes: $0) }
            size += count
        }
        return .content(hasher.finalize())
    }
}
