import Authority
import Files
import Glibc
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// A local federation of two nodes with fake daemons, stopped at the end of the test.
final class FakeFederation {
    let scratch: TemporaryFolder
    let federation: LocalFederation
    var nodes: [FederationTopology.Node] { federation.topology.nodes }

    init(basePort: Int, isPrepared: Bool = true, firstNodeFields: String = "") throws {
        scratch = try TemporaryFolder()
        let places = { (first: Int) in
            let port = basePort + first
            return "peerPort: \(port), apiPort: \(port + 1), metricsPort: \(port + 2)"
        }
        let text = """
            cluster: {name: fake}
            trustDomain: claviger.local
            operators: [spiffe://claviger.local/operator/admin, spiffe://claviger.local/team/ops]
            regions:
              here: {cloud: own, jurisdictions: [EU]}
            nodes:
              - {name: n1, number: 1, region: here, host: 127.0.0.1, \(places(0))\(firstNodeFields)}
              - {name: n2, number: 2, region: here, host: localhost, \(places(3))}
              - {name: n3, number: 3, region: here, host: 127.0.0.2, \(places(0))}
            placements:
              p: {jurisdictions: [EU], survive: node}
            """
        let path = "\(scratch.path)/fake.yaml"
        try PrivateFile.write(text, to: path)
        federation = try LocalFederation(topologyPath: path, layout: try LocalLayout("\(scratch.path)/local"))
        if isPrepared { try federation.prepare() }
    }

    deinit { _ = LocalProcess.stop(nodes.map { federation.process(of: $0) }, grace: .zero) }

    /// A shell script in the place of the daemon.
    ///
    /// The program is a copy that another process made. A file that we wrote ourselves may still be open for writing in
    /// a child that another test is starting at this moment, and the kernel runs no program that somebody may write to.
    func daemon(_ script: String) throws -> String {
        let path = "\(scratch.path)/daemon"
        try PrivateFile.write("#!/bin/sh\n\(script)\n", to: "\(path).sh", mode: 0o700)
        let copying = try DetachedProcess.spawn("/bin/cp", arguments: ["-p", "\(path).sh", path], log: "/dev/null")
        try #require(copying.wait() == 0)
        return path
    }

    /// Starts the first node, and waits until it has said something.
    func startFirst(_ script: String) throws -> LocalProcess {
        try federation.start([nodes[0]], daemon: try daemon(script), isReady: { !self.log($0).isEmpty })
        return federation.process(of: nodes[0])
    }

    /// Says its arguments, then lives until it is asked to end.
    static let patient = "trap 'echo bye; exit 0' TERM; echo \"args: $*\"; while :; do sleep 0.05; done"
    /// Takes a while to end.
    static let slow = "trap 'sleep 0.5; echo bye; exit 0' TERM; echo \"args: $*\"; while :; do sleep 0.05; done"
    /// Says when it has learned not to listen to SIGTERM.
    static let stubborn = "trap '' TERM; echo deaf; while :; do sleep 0.05; done"

    func log(_ node: FederationTopology.Node) -> [String] {
        TextFile.lastLines(50, of: federation.layout.node(node.name).logPath)
    }
}

