import Files
import Foundation
import Glibc
import Identity
import LocalDeployment
import TestSupport
import Testing
import Topology

/// A program on another implementation of gRPC that calls nodes and a plugin until it is told to end, and writes down
/// how each call ended.
enum ForeignClient: String, Sendable {
    case go, python

    struct Call: Sendable {
        /// What the call names itself; a plugin's calls to nodes on its behalf add `.N`.
        let id: String
        let method: String
        /// Nil: it was answered.
        let failure: String?
    }

    // MARK: What it needs

    static let goAbsence: Comment = "\(GoClient.absence)"
    static let pythonAbsence: Comment = "SKIPPED: no python3 with grpcio 1.86 or later; run 'make deps-interop'"

    /// Debian's grpcio, 1.51, takes no server certificate without a DNS name.
    private static let pythonCheck = "import grpc; assert [*map(int, grpc.__version__.split('.')[:2])] >= [1, 86]"

    private static let pythonTool = GRPCPython.find(passing: pythonCheck)

    var isPresent: Bool { self == .go ? GoClient.isInstalled : Self.pythonTool != nil }

    // MARK: Running

    /// A client at work.
    struct Running: Sendable {
        fileprivate let process: DetachedProcess
        fileprivate let outputPath: String
        fileprivate let logPath: String

        /// Calls that have ended, as far as they are written out.
        func calls() throws -> [Call] {
            guard TextFile.exists(outputPath) else { return [] }
            let text = try TextFile.read(outputPath, limit: 1 << 28)
            // The last line may be half written.
            return text.split(separator: "\n", omittingEmptySubsequences: false).dropLast().compactMap { line in
                let parts = line.split(separator: " ", maxSplits: 2).map(String.init)
                guard parts.count == 3 else { return nil }
                return Call(id: parts[0], method: parts[1], failure: parts[2] == "ok" ? nil : parts[2])
            }
        }

        /// Lets the calls under way end, and returns all.
        func end() async throws -> [Call] {
            process.send(SIGTERM)
            try await eventually("the client ends", within: .seconds(60)) { process.status != nil }
            guard process.status == 0 else {
                throw TestFailure("the client failed: \(TextFile.lastLines(5, of: logPath).joined(separator: "\n"))")
            }
            return try calls()
        }

        func kill() { process.send(SIGKILL) }
    }

    /// Starts it for all nodes of a federation and a plugin's socket, under the operator's identity.
    func start(_ federation: TestFederation, key: String, socket: String) async throws -> Running {
        let outputPath = "\(federation.federation.layout.root)/\(rawValue).calls"
        let logPath = "\(federation.federation.layout.root)/\(rawValue).log"
        let identity = federation.federation.layout.identity(named: "admin").path
        let nodes = federation.federation.topology.nodes
        let scripts = "\(Programs.root)/Tests/Proof/IntegrationTests/interop"
        let process: DetachedProcess
        switch self {
        case .go:
            let program = try await blocking { try GoClient.build("\(scripts)/load.go", as: "load") }
            process = try DetachedProcess.spawn(
                program,
                arguments: [
                    "-nodes", nodes.map(\.apiEndpoint).joined(separator: ","), "-identity", identity, "-key", key,
                    "-socket", socket, "-output", outputPath,
                ], log: logPath)
        case .python:
            let named = nodes.map { "\($0.apiEndpoint)=\($0.name)" }.joined(separator: ",")
            process = try DetachedProcess.spawn(
                Self.pythonTool ?? "",
                arguments: ["\(scripts)/load.py", "py", named, identity, key, socket, outputPath], log: logPath)
        }
        return Running(process: process, outputPath: outputPath, logPath: logPath)
    }
}
