import FoundationEssentials
import Glibc
import Synchronization

/// A new folder that is removed with its last holder.
package final class TemporaryFolder: Sendable {
    package let path: String
    private let isKept = Atomic<Bool>(false)

    /// The test runner names a folder in TMPDIR, which it removes after an interruption. A long path is passed over,
    /// because the path of a socket has at most 107 bytes.
    private static var parent: String {
        let named = getenv("TMPDIR").map { String(cString: $0) } ?? ""
        return named.hasPrefix("/") && named.utf8.count <= 24 ? named : "/tmp"
    }

    package init() throws {
        let parent = Self.parent
        var template = Array("\(parent)/claviger-XXXXXX".utf8CString)
        guard let path = mkdtemp(&template).map({ String(cString: $0) }) else {
            throw TestFailure("no folder can be made in \(parent): \(String(cString: strerror(errno)))")
        }
        self.path = path
    }

    deinit { if !isKept.load(ordering: .relaxed) { try? FileManager.default.removeItem(atPath: path) } }

    /// Leaves the folder in place, for a person who wants to know what went wrong.
    package func keep() { isKept.store(true, ordering: .relaxed) }

    /// The content of a file in the folder.
    package func bytes(_ name: String) throws -> [UInt8] {
        [UInt8](try Data(contentsOf: URL(fileURLWithPath: "\(path)/\(name)")))
    }

    /// Keeps bytes in a file of the folder.
    package func write(_ bytes: [UInt8], _ name: String) throws {
        try Data(bytes).write(to: URL(fileURLWithPath: "\(path)/\(name)"))
    }

    /// What is in the folder, or in one below it.
    package func names(in folder: String = "") throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: "\(path)/\(folder)").sorted()
    }
}