@Suite("A federation on this machine")
struct LocalFederationTests {
    @Test func `preparing makes an authority, all identities and passphrases, once`() throws {
        let fake = try FakeFederation(basePort: 27100, isPrepared: false)
        try fake.federation.prepare()
        let layout = fake.federation.layout
        try fake.federation.prepare()
        #expect(try layout.identity(named: "admin").summary().identity?.uri == "spiffe://claviger.local/operator/admin")
        #expect(try layout.identity(named: "team-ops").summary().identity?.uri == "spiffe://claviger.local/team/ops")
        #expect(try layout.identity(named: "kms-p").summary().identity?.uri == "spiffe://claviger.local/workload/kms-p")
        for name in ["n1", "n2", "n3"] {
            let files = layout.node(name)
            #expect(try files.identity.summary().identity?.uri == "spiffe://claviger.local/region/here/node/\(name)")
            #expect(PrivateFile.permissions(of: files.passphrasePath) == 0o600)
            #expect(try TextFile.read(files.passphrasePath, limit: 100).count == 64)
        }
        #expect(PrivateFile.permissions(of: layout.root) == 0o700)
        #expect(layout.nodeNames() == ["n1", "n2", "n3"])
        #expect(layout.recordedTopologyPath() == fake.federation.topologyPath)

        func secrets() throws -> [String] {
            let n1 = layout.node("n1")
            return try ["\(layout.authorityPath)/ca-key.pem", n1.identity.keyPath, n1.passphrasePath]
                .map { try TextFile.read($0, limit: 65536) }
        }
        let before = try secrets()
        try fake.federation.prepare()
        #expect(try secrets() == before)
        #expect(
            try TextFile.read(layout.node("n1").passphrasePath, limit: 100)
                != TextFile.read(layout.node("n2").passphrasePath, limit: 100))
    }

    @Test func `an identity that is incomplete or about to expire is issued anew`() throws {
        let fake = try FakeFederation(basePort: 27110)
        let directory = fake.federation.layout.identity(named: "admin")
        let authority = try CertificateAuthority.load(from: fake.federation.layout.authorityPath)
        let admin = try SPIFFEID("spiffe://claviger.local/operator/admin")
        try authority.issue(admin, days: 3).save(to: directory, replacing: true)
        try fake.federation.prepare()
        #expect(try directory.summary().daysLeft() > 300)
        unlink(directory.keyPath)
        try fake.federation.prepare()
        #expect(directory.isComplete)
    }

    @Test func `an identity of someone else in a node's place is refused`() throws {
        let fake = try FakeFederation(basePort: 27120)
        let authority = try CertificateAuthority.load(from: fake.federation.layout.authorityPath)
        try authority.issue(try SPIFFEID("spiffe://claviger.local/operator/eve"))
            .save(to: fake.federation.layout.node("n1").identity, replacing: true)
        let error = #expect(throws: LocatedError.self) { try fake.federation.prepare() }
        #expect(error?.problem.contains("spiffe://claviger.local/region/here/node/n1") == true)
    }

    @Test func `a topology with a node elsewhere cannot run here`() throws {
        let scratch = try TemporaryFolder()
        let path = "\(scratch.path)/t.yaml"
        let text = try TextFile.read("\(SourceTree.root)/topology/local.yaml", limit: FederationTopology.fileLimit)
        try PrivateFile.write(text.replacing("host: 127.0.0.1", with: "host: 10.0.0.1"), to: path)
        let layout = try LocalLayout(scratch.path)
        #expect(
            throws: LocatedError(
                "\(path): nodes[0].host", "'10.0.0.1' is not this machine; a local federation requires 127.0.0.1 or ::1"
            )
        ) { try LocalFederation(topologyPath: path, layout: layout) }
    }

    @Test func `nodes start with their files as arguments, are not started twice, and stop when asked`() throws {
        let fake = try FakeFederation(basePort: 27130)
        let daemon = try fake.daemon(FakeFederation.patient)
        let isReady = { (node: FederationTopology.Node) in !fake.log(node).isEmpty }
        #expect(fake.federation.status(isReady: isReady).map(\.state) == [.stopped, .stopped, .stopped])

        try fake.federation.start(Array(fake.nodes.prefix(2)), daemon: daemon, isReady: isReady)
        let status = fake.federation.status(isReady: isReady)
        #expect(status.map(\.state) == [.running, .running, .stopped])
        let path = fake.federation.layout.node("n1").path
        #expect(
            fake.log(fake.nodes[0]) == [
                "args: --topology \(fake.federation.topologyPath) --node n1 --data \(path)/data "
                    + "--identity \(path)/identity --seal-passphrase-file \(path)/seal.passphrase --profile development"
            ])
        let pid = try #require(status[0].pid)
        #expect(getsid(pid) == pid)

        var steps: [String] = []
        try fake.federation.start(Array(fake.nodes.prefix(2)), daemon: daemon, isReady: isReady) { steps.append($0) }
        #expect(fake.federation.status(isReady: isReady).map(\.pid) == status.map(\.pid))
        #expect(steps.contains("n1: already running, pid \(pid)"))

        let processes = fake.nodes.map { fake.federation.process(of: $0) }
        #expect(LocalProcess.stop(processes) == [.stopped, .stopped, .notRunning])
        #expect(fake.log(fake.nodes[0]).last == "bye")
        #expect(fake.federation.status(isReady: isReady).map(\.state) == [.stopped, .stopped, .stopped])
    }

    @Test func `a node that was told to end, and still runs, is started when it has ended`() throws {
        let fake = try FakeFederation(basePort: 27230)
        let daemon = try fake.daemon(FakeFederation.slow)
        let starts = { (node: FederationTopology.Node) in fake.log(node).filter { $0.hasPrefix("args: ") }.count }
        try fake.federation.start([fake.nodes[0]], daemon: daemon, isReady: { starts($0) == 1 })
        let process = fake.federation.process(of: fake.nodes[0])
        let former = try #require(process.pid())
        #expect(process.send(SIGTERM))
        try fake.federation.start([fake.nodes[0]], daemon: daemon, isReady: { starts($0) == 2 })
        #expect(process.pid() != nil && process.pid() != former)
        #expect(fake.log(fake.nodes[0]).contains("bye"))
    }

    @Test(arguments: [
        ("7 (clavigerd) S 1 7 7 0 -1 4194560 9", 9, false), ("7 (clavigerd) R 1 7 7 0 -1 4194564 9", 1, true),
        ("7 (a) b (c) D 1 7 7 0 -1 4 9", 1, true), ("7 (clavigerd) Z 1 7 7 0 -1 4194564 9", 3, true),
        ("7 (clavigerd) Z 1 7 7 0 -1 4194564 9", 1, false), ("7 (kworker/0:1) I 2 0 0 0 -1 69238880 0", 1, false),
        ("", 0, false), ("7 (clavigerd) R", 1, false),
    ])
    func `a process that is ending holds its ports until its last thread is gone`(
        state: String, threads: Int, isLeaving: Bool
    ) { #expect(LocalProcess.isLeaving(state: state, threads: threads) == isLeaving) }

    @Test func `a node that does not listen to SIGTERM is killed`() throws {
        let fake = try FakeFederation(basePort: 27140)
        let process = try fake.startFirst(FakeFederation.stubborn)
        #expect(LocalProcess.stop([process], grace: .milliseconds(200)) == [.killed])
        #expect(process.pid() == nil)
    }

    @Test func `a crashed node is dead, not stopped`() throws {
        let fake = try FakeFederation(basePort: 27150)
        let process = try fake.startFirst(FakeFederation.patient)
        #expect(fake.federation.status(isReady: { _ in false })[0].state == .notReady)
        #expect(process.crash())
        #expect(fake.federation.status(isReady: { _ in true })[0].state == .dead)
        #expect(!process.crash())
    }

    @Test func `a node that ends at once is reported with its status and the end of its log`() throws {
        let fake = try FakeFederation(basePort: 27160)
        let daemon = try fake.daemon("echo first; echo 'seal: wrong passphrase' >&2; exit 3")
        let error = #expect(throws: LocatedError.self) {
            try fake.federation.start([fake.nodes[0]], daemon: daemon, isReady: { _ in false })
        }
        let log = fake.federation.layout.node("n1").logPath
        #expect(
            error
                == LocatedError(
                    "node n1",
                    "exited with status 3 before it was ready; the end of \(log):\n  first\n  seal: wrong passphrase"))
    }

    @Test func `a node that is not ready in time is reported, and runs on`() throws {
        let fake = try FakeFederation(basePort: 27170)
        let daemon = try fake.daemon(FakeFederation.patient)
        let error = #expect(throws: LocatedError.self) {
            try fake.federation.start(
                [fake.nodes[0]], daemon: daemon, timeout: .milliseconds(100), isReady: { _ in false })
        }
        #expect(error?.description.hasPrefix("node n1: not ready after 100ms: n1; ") == true)
        #expect(fake.federation.process(of: fake.nodes[0]).pid() != nil)
    }

    @Test func `a missing daemon and a port in use are said before anything starts`() throws {
        let fake = try FakeFederation(basePort: 27180)
        let absent = "\(fake.scratch.path)/absent"
        #expect(throws: LocatedError(absent, "there is no such program; build it or specify it with --daemon")) {
            try fake.federation.start(fake.nodes, daemon: absent)
        }
        let listener = try LoopbackListener(reply: "")
        let crowded = try FakeFederation(basePort: Int(listener.port))
        let daemon = try crowded.daemon(FakeFederation.patient)
        #expect(
            throws: LocatedError(
                "node n1", "port \(listener.port) of 127.0.0.1, meant for peers, is in use by another program")
        ) { try crowded.federation.start([crowded.nodes[0]], daemon: daemon) }
        #expect(!crowded.federation.process(of: crowded.nodes[0]).wasStarted)
    }

    @Test func `with listenPorts, those are the ports that must be free`() throws {
        let listener = try LoopbackListener(reply: "")
        let fields = ", listenPorts: {peer: \(listener.port), api: 27499}"
        let fake = try FakeFederation(basePort: 27490, firstNodeFields: fields)
        let daemon = try fake.daemon(FakeFederation.patient)
        let expected = LocatedError(
            "node n1", "port \(listener.port) of 127.0.0.1, meant for peers, is in use by another program")
        #expect(throws: expected) { try fake.federation.start([fake.nodes[0]], daemon: daemon) }
    }

    @Test func `a pid that belongs to another program now is not taken for the node`() throws {
        let fake = try FakeFederation(basePort: 27190)
        let process = fake.federation.process(of: fake.nodes[0])
        try process.keep(getpid())
        #expect(process.pid() == nil)
        #expect(process.wasStarted)
        #expect(LocalProcess.stop([process], grace: .zero) == [.notRunning])
        for text in ["", "1", "-1", "0", "x", "99999999999"] {
            try PrivateFile.write(text, to: fake.federation.layout.node("n1").pidPath, replacing: true)
            #expect(process.pid() == nil)
        }
    }

    @Test func `only the command line with the node's own data directory is the node's`() throws {
        let process = LocalProcess(try LocalLayout("/tmp/x").node("n1"))
        let data = process.files.dataPath
        #expect(process.isOurs(["clavigerd", "--node", "n1", "--data", data, "--profile", "development"]))
        #expect(process.isOurs(["/bin/sh", "daemon", "--data", data]))
        #expect(!process.isOurs(["clavigerd", "--data", data + "2"]))
        #expect(!process.isOurs(["clavigerd", data, "--data"]))
        #expect(!process.isOurs([]))
        #expect(LocalProcess.arguments(in: "a\0--data\0\0") == ["a", "--data", "", ""])
        // A process that is ending: not another program, and perhaps still in possession of its ports.
        #expect(LocalProcess.arguments(in: "").isEmpty)
    }

    @Test func `an unknown node is named together with the known ones`() throws {
        let fake = try FakeFederation(basePort: 27200)
        let error = #expect(throws: LocatedError.self) { try fake.federation.nodes(named: ["n9"]) }
        #expect(error?.problem == "there is no node 'n9'; the nodes are n1, n2, n3")
        #expect(try fake.federation.nodes(named: ["n3", "n1"]).map(\.name) == ["n1", "n3"])
        #expect(try fake.federation.nodes(named: []).count == 3)
    }

    @Test func `only one command at a time changes a federation`() throws {
        let scratch = try TemporaryFolder()
        let path = "\(scratch.path)/lock"
        try FileLock.hold(path) { () throws(LocatedError) -> Void in
            #expect(throws: LocatedError.self) { _ = try FileLock.hold(path) { 1 } }
        }
        #expect(try FileLock.hold(path) { 7 } == 7)
    }
}
