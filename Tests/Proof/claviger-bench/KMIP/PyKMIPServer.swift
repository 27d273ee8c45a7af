import Addressing
import ArgumentParser
import Files
import Glibc
import LocalDeployment
import TestSupport
import Transport

/// Whether and how PyKMIP is measured too.
struct PyKMIPOptions: ParsableArguments {
    @Flag(help: "Starts PyKMIP's server and measures in turn: Claviger, PyKMIP twice, Claviger.")
    var againstPykmip = false

    @Option(help: ArgumentHelp("PyKMIP's server program.", valueName: "path"))
    var pykmip = "pykmip-server"

    @Option(help: "The port for PyKMIP.")
    var pykmipPort = 19_700

    /// Nil if PyKMIP is not measured. Call it first, so that a missing program is noticed before any node starts.
    func program() throws -> String? {
        guard againstPykmip else { return nil }
        try ExternalProgram.checkPorts(from: pykmipPort, count: 1, option: "--pykmip-port")
        return try ExternalProgram.find(pykmip, remedy: "pip install pykmip, or --pykmip PATH")
    }
}

/// PyKMIP's server as it is installed: one process with an SQLite file and a log that it does not sync. It is the
/// measure for KMIP.
struct PyKMIPServer: Sendable {
    let target: KMIPTarget
    private let pid: Int32
    private let log: String

    /// Starts the server in `directory`. It shows the same certificate as its client.
    init(program: String, directory: String, port: Int) async throws {
        let identity = try await blocking { try LoopbackIdentity(in: directory) }
        try PrivateFile.makeDirectory("\(directory)/policies")
        let configuration = """
            [server]
            hostname=127.0.0.1
            port=\(port)
            certificate_path=\(identity.certificate)
            key_path=\(identity.key)
            ca_path=\(identity.authority)
            auth_suite=TLS1.2
            policy_path=\(directory)/policies
            database_path=\(directory)/objects.db

            """
        try PrivateFile.write(configuration, to: "\(directory)/server.conf")
        log = "\(directory)/log"
        let process = try DetachedProcess.spawn(
            program, arguments: ["--config_path", "\(directory)/server.conf", "--log_path", "\(directory)/server.log"],
            log: log)
        Cleanup.add {
            // Its two helper processes would outlive it. They are in its process group, which has no other members.
            if process.status == nil { kill(-process.pid, SIGKILL) }
            process.wait()
        }
        pid = process.pid
        target = KMIPTarget(
            address: HostPort(host: "127.0.0.1", port: port),
            tls: try TLSContext(foreignClient: TLSCredentials(directory: directory), protocols: []))
    }

    /// Makes the keys. An error has the end of the server's output.
    func workload(keys: Int) async throws -> KMIPGetWorkload {
        do {
            return try await KMIPGetWorkload(at: target, keys: keys)
        } catch {
            let output = TextFile.lastLines(5, of: log).joined(separator: "\n  ")
            throw BenchFailure("PyKMIP: \(error); the end of its output:\n  \(output)")
        }
    }

    func measure(_ workload: KMIPGetWorkload, _ plan: LoadPlan) async throws -> Measurement {
        // One of its helpers has the policies, and is asked for each call.
        let children = (try? TextFile.read("/proc/\(pid)/task/\(pid)/children", limit: 4096)) ?? ""
        let helpers = children.split(separator: " ").compactMap { Int32($0) }
        let generator = LoadGenerator(subject: "pykmip", target: .kmip(target), server: [pid], servers: [pid] + helpers)
        return try await generator.measure(workload, plan)
    }
}
