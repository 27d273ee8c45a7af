import Glibc
import LocalDeployment

/// Programs of others that a measurement needs.
enum ExternalProgram {
    /// The path of a program that is named by its path, or by a name on `PATH`.
    ///
    /// - Parameter remedy: what the error advises if there is none.
    static func find(_ name: String, remedy: String) throws -> String {
        let folders = getenv("PATH").map { String(cString: $0).split(separator: ":") } ?? []
        let paths = name.contains("/") ? [name] : folders.map { "\($0)/\(name)" }
        guard let found = paths.first(where: { access($0, X_OK) == 0 }) else {
            throw BenchFailure("\(name): there is no such program; \(remedy)")
        }
        return found
    }

    /// Throws unless so many ports from `first` on are free: what answers there would be measured instead.
    static func checkPorts(from first: Int, count: Int = 6, option: String) throws {
        guard (1...65_530).contains(first) else { throw BenchFailure("\(option) is from 1 to 65530") }
        for port in first..<first + count where !LoopbackProbe.isFree(host: "127.0.0.1", port: UInt16(port)) {
            throw BenchFailure("port \(port) is in use by another program; \(option) names others")
        }
    }
}
