import Addressing
import Administration
import Files
import Glibc
package import LocalDeployment
import ProgramSupport
import Topology

/// Starts the nodes of a local federation.
package struct NodeLauncher {
    /// The path of the node's program; nil for the one beside this program.
    private let daemon: String?
    /// How many seconds nodes have to become ready.
    let timeout: Int

    package init(daemon: String?, timeout: Int) {
        self.daemon = daemon
        self.timeout = timeout
    }

    /// Prepares a local federation and starts the nodes named, or all.
    package func start(_ names: [String], of federation: LocalFederation) throws {
        let nodes = try federation.nodes(named: names)
        let path = try path()
        try PrivateFile.makeDirectory(federation.layout.root)
        try FileLock.hold(federation.layout.lockPath) { () throws(LocatedError) in
            try federation.prepare()
            try federation.start(nodes, daemon: path, timeout: .seconds(timeout), progress: Console.progress)
        }
    }

    /// Remembers the KMIP ports, and restarts the nodes that run with others, one after the other. The first node gets
    /// the port that is named, the second the next, and so on.
    package func setKMIPPorts(_ wanted: [(placement: String, port: Int)], of federation: LocalFederation) throws {
        for (position, node) in federation.topology.nodes.enumerated() {
            let files = federation.layout.node(node.name)
            let own = wanted.map { "\($0.placement)=\(HostPort(host: node.host, port: $0.port + position))" }
            guard own != files.kmipPorts else { continue }
            try files.setKMIPPorts(own)
            guard federation.process(of: node).pid() != nil else { continue }
            _ = LocalProcess.stop([federation.process(of: node)])
            try start([node.name], of: federation)
        }
    }

    /// Starts those of some prepared nodes that do not run, and does not wait for them.
    func launch(_ nodes: [FederationTopology.Node], of federation: LocalFederation) throws {
        let path = LocalLayout.absolute(try path())
        try FileLock.hold(federation.layout.lockPath) { () throws(LocatedError) in
            for node in nodes where federation.process(of: node).pid() == nil {
                Console.progress("\(node.name): started, pid \(try federation.launch(node, daemon: path).pid)")
            }
        }
    }

    /// The named program, or `clavigerd` in the directory of this one.
    private func path() throws -> String {
        if let daemon { return daemon }
        guard let own = realpath("/proc/self/exe", nil) else {
            throw CommandFailure("claviger cannot determine its own path; specify the path of clavigerd with --daemon")
        }
        defer { free(own) }
        let path = String(cString: own)
        return path[..<(path.lastIndex(of: "/") ?? path.startIndex)] + "/clavigerd"
    }
}

extension LocalFederation {
    /// Throws if there are disks to salvage, and one of the nodes runs already.
    package func checkSalvage(at names: [String]) throws {
        for node in try nodes(named: names) where !salvage.isEmpty && process(of: node).pid() != nil {
            throw CommandFailure(
                "node \(node.name) is running, and salvages only at its start: run `claviger local kill "
                    + "\(node.name)` first")
        }
    }
}
