import CChaos
import Files
import FoundationEssentials
import Glibc
import Synchronization
package import TestSupport

/// The folder of a run's data: disks, logs and sockets of nodes. Only its owner has access.
///
/// A file in it is locked (flock(2)) until the run ends, even by force, so that later runs know which folders are
/// unused.
package final class RunFolder: Sendable {
    package let path: String
    /// The locked file; nil if the folder is kept or removed.
    private let lock: Mutex<Int32?>

    private static let prefix = "claviger-chaos."
    /// How the folders of this run of the program begin. Other runs on the machine have other names.
    fileprivate static let ownPrefix = prefix + Sandbox.runName
    private static let lockName = ".claviger-chaos.lock"

    /// Makes a folder `claviger-chaos.NAMEXXXXXX` in `parent`, by default in TMPDIR or /tmp. `keep` leaves it after the
    /// run. Throws if it cannot be made or locked.
    package init(keep: Bool = false, in parent: String? = nil) throws(TestFailure) {
        let parent = parent ?? Self.standardParent()
        var template = Array((parent + "/" + Self.ownPrefix + "XXXXXX").utf8CString)
        guard mkdtemp(&template) != nil else {
            throw TestFailure(parent, "no folder can be made in it: \(SystemError.phrase)")
        }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        guard !keep else {
            lock = Mutex(nil)
            return
        }
        guard let file = Self.makeLock(in: path) else {
            let problem = SystemError.phrase
            rmdir(path)
            throw TestFailure(path, "cannot be locked: \(problem)")
        }
        lock = Mutex(file)
    }

    deinit { remove() }

    /// Whether the folder stays after the run.
    package var isKept: Bool { lock.withLock { $0 == nil } && access(path, F_OK) == 0 }

    /// Keeps the folder for people, also if the run ends by force.
    package func keep() {
        lock.withLock { lock in
            guard let file = lock else { return }
            unlink(path + "/" + Self.lockName)
            close(file)
            lock = nil
        }
    }

    /// Removes the folder and its content, without mounts, unless it is kept. May be called more than once.
    package func remove() {
        lock.withLock { lock in
            guard let file = lock else { return }
            Self.clear(path)
            close(file)
            lock = nil
        }
    }

    /// Removes folders in `parent` that runs left which were ended by force: those of this user with an unlocked lock
    /// file. Returns their paths.
    @discardableResult
    package static func sweep(in parent: String? = nil) -> [String] {
        let parent = parent ?? standardParent()
        var removed: [String] = []
        for name in FolderRemoval.names(in: parent) where isOurs(name) {
            let path = parent + "/" + name
            var status = claviger_file_status()
            guard claviger_file_look(path, &status) == 0, status.is_folder, status.owner == geteuid(),
                let file = takeLock(in: path)
            else { continue }
            clear(path)
            close(file)
            if access(path, F_OK) != 0 { removed.append(path) }
        }
        return removed
    }

    private static func standardParent() -> String {
        guard let value = getenv("TMPDIR") else { return "/tmp" }
        var path = String(cString: value)
        while path.count > 1, path.hasSuffix("/") { path.removeLast() }
        return path.hasPrefix("/") && access(path, W_OK | X_OK) == 0 ? path : "/tmp"
    }

    private static func isOurs(_ name: String) -> Bool {
        guard name.hasPrefix(prefix) else { return false }
        let rest = name.utf8.dropFirst(prefix.utf8.count)
        // The folders of earlier releases lack the name of their run.
        return [6, 12].contains(rest.count) && rest.allSatisfy { $0 < 0x80 && isalnum(Int32($0)) != 0 }
    }

    /// The file is locked before it gets its name, so that no sweep finds it unlocked.
    private static func makeLock(in folder: String) -> Int32? {
        let new = folder + "/" + lockName + ".new"
        let file = open(new, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard file >= 0 else { return nil }
        if flock(file, LOCK_EX | LOCK_NB) == 0, rename(new, folder + "/" + lockName) == 0 { return file }
        let problem = errno
        unlink(new)
        close(file)
        errno = problem
        return nil
    }

    /// Locks the file of a folder whose run has ended.
    private static func takeLock(in folder: String) -> Int32? {
        let file = open(folder + "/" + lockName, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard file >= 0 else { return nil }
        var status = claviger_file_status()
        if claviger_file_look_into(file, &status) == 0, status.is_plain, status.owner == geteuid(),
            flock(file, LOCK_EX | LOCK_NB) == 0
        {
            return file
        }
        close(file)
        return nil
    }

    /// The lock file is removed last, so that a later sweep finishes an interrupted removal.
    private static func clear(_ path: String) {
        guard FolderRemoval.empty(path, except: lockName) else { return }
        unlink(path + "/" + lockName)
        rmdir(path)
    }
}

/// Finds what this run of the program has left on the machine.
package enum Remains {
    /// A line for each process and mount that names one of its folders. Kept folders do not count, and neither does
    /// anything of other runs, which may still go on.
    package static func found() -> [String] {
        let mark = "/" + RunFolder.ownPrefix
        var lines: [String] = []
        for name in (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? [] {
            guard let pid = Int32(name), pid != getpid(), let command = content(of: "/proc/\(name)/cmdline") else {
                continue
            }
            let words = command.split(separator: "\0")
            if words.contains(where: { $0.contains(mark) }) {
                lines.append("process \(pid): \(words.first.map(String.init) ?? "")")
            }
        }
        for line in (content(of: "/proc/self/mounts") ?? "").split(separator: "\n") where line.contains(mark) {
            lines.append("mount: \(line)")
        }
        return lines.sorted()
    }

    private static func content(of path: String) -> String? {
        FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
    }
}
