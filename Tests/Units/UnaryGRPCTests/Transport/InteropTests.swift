import Foundation
import Synchronization
import TestSupport
import Testing
import Transport
import UnaryGRPC

/// The C core of gRPC, through Python's grpcio, judges the server.
@Suite(.timeLimit(.minutes(2))) struct InteropTests {
    static let python = GRPCPython.find(passing: "import grpc")

    private static let clients = "\(SourceTree.root)/Tests/Units/UnaryGRPCTests/interop"

    @Test(.enabled(if: python != nil, "SKIPPED: no python3 with grpcio; run 'make deps-interop'"))
    func `grpcio gets every answer it expects`() async throws {
        let test = try await TestServer()
        let folder = try TemporaryFolder()
        let pem = try test.authority.pem([TestServer.caller])
        for (name, text) in [("ca", pem.ca), ("cert", pem.certificate), ("key", pem.key)] {
            try folder.write(Array(text.utf8), "\(name).pem")
        }
        let socket = folder.path + "/s.sock"
        try await test.server.listen(unixSocket: UnixSocketOptions(path: socket))
        let arguments = ["\(Self.clients)/client.py", "127.0.0.1:\(test.port)", socket, folder.path]
        let result = try await blocking { try runProgram(Self.python ?? "", arguments) }
        #expect(result.code == 0, "\(result.text)")
    }

    @Test(.enabled(if: python != nil, "SKIPPED: no python3 with grpcio; run 'make deps-interop'"))
    func `restarts fail no call of grpcio`() async throws {
        let server = try await SocketServer()
        let folder = try TemporaryFolder()
        let arguments = ["\(Self.clients)/load.py", server.path, folder.path + "/stop"]
        async let load = blocking { try runProgram(Self.python ?? "", arguments) }
        do {
            defer { try? folder.write([], "stop") }
            for round in 0...4 {
                // Calls come before and after each restart, however slow the machine is.
                let before = server.echo.calls.load(ordering: .relaxed)
                #expect(await eventually { server.echo.calls.load(ordering: .relaxed) > before + 100 })
                if round < 4 { try await server.restart() }
            }
        }
        let result = try await load
        #expect(result.code == 0, "\(result.text)")
    }
}
