import Glibc

/// The Unix sockets on which a process of this network namespace listens, as the kernel lists them (proc(5)).
enum ListeningSockets {
    static let path = "/proc/net/unix"
    /// The flag `__SO_ACCEPTCON` marks a socket that accepts connections.
    private static let listeningFlag: UInt32 = 1 << 16

    /// Whether a process listens on the socket of this file. Nil if the list cannot be read.
    static func contain(_ file: stat) -> Bool? {
        guard let list = read() else { return nil }
        return paths(in: list).contains { path in
            var status = stat()
            return lstat(path, &status) == 0 && status.st_dev == file.st_dev && status.st_ino == file.st_ino
        }
    }

    /// Rows are `Num RefCount Protocol Flags Type St Inode Path`; the path is as it was bound, and may hold spaces.
    private static func paths(in list: String) -> [String] {
        list.split(separator: "\n").compactMap { row in
            let fields = row.split(separator: " ", maxSplits: 7)
            guard fields.count == 8, let flags = UInt32(fields[3], radix: 16) else { return nil }
            let isListening = flags & listeningFlag != 0
            let isInFilesystem = fields[7].hasPrefix("/")
            return isListening && isInFilesystem ? String(fields[7]) : nil
        }
    }

    private static func read() -> String? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 << 10)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { return nil }
            if count == 0 { return String(decoding: bytes, as: UTF8.self) }
            bytes += chunk[..<count]
        }
    }
}
