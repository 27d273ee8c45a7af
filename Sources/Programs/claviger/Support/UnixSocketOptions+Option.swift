import Administration
import Glibc
import Transport

extension UnixSocketOptions {
    /// The place that `--socket` names, which may be relative. Throws if no socket can be made there.
    init(option path: String) throws {
        self.init(path: UnixSocketOptions(path: Self.absolute(path)).resolvedPath)
        do { try checkPlace() } catch { throw CommandFailure("--socket: \(error.message)") }
    }

    private static func absolute(_ path: String) -> String {
        guard !path.hasPrefix("/"), let folder = getcwd(nil, 0) else { return path }
        defer { free(folder) }
        return String(cString: folder) + "/" + path
    }
}
