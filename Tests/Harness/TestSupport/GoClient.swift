import FoundationEssentials
import Glibc

/// `interop/client.go`, a client of grpc-go, built from Debian's packages at its first use.
package enum GoClient {
    private static let packages = "/usr/share/gocode"
    package static let isInstalled =
        FileManager.default.isExecutableFile(atPath: "/usr/bin/go")
        && FileManager.default.fileExists(atPath: packages + "/src/google.golang.org/grpc")
    package static let absence = "SKIPPED: no grpc-go; install golang-go and golang-google-grpc-dev"

    private static let program = Task { try await blocking { try build() } }

    /// What became of the calls.
    package struct Outcome: Sendable {
        package var connections = 0
        /// Calls by gRPC's name of their code.
        package var codes: [String: Int] = [:]

        package var calls: Int { codes.values.reduce(0, +) }
    }

    /// Builds the client if it is not there yet, which takes half a minute and more the first time.
    package static func prepare() async throws { _ = try await program.value }

    /// Calls a server on a unix socket and waits for the client's end.
    package static func run(_ socket: String, _ arguments: String...) async throws -> Outcome {
        let program = try await program.value
        let end = try await blocking { try runProgram(program, ["-socket", socket] + arguments) }
        guard end.code == 0 else { throw TestFailure("the grpc-go client failed: \(end)") }
        var outcome = Outcome()
        for line in end.text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 2, let count = Int(words[1]) else { throw TestFailure(end.text) }
            if words[0] == "connections" {
                outcome.connections = count
            } else {
                outcome.codes[String(words[0])] = count
            }
        }
        return outcome
    }

    private static func build() throws -> String {
        try build("\(SourceTree.root)/Tests/Harness/TestSupport/interop/client.go", as: "grpc-go-client")
    }

    /// Builds a program of one file, and returns its path. Processes may do so at the same time: each moves its own
    /// file into place.
    package static func build(_ source: String, as name: String) throws -> String {
        let folder = "\(SourceTree.root)/.build/interop"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let (program, own) = ("\(folder)/\(name)", "\(folder)/\(name)-\(ProcessInfo.processInfo.processIdentifier)")
        let end = try runProgram(
            "/usr/bin/go", ["build", "-o", own, source],
            environment: ["GO111MODULE": "off", "GOPATH": packages, "GOCACHE": "\(folder)/cache"])
        guard end.code == 0, rename(own, program) == 0 else { throw TestFailure("\(source) is not built: \(end)") }
        return program
    }
}
