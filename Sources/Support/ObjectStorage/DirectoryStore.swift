import Files
import Glibc
import NIOPosix

/// Objects as files below a directory, which only their writer and the owner of their folder may read.
struct DirectoryStore: ObjectStore {
    /// Without a slash at its end.
    let root: String

    func put(_ bytes: [UInt8], as name: String) async throws(ObjectStoreError) {
        let (folder, file) = try place(of: name)
        try await onThread {
            try PrivateFile.makeDirectory(folder)
            let temporary = "\(folder)/\(Self.temporaryPrefix(of: file))\(UInt64.random(in: .min ... .max))"
            let descriptor = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            let path = "\(folder)/\(file)"
            try Self.check(descriptor >= 0, path, "written")
            do {
                try Self.closing(descriptor, path) {
                    FolderOwner.admit(to: descriptor, in: folder)
                    return Self.writeAll(bytes[...], to: descriptor)
                }
                try Self.check(rename(temporary, path) == 0, path, "written")
            } catch {
                unlink(temporary)
                throw error
            }
            // A writer who may not read the folder cannot sync it. Syncing the renamed file is the nearest it can do.
            try Self.sync(Self.isForbidden(folder) ? path : folder)
        }
    }

    func get(_ name: String, limit: Int) async throws(ObjectStoreError) -> [UInt8]? {
        try ObjectName.check(name)
        let path = "\(root)/\(name)"
        return try await onThread {
            guard let (descriptor, size) = try Self.openFile(path, O_RDONLY, "read") else { return nil }
            defer { Glibc.close(descriptor) }
            guard size <= limit else { throw ObjectStoreError(path, "has more than \(limit) bytes") }
            var bytes = [UInt8](repeating: 0, count: size)
            var done = 0
            while done < size {
                let count = bytes[done...].withUnsafeMutableBytes { read(descriptor, $0.baseAddress, $0.count) }
                if count < 0, errno == EINTR { continue }
                try Self.check(count >= 0, path, "read")
                guard count > 0 else { throw ObjectStoreError(path, "became shorter while it was read") }
                done += count
            }
            return bytes
        }
    }

    func objects(prefix: String) async throws(ObjectStoreError) -> [StoredObject] {
        try ObjectName.check(prefix: prefix)
        return try await onThread {
            var found: [StoredObject] = []
            try walk(prefix, skipsForbidden: false) { folder, file, status in
                guard ObjectName.isValid(file) else { return }
                let seconds = Int64(UInt32(clamping: status.st_mtim.tv_sec))
                found.append(
                    StoredObject(
                        name: folder + file, size: Int(status.st_size),
                        writtenAt: seconds * 1000 + Int64(status.st_mtim.tv_nsec / 1_000_000)))
            }
            return found.sorted { $0.name < $1.name }
        }
    }

    func traces(prefix: String) async throws(ObjectStoreError) -> ObjectTraces {
        try ObjectName.check(prefix: prefix)
        return try await onThread {
            var names: [String] = []
            try walk(prefix, skipsForbidden: true) { folder, file, _ in
                names.append(folder + Self.finalName(of: file))
            }
            return ObjectTraces(names: names.filter(ObjectName.isValid))
        }
    }

    func remove(_ name: String) async throws(ObjectStoreError) {
        let (folder, file) = try place(of: name)
        try await onThread {
            // A writer that was killed has left the same bytes under a temporary name.
            let copies = try Self.entries(of: folder).filter { $0.hasPrefix(Self.temporaryPrefix(of: file)) }
            for path in (copies + [file]).map({ "\(folder)/\($0)" }) {
                guard let (descriptor, size) = try Self.openFile(path, O_WRONLY, "overwritten") else { continue }
                let zeros = [UInt8](repeating: 0, count: min(size, 1 << 20))
                try Self.closing(descriptor, path) {
                    stride(from: 0, to: size, by: 1 << 20).allSatisfy {
                        Self.writeAll(zeros.prefix(size - $0), to: descriptor)
                    }
                }
                try Self.check(unlink(path) == 0 || errno == ENOENT, path, "removed")
                try Self.sync(folder)
            }
        }
    }

    func close() async {}

