package import FederationHarness
import Glibc
package import TestSupport

/// Where the programs are that a scenario starts.
package struct ChaosPrograms: Sendable {
    package let daemon: String
    package let plugin: String
    package let command: String
    package let etcd: String

    /// Paths of the node, of the Kubernetes plugin, of `claviger` and of etcd's server.
    package init(daemon: String, plugin: String, command: String, etcd: String) {
        self.daemon = daemon
        self.plugin = plugin
        self.command = command
        self.etcd = etcd
    }

    /// Ours are beside `executable`, this program itself unless another is named; etcd is searched for in PATH.
    package static func beside(_ executable: String = "/proc/self/exe") throws -> ChaosPrograms {
        let own = try FederationPrograms(beside: executable)
        return ChaosPrograms(daemon: own.daemon, plugin: own.plugin, command: own.command, etcd: inPath("etcd"))
    }

    /// Throws for the first program that the scenario needs and that is not there.
    package func check(for scenario: Scenario) throws(TestFailure) {
        if scenario.subject == .etcd {
            return try Self.check(etcd, "install it with apt-get install etcd-server")
        }
        try Self.check(daemon, "build it")
        let usesPlugin =
            scenario.loads.contains { $0.kind == .kubernetes }
            || scenario.schedule.contains { if case .storm = $0.fault { true } else { false } }
        if usesPlugin { try Self.check(plugin, "build it") }
        let asksDoctor = scenario.schedule.contains { if case .doctor = $0.fault { true } else { false } }
        if asksDoctor || scenario.needsProxy || !scenario.changes.isEmpty { try Self.check(command, "build it") }
        if scenario.hasDrills || !scenario.exports.isEmpty || scenario.partner != nil || scenario.caches != nil {
            try Self.check(command, "build it")
        }
        if scenario.needsRelease { try scenario.release.checkPrograms() }
    }

    private static func check(_ path: String, _ remedy: String) throws(TestFailure) {
        guard access(path, X_OK) == 0 else { throw TestFailure(path, "there is no such program; \(remedy)") }
    }

    private static func inPath(_ name: String) -> String {
        let path = getenv("PATH").map { String(cString: $0) } ?? ""
        let candidates: [String] = path.split(separator: ":").map { "\($0)/\(name)" }
        return candidates.first { access($0, X_OK) == 0 } ?? "/usr/bin/\(name)"
    }
}
