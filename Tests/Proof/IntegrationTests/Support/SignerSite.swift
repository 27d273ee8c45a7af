import ClientAPI
import FederationHarness
import Files
import Foundation
import Identity
import LocalDeployment
import Synchronization
import TestSupport
import Testing
import Topology

/// Authorities, signers and identities in the folder of a test, made by the commands that operators type. In a command
/// line `@` stands for that folder.
final class SignerSite: Sendable {
    let root: String
    private let ports: [UInt16]
    private let signers = Mutex<[Int: DetachedProcess]>([:])

    init(root: String) throws {
        self.root = root
        ports = try FederationTopology.parse(TestFederation.text(), source: "ports").nodes.map(\.apiPort)
    }

    func address(_ number: Int = 0) -> String { "127.0.0.1:\(ports[number])" }
    func identity(_ name: String) -> IdentityDirectory { IdentityDirectory("\(root)/\(name)") }

    private func words(_ line: String) -> [String] {
        line.split(separator: " ").map { $0.replacingOccurrences(of: "@", with: root) }
    }

    /// Runs `claviger`, which must end well or, with `refused`, fail with these words.
    @discardableResult
    func run(_ line: String, refused: String? = nil) async throws -> String {
        let end = try await blocking { try runProgram(Programs.built.command, self.words(line)) }
        guard refused.map({ end.code == 1 && end.text.contains($0) }) ?? (end.code == 0) else {
            throw TestFailure("claviger \(line)", "\(end)")
        }
        return end.text
    }

    /// Starts a signer, after killing the one that had its number.
    func serve(_ authority: String, number: Int = 0, for federation: TestFederation? = nil) async throws {
        if let former = signers.withLock({ $0[number] }), former.send(SIGKILL) { _ = former.wait() }
        let nodes = federation?.federation.topology.clientEndpoints.flatMap { ["--endpoint", "\($0)"] } ?? []
        let log = "\(root)/signer-\(UInt32.random(in: 0 ... .max)).log"
        let process = try DetachedProcess.spawn(
            Programs.built.command,
            arguments: words("ca serve --ca @/\(authority) --listen \(address(number))") + nodes,
            log: log)
        signers.withLock { $0[number] = process }
        try await eventually("the signer listens") { try TextFile.read(log, limit: 1 << 20).contains("listens on") }
    }

    /// Ends the signers in order.
    func stop() {
        for process in signers.withLock({ Array($0.values) }) {
            process.stop(grace: .seconds(20))
            #expect(process.status == 0)
        }
    }

    /// Starts a node anew, with a signer that it asks every second.
    func restart(_ name: String, of federation: TestFederation, signer number: Int) async throws {
        let (process, files) = (try federation.process(name), federation.files(name))
        _ = try await blocking { LocalProcess.stop([process]) }
        let arguments = files.daemonArguments(topologyPath: federation.federation.topologyPath)
        try process.keep(
            DetachedProcess.spawn(
                Programs.daemon, arguments: arguments + ["--signer", address(number), "--signer-interval", "1"],
                log: files.logPath
            ).pid)
        try await eventually("\(name) is ready") { LocalFederation.isReady(try federation.node(name)) }
    }
}