    private func place(of name: String) throws(ObjectStoreError) -> (folder: String, file: String) {
        try ObjectName.check(name)
        var parts = ObjectName.parts(of: name)
        let file = parts.removeLast()
        return (([root] + parts).joined(separator: "/") + (root.isEmpty ? "/" : ""), file)
    }

    private func onThread<Value: Sendable>(
        _ body: @escaping @Sendable () throws -> Value
    ) async throws(ObjectStoreError) -> Value {
        do {
            return try await NIOThreadPool.singleton.runIfActive(body)
        } catch let error as LocatedError {
            throw ObjectStoreError(error.place, error.problem)
        } catch {
            throw error as? ObjectStoreError ?? ObjectStoreError(root, "the operation was interrupted")
        }
    }

    /// Calls `visit` for each regular file below a prefix, with the name of its folder and its own.
    private func walk(
        _ prefix: String, skipsForbidden: Bool, visit: (_ folder: String, _ file: String, stat) -> Void
    ) throws {
        var folders = [prefix]
        while let folder = folders.popLast() {
            for entry in try Self.entries(of: "\(root)/\(folder)") where entry != "." && entry != ".." {
                let path = "\(root)/\(folder)\(entry)"
                var status = stat()
                try Self.check(lstat(path, &status) == 0 || errno == ENOENT, path, "read")
                if status.st_mode & S_IFMT == S_IFREG { visit(folder, entry, status) }
                guard status.st_mode & S_IFMT == S_IFDIR, ObjectName.isValid(entry) else { continue }
                if skipsForbidden, Self.isForbidden(path) { continue }
                folders.append("\(folder)\(entry)/")
            }
        }
    }

    // MARK: - System calls

    private static func temporaryPrefix(of file: String) -> String { "\(ObjectName.temporaryPrefix)\(file)~" }

    /// The name that a temporary file was to get. Any other name is returned as it is.
    private static func finalName(of file: String) -> String {
        guard file.hasPrefix(ObjectName.temporaryPrefix), let end = file.lastIndex(of: "~") else { return file }
        return String(file[..<end].dropFirst(ObjectName.temporaryPrefix.count))
    }

    private static func check(_ isGood: Bool, _ path: String, _ verb: String) throws {
        guard !isGood else { return }
        let phrase = SystemError.phrase
        throw ObjectStoreError(path, "cannot be \(verb): \(phrase)")
    }

    /// Follows no link and waits for no pipe: others may have put either there.
    private static func openFile(_ path: String, _ mode: Int32, _ verb: String) throws -> (Int32, size: Int)? {
        let descriptor = open(path, mode | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        if descriptor < 0, errno == ENOENT { return nil }
        try check(descriptor >= 0, path, verb)
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            Glibc.close(descriptor)
            throw ObjectStoreError(path, "is not a regular file")
        }
        return (descriptor, Int(status.st_size))
    }

    /// Writes, syncs and closes; some file systems say only at the close that there is no room.
    private static func closing(_ descriptor: Int32, _ path: String, _ fill: () -> Bool) throws {
        do {
            try check(fill() && fsync(descriptor) == 0, path, "written")
        } catch {
            Glibc.close(descriptor)
            throw error
        }
        try check(Glibc.close(descriptor) == 0 || errno == EINTR, path, "written")
    }

    private static func writeAll(_ bytes: ArraySlice<UInt8>, to descriptor: Int32) -> Bool {
        var rest = bytes
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            rest = rest.dropFirst(count)
        }
        return true
    }

    private static func isForbidden(_ folder: String) -> Bool { access(folder, R_OK | X_OK) != 0 && errno == EACCES }

    private static func sync(_ path: String) throws {
        let descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        try check(descriptor >= 0, path, "synced")
        defer { Glibc.close(descriptor) }
        try check(fsync(descriptor) == 0 || errno == EINVAL || errno == ENOTSUP, path, "synced")
    }

    private static func entries(of folder: String) throws -> [String] {
        guard let directory = opendir(folder) else {
            try check(errno == ENOENT, folder, "listed")
            return []
        }
        defer { closedir(directory) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(directory) else { break }
            // The record may be shorter than its type, so the name is read in place.
            let name = UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            names.append(String(cString: name.assumingMemoryBound(to: CChar.self)))
        }
        try check(errno == 0, folder, "listed")
        return names
    }
}
