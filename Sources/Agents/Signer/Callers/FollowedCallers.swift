import Files
import Synchronization

/// The callers as their files were when they could last be used.
final class FollowedCallers: Sendable {
    /// What each path gave at the last reading, whether that could be used or not.
    private typealias Contents = [String: Result<String, LocatedError>]

    private let path: String
    private let trustDomain: String
    private let contents: Mutex<Contents>
    /// Apart from `contents`, so that no call waits for a slow disk.
    private let callers: Mutex<SignerCallers>

    init(path: String, trustDomain: String) throws(LocatedError) {
        let found = Self.load(path, trustDomain: trustDomain)
        let first = try found.callers.get()
        self.path = path
        self.trustDomain = trustDomain
        contents = Mutex(found.contents)
        callers = Mutex(first)
    }

    var current: SignerCallers { callers.withLock { $0 } }

    /// Reads the files; blocks for that. Returns whether new ones are in force, and throws once for unusable ones.
    func reload() throws(LocatedError) -> Bool {
        guard contents.withLock({ $0 }).contains(where: { Self.read($0.key) != $0.value }) else { return false }
        let found = Self.load(path, trustDomain: trustDomain)
        contents.withLock { $0 = found.contents }
        let next = try found.callers.get()
        callers.withLock { $0 = next }
        return true
    }

    private static func load(_ path: String, trustDomain: String)
        -> (callers: Result<SignerCallers, LocatedError>, contents: Contents)
    {
        var contents: Contents = [:]
        let callers = Result { () throws(LocatedError) in
            try SignerCallers(path: path, trustDomain: trustDomain) { file in
                let content = contents[file] ?? read(file)
                contents[file] = content
                return content
            }
        }
        return (callers, contents)
    }

    private static func read(_ path: String) -> Result<String, LocatedError> {
        Result { () throws(LocatedError) in try TextFile.read(path, limit: SignerCallers.fileLimit, droppingMark: true)
        }
    }
}
