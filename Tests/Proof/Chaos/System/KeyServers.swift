import FederationHarness
import Files
import Glibc
import LocalDeployment
import Synchronization
import TestSupport

/// The motos and OpenBaos of a run. The scripts in `TestSupport/interop` start them on 127.0.0.1, and name that for
/// every address of a seal.
final class KeyServers: Sendable {
    private struct Server {
        let node: String
        let which: NodeKeyService
        let folder: String
        /// It leads a process group, which has the server.
        let script: DetachedProcess
    }

    private static let python = "\(SourceTree.root)/.build/moto/bin/python3"
    private static let bao = "\(SourceTree.root)/.build/openbao/bin/bao"

    static var areInstalled: Bool { [python, bao].allSatisfy(TextFile.exists) }

    private let servers = Mutex<[Server]>([])

    /// Starts both services of a node in the calling thread's network, and waits for neither.
    func start(for node: String, in parent: String) throws {
        for which in NodeKeyService.allCases {
            let folder = "\(parent)/\(which.rawValue)"
            try PrivateFile.makeDirectory(folder)
            let path = "\(SourceTree.root)/Tests/Harness/TestSupport/interop/\(which.rawValue)_server.py"
            let script = try DetachedProcess.spawn(Self.python, arguments: [path, folder], log: "\(folder)/log")
            servers.withLock { $0.append(Server(node: node, which: which, folder: folder, script: script)) }
        }
    }

    /// The service's value in a seals file, once it serves.
    func definition(of which: NodeKeyService, for node: String, in jurisdiction: String) async throws -> String {
        let server = try server(which, of: node)
        let path = "\(server.folder)/seal"
        guard await eventually({ TextFile.exists(path) || server.script.status != nil }), TextFile.exists(path) else {
            let log = TextFile.lastLines(5, of: "\(server.folder)/log")
            throw TestFailure("the key service \(which.rawValue) of \(node) does not start", "\(log)")
        }
        return try TextFile.read(path, limit: 4096).replacing("JURISDICTION", with: jurisdiction)
    }

    func send(_ signal: Int32, to which: NodeKeyService, of node: String) throws(TestFailure) {
        let script = try server(which, of: node).script
        guard script.status == nil, kill(-script.pid, signal) == 0 else {
            throw TestFailure(node, "its key service \(which.rawValue) does not run")
        }
    }

    func stop() {
        for server in servers.withLock({ exchange(&$0, with: []) }) where server.script.status == nil {
            kill(-server.script.pid, SIGKILL)
            _ = server.script.wait()
        }
    }

    private func server(_ which: NodeKeyService, of node: String) throws(TestFailure) -> Server {
        guard let server = servers.withLock({ $0.first { $0.node == node && $0.which == which } }) else {
            throw TestFailure(node, "has no key service \(which.rawValue)")
        }
        return server
    }
}
