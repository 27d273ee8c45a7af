import Files
import Glibc
import LocalDeployment

/// `interop/s3_server.py`: moto's S3 on 127.0.0.1, which checks signatures.
package struct S3Server: Sendable {
    package static let absence = "SKIPPED: there is no moto; make deps-interop"
    package static var isInstalled: Bool { python != nil }

    private static let python: String? = {
        let path = getenv("PATH").map { String(cString: $0) } ?? ""
        let folders = ["\(SourceTree.root)/.build/moto/bin"] + path.split(separator: ":").map(String.init)
        return folders.first { TextFile.exists("\($0)/moto_server") }.map { "\($0)/python3" }
    }()

    package let endpoint: String
    /// The credentials that it takes.
    package let environment: [String: String]

    /// The text of a location in the bucket `plain` or `versioned`.
    package func location(_ path: String) -> String { "s3://\(path)?endpoint=\(endpoint)" }

    /// Runs a server as long as the body does.
    ///
    /// - Parameter identity: a directory with `cert.pem` and `key.pem`, for TLS.
    package static func running(identity: String? = nil, _ body: (S3Server) async throws -> Void) async throws {
        guard let python else { throw TestFailure(absence) }
        let folder = try TemporaryFolder()
        let process = try DetachedProcess.spawn(
            python,
            arguments: ["\(SourceTree.root)/Tests/Harness/TestSupport/interop/s3_server.py", folder.path]
                + (identity.map { ["\($0)/cert.pem", "\($0)/key.pem"] } ?? []),
            environment: [:], log: "\(folder.path)/log")
        defer {
            kill(process.pid, SIGKILL)
            _ = process.wait()
        }
        guard await eventually({ TextFile.exists("\(folder.path)/ready") }) else {
            throw TestFailure("moto does not start", "\(TextFile.lastLines(5, of: "\(folder.path)/log"))")
        }
        let words = try TextFile.read("\(folder.path)/ready", limit: 1024).split(separator: " ").map(String.init)
        try await body(
            S3Server(
                endpoint: "\(identity == nil ? "http" : "https")://127.0.0.1:\(words[0])",
                environment: ["AWS_ACCESS_KEY_ID": words[1], "AWS_SECRET_ACCESS_KEY": words[2]]))
    }
}
