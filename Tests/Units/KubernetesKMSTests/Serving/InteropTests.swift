import Foundation
import KubernetesKMS
import TestSupport
import Testing

/// The C core of gRPC, through Python's grpcio, judges the plugin.
@Suite(.timeLimit(.minutes(2))) struct InteropTests {
    static let python = GRPCPython.find(passing: "import grpc, grpc_tools")

    @Test(.enabled(if: python != nil, "SKIPPED: no python3 with grpcio and grpcio-tools; run 'make deps-interop'"))
    func `grpcio with messages from the published interface gets every answer it expects`() async throws {
        let test = try await TestPlugin()
        let client = "\(SourceTree.root)/Tests/Units/KubernetesKMSTests/interop/client.py"
        let proto = "\(SourceTree.root)/Sources/Agents/KubernetesKMS/Protos/kmsv2.proto"
        let arguments = [client, test.path, proto]
        let result = try await blocking { try runProgram(Self.python ?? "", arguments) }
        #expect(result.code == 0, "\(result.text)")
    }
}
