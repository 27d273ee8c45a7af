package import Files
import Glibc
package import Topology

extension LocalFederation {
    /// A node that was asked to run, its pid, and its process if we started it.
    private struct Starting {
        let node: FederationTopology.Node
        let pid: Int32
        var process: DetachedProcess?
    }

    /// Starts nodes and waits until each is ready. Nodes that already run are left alone, and only waited for; one that
    /// was on its way out, as after `claviger node drain`, is started when it has ended.
    ///
    /// Throws when a node ends or is not ready in time, with the last lines of its log. The others run on. After
    /// a timeout, the error also has the reason that each late node gives.
    ///
    /// - Parameters:
    ///   - isReady: asked about every 50 ms; `/readyz` of the node unless a test says otherwise.
    ///   - progress: told one line per step.
    package func start(
        _ nodes: [FederationTopology.Node], daemon: String, timeout: Duration = .seconds(60),
        isReady: (FederationTopology.Node) -> Bool = Self.isReady, progress: (String) -> Void = { _ in }
    ) throws(LocatedError) {
        guard access(daemon, X_OK) == 0 else {
            throw LocatedError(daemon, "there is no such program; build it or specify it with --daemon")
        }
        let program = LocalLayout.absolute(daemon)
        var waiting: [Starting] = []
        for node in nodes { waiting.append(try begin(node, program, progress)) }
        _ = try Polling.wait(for: timeout) { () throws(LocatedError) in
            var rest: [Starting] = []
            for earlier in waiting {
                // Before asking: if the node has ended, another process may be what answers at its port.
                let starting = try isAlive(earlier) ? earlier : begin(earlier.node, program, progress)
                if isReady(starting.node) {
                    progress("\(starting.node.name): ready")
                } else {
                    rest.append(starting)
                }
            }
            waiting = rest
            return waiting.isEmpty
        }
        guard let late = waiting.first else { return }
        let names = waiting.map(\.node.name).joined(separator: ", ")
        let withLog = failure(of: late.node, "not ready after \(DurationText.describe(timeout)): \(names)")
        let reasons = waiting.map { "  \($0.node.name): \(Self.readiness(of: $0.node))" }
        let advice =
            "Run 'claviger doctor' for the next step. If all holders of a placement have lost their disks, they stay "
            + "unready until 'claviger restore' has restored it."
        let lines = [withLog.problem, "The nodes keep running. Their /readyz says:"] + reasons + [advice]
        throw LocatedError(withLog.place, lines.joined(separator: "\n"))
    }

    private func begin(
        _ node: FederationTopology.Node, _ program: String, _ progress: (String) -> Void
    ) throws(LocatedError) -> Starting {
        if let pid = process(of: node).pid() {
            progress("\(node.name): already running, pid \(pid)")
            return Starting(node: node, pid: pid)
        }
        let process = try launch(node, daemon: program)
        progress("\(node.name): started, pid \(process.pid)")
        return Starting(node: node, pid: process.pid, process: process)
    }

    /// Starts one node that does not run, in the caller's network, and does not wait for it.
    ///
    /// - Parameters:
    ///   - daemon: the program's absolute path.
    ///   - environment: added to our own.
    package func launch(
        _ node: FederationTopology.Node, daemon: String, environment: [String: String] = [:]
    ) throws(LocatedError) -> DetachedProcess {
        let host = LoopbackProbe.loopbackAddress(of: node.host) ?? node.host
        let ports: [(String, UInt16?)] = [
            ("peers", node.listenPorts?.peer ?? node.peerPort), ("callers", node.listenPorts?.api ?? node.apiPort),
            ("metrics", node.metricsPort), ("HTTP", node.httpPort),
        ]
        for case (let use, let port?) in ports where !LoopbackProbe.isFree(host: host, port: port) {
            throw LocatedError(
                "node \(node.name)", "port \(port) of \(host), meant for \(use), is in use by another program")
        }
        let files = layout.node(node.name)
        try checkPassphrase(of: files)
        let disks = salvage.flatMap { ["--salvage", LocalLayout.absolute($0)] }
        let started = try DetachedProcess.spawn(
            daemon, arguments: files.daemonArguments(topologyPath: topologyPath) + disks, environment: environment,
            log: files.logPath)
        try process(of: node).keep(started.pid)
        return started
    }

    /// A new passphrase would not open what the node has sealed with the former one.
    private func checkPassphrase(of files: LocalNodeFiles) throws(LocatedError) {
        guard files.hasSealedData, !TextFile.exists(files.passphrasePath) else { return }
        let otherSeals =
            TextFile.exists(files.sealsPath) ? " If a seal in \(files.sealsPath) opens the node, create it empty." : ""
        throw LocatedError(
            files.passphrasePath,
            "is missing, and node \(files.name) has sealed data: put the file back.\(otherSeals) If it is lost, set "
                + "\(files.dataPath) aside, start the node with an empty disk, and run 'claviger doctor'. The old disk "
                + "may have the only copy of a key, which '--salvage' reads if one of its seals turns up")
    }

    /// Throws when a process that we started has ended: the next one would fare no better.
    private func isAlive(_ starting: Starting) throws(LocatedError) -> Bool {
        if process(of: starting.node).pid() == starting.pid { return true }
        guard let process = starting.process else { return false }
        // Read after the pid: a child that is gone has a status by then.
        throw failure(of: starting.node, process.status.map(Self.ending) ?? "exited before it was ready")
    }

    /// What wait(2) says about an ended process.
    static func ending(_ status: Int32) -> String {
        let signal = status & 0x7f
        return signal == 0
            ? "exited with status \((status >> 8) & 0xff) before it was ready"
            : "was terminated by signal \(signal) before it was ready"
    }

    private func failure(of node: FederationTopology.Node, _ problem: String) -> LocatedError {
        let path = layout.node(node.name).logPath
        let lines = TextFile.lastLines(10, of: path)
        let log =
            lines.isEmpty
            ? "its log \(path) is empty" : "the end of \(path):\n" + lines.map { "  \($0)" }.joined(separator: "\n")
        return LocatedError("node \(node.name)", "\(problem); \(log)")
    }
}
